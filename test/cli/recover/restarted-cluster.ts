// Starts real nodes on recovered disks with the configuration that the plan requires, and checks
// that they serve the entire key space.

import assert from 'node:assert/strict';
import { must } from '../../../src/lib/kernel/assert.ts';
import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import { fork, SeededRandom } from '../../../src/lib/kernel/random.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { MemoryNetwork } from '../../../src/node/core/transport/testing/memory-wire.ts';
import type { Plan } from '../../../src/recover/plan.ts';
import { NOTHING_LOST } from '../../sim/faults/fault-plan.ts';
import type { SimulatedNode } from '../../sim/world/machine.ts';
import { makeRealNode, USUAL_SETTINGS } from '../../sim/world/real-node.ts';
import { Scheduler } from '../../sim/world/scheduler.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import type { KeyService } from '../../sim/world/targets.ts';
import { PROPHETS } from '../../sim/world/topologies.ts';

const READY_MS_MAX = 30_000;
const DISK = { capacityBytes: 2 ** 30, freeBytes: 2 ** 29 };
const NETWORK_MS = 1;
const PAGE = { end: EMPTY, limit: 1000, reverse: false, keysOnly: true };

/** The operations to run through each node. */
type Use = (kv: KeyService, context: CallContext) => Promise<void>;

/** Rejects if a node exits, or if any node fails to serve in time. */
export async function restart(
  disks: ReadonlyMap<string, Engine>,
  plan: Plan,
  use: Use = useAll,
): Promise<void> {
  const scheduler = new Scheduler();
  const clock = new SimulatedClock({ scheduler });
  const wires = new MemoryNetwork({
    clock,
    policy: () => ({ type: 'deliver', delayMs: NETWORK_MS }),
  });
  const makeNode = makeRealNode({
    ...USUAL_SETTINGS,
    cluster: {
      clusterId: plan.decision.clusterId,
      prophets: plan.prophet?.members ?? PROPHETS,
    },
  });
  const random = new SeededRandom(1);
  const fail = (error: unknown): void => scheduler.fail(error);
  const nodes = [...disks].map(([name, engine]): SimulatedNode => {
    const node = makeNode({
      name,
      names: [...disks.keys()],
      version: '1.0.0',
      clock,
      random: fork(random),
      openEngine: async () => engine,
      diskSpace: () => DISK,
      wire: wires.wire(name),
      lossiness: () => NOTHING_LOST,
      onSend: () => {},
      onStoreRound: () => {},
      onSnapshot: () => {},
      record: () => {},
      fail,
      ended: fail,
      retire: () => fail('A store was removed'),
    });
    node.start().catch(fail);
    return node;
  });
  const areReady = await scheduler.run({
    untilMs: READY_MS_MAX,
    until: () => nodes.every(({ admin }) => admin?.health().isReady === true),
  });
  const health = nodes.map(({ admin }) => JSON.stringify(admin?.health()));
  assert.ok(areReady, `Not all nodes are ready: ${health.join()}`);
  for (const { kv } of nodes) {
    await settle(scheduler, use(kv, { deadline: scheduler.now() + READY_MS_MAX }));
  }
}

/** Writes and reads keys across the key space, then scans all shards page by page. */
async function useAll(kv: KeyService, context: CallContext): Promise<void> {
  for (const text of ['', 'a', 'key-05', 'z']) {
    const key = Buffer.from(`${text}!`);
    await kv.put({ key, value: key }, context);
    assert.equal((await kv.get(key, context)).found, true);
  }
  let start: Uint8Array | undefined = EMPTY;
  while (start !== undefined) {
    const page = await kv.scan({ ...PAGE, start }, context);
    start = page.next;
  }
}

async function settle(scheduler: Scheduler, work: Promise<void>): Promise<void> {
  let result: { readonly error?: unknown } | undefined;
  work.then(
    () => {
      result = {};
    },
    (error: unknown) => {
      result = { error };
    },
  );
  const untilMs = scheduler.now() + 2 * READY_MS_MAX;
  await scheduler.run({ untilMs, until: () => result !== undefined });
  const { error } = must(result, 'Every call ends');
  if (error !== undefined) throw error;
}
