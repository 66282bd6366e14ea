// One `mkv` in simulated time. It has a clock of its own, reaches a node and the storage with some
// latency, outlives a restart of that node, and can be killed.

import type { ObjectStore } from '../../../src/lib/backup/api/object-store.ts';
import type { ProgressEvent } from '../../../src/lib/backup/context.ts';
import { KEY } from '../../../src/lib/backup/testing/backup-world.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { fork, type Random } from '../../../src/lib/kernel/random.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import type { NodeCluster, TestMember } from './node-cluster.ts';

const STORAGE_MS_MAX = 60;
/** How soon a call notices that its node has died. */
const RESET_MS = 500;

export interface ProcessOptions {
  readonly cluster: NodeCluster;
  readonly store: ObjectStore;
  readonly random: Random;
  readonly node: string;
  readonly wallOffsetMs?: number;
  readonly onNotice: (message: string) => void;
}

/** Returns the context for backup procedures. Killing its clock kills the process. */
export function startProcess(options: ProcessOptions) {
  const { cluster, store, wallOffsetMs = 0 } = options;
  const clock = new SimulatedClock({ scheduler: cluster.scheduler, wallOffsetMs });
  const random = fork(options.random);

  const callNode = (call: (member: TestMember) => Promise<unknown>): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const member = cluster.members.get(options.node);
      const watch = (): void => {
        if (member?.clock.isDead() === false) timer = clock.after(RESET_MS, watch);
        else reject(new MatrixError('UNAVAILABLE', 'The connection was reset'));
      };
      let timer = clock.after(RESET_MS, watch);
      if (member === undefined || clock.isDead()) return;
      const result = call(member);
      const deliver = (): void => {
        timer.cancel();
        clock.enter(() => resolve(result));
      };
      result.then(deliver, deliver);
    });

  const remote = <Name extends 'keyspaces' | 'changes'>(name: Name) =>
    new Proxy(cluster.member(options.node).node.etcd[name], {
      get:
        (_, method) =>
        (...args: unknown[]) =>
          callNode(async (member) => {
            // Every call ends with its limit, whose deadline is on the caller's clock.
            const limit = args.at(-1) as { deadline: number };
            const deadline = limit.deadline - clock.now() + member.clock.now();
            const service: object = member.node.etcd[name];
            const own = args.with(-1, { ...limit, deadline });
            return await Reflect.apply(Reflect.get(service, method), service, own);
          }),
    });

  const travel = (): Promise<unknown> => sleep(clock, random.below(STORAGE_MS_MAX / 2));
  const distant =
    <Args extends unknown[], Result>(call: (...args: Args) => Promise<Result>) =>
    async (...args: Args): Promise<Result> => {
      await travel();
      return await call.apply(store, args).finally(travel);
    };
  const storage: ObjectStore = {
    location: store.location,
    put: distant(store.put),
    get: distant(store.get),
    folders: distant(store.folders),
    delete: distant(store.delete),
    deleteMany: distant(store.deleteMany),
    async *list(...args) {
      await travel();
      yield* store.list(...args);
    },
    close() {},
  };

  const onProgress = (event: ProgressEvent): void => {
    if (event.type === 'notice') options.onNotice(event.message);
  };
  const services = { keyspaces: remote('keyspaces'), changes: remote('changes') };
  return { store: storage, clock, random, key: KEY, onProgress, ...services };
}
