// A simulated administrator who restores a backup into the new cluster, and runs the command again
// whenever it fails or is killed. Clients call from the start.

import type { CallOptions } from '../../../src/lib/backup/api/call-options.ts';
import type { RestoreService } from '../../../src/lib/backup/api/restore-service.ts';
import { restoreBackup } from '../../../src/lib/backup/restore/restore-backup.ts';
import { WITHOUT_KEYSPACES } from '../../../src/lib/backup/testing/without-keyspaces.ts';
import { view } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance, fork } from '../../../src/lib/kernel/random.ts';
import { describeOperation, type Operation } from '../../../src/lib/verify/history.ts';
import { violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { checkAtomicRead } from './atomic-read.ts';
import { CommandProcess } from './command-process.ts';
import { type LostCluster, versionOf } from './lost-cluster.ts';
import { StoredVersions } from './stored-versions.ts';

type Call = (restore: RestoreService, options: CallOptions) => Promise<void>;

const GAP_MS_MAX = 300;
const REPEAT_MS = 2_000;
/** About the number of calls in a restore. */
const KILL_CALLS_MAX = 16;

export class RestoreAdministrator implements Actor {
  readonly #context: ActorContext;
  readonly #lost: LostCluster;
  readonly #versions: StoredVersions;
  /** The calls of `begin` and `load` so far. */
  readonly #sent: Call[] = [];
  /** The instant before the first call of a client. */
  #beginning = 0;
  /** The position of the first call of `finish`. */
  #finishing = Number.POSITIVE_INFINITY;
  #isLeaving = false;
  #isDone = false;

  constructor(context: ActorContext, lost: LostCluster) {
    this.#context = context;
    this.#lost = lost;
    this.#versions = new StoredVersions(context.world);
  }

  /** The content enters the history as writes. Their outcome is unknown, like their versions. */
  start(): void {
    const { history, scheduler, world } = this.#context;
    for (const entry of this.#lost.backup.entries) {
      const action = { type: 'put', value: view(entry.value).toString() } as const;
      history.begin({ process: 0, key: view(entry.key).toString(), action });
      world.allowRepeats(entry);
    }
    this.#beginning = history.mark().position;
    this.#run().catch((error: unknown) => scheduler.fail(error));
  }

  leave(): void {
    this.#isLeaving = true;
  }

  isDone(): boolean {
    return this.#isDone;
  }

  /**
   * The last check requires that all those writes took effect before the first call of a client. A
   * partial content fails it, and so does a load that overwrites a client's write.
   */
  check(): void {
    const operations = this.#context.history.operations();
    for (const operation of operations) this.#checkResponse(operation);
    checkAtomicRead(operations, {
      name: 'The restored content',
      items: this.#versions.itemsOf(this.#lost.backup.entries),
      span: { first: this.#beginning, last: this.#beginning },
    });
  }

  #checkResponse(operation: Operation): void {
    const { ending, end = 0 } = operation;
    if (ending.type !== 'ok') return;
    if (end < this.#finishing) {
      violated(`A client was served during the restore: ${describeOperation(operation)}`);
    }
    const version = versionOf(operation);
    if (version > 0 && version <= this.#lost.versionMax) {
      const text = `The first cluster has reached version ${this.#lost.versionMax}`;
      violated(`${text}, but the restored one responded to ${describeOperation(operation)}`);
    }
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#context;
    do await sleep(clock, between(random, 1, GAP_MS_MAX));
    while (!(await this.#restore()));
    await sleep(clock, GAP_MS_MAX);
    await this.#repeatCalls();
    this.#isDone = true;
  }

  /** Any call may arrive late, but few do so just after clients have replaced the loaded values. */
  async #repeatCalls(): Promise<void> {
    const process = new CommandProcess({ ...this.#context, isFaulty: () => false });
    const options = { deadline: process.clock.now() + REPEAT_MS };
    await process.run(Promise.allSettled(this.#sent.map((send) => send(process.restore, options))));
  }

  /** Returns whether the restore succeeded. */
  async #restore(): Promise<boolean> {
    const { random, scheduler, world } = this.#context;
    const { store, backup, ageMs } = this.#lost;
    const process = new CommandProcess({
      ...this.#context,
      ageMs,
      isFaulty: () => !this.#isLeaving,
      killAtCall: chance(random, 2, 3) ? between(random, 1, KILL_CALLS_MAX) : undefined,
    });
    const command = restoreBackup({
      ...WITHOUT_KEYSPACES,
      store,
      name: backup.name,
      clock: process.clock,
      random: fork(random),
      restore: this.#watched(process.restore),
      skipIfRestored: true,
      onProgress: (event) => {
        if (event.type === 'notice') scheduler.record(`restore: ${event.message}`);
      },
    });
    const exit = await process.run(command);
    const outcome = exit.type === 'succeeded' ? exit.result.outcome : exit.type;
    world.count(`restore: ${outcome}`);
    scheduler.record(`restore: ${outcome} ${exit.type === 'failed' ? exit.error.text : ''}`);
    if (exit.type !== 'succeeded') return false;
    if (!this.#isLeaving) world.count('restore during the faults');
    return true;
  }

  #watched(restore: RestoreService): RestoreService {
    const send = (call: Call, options: CallOptions): Promise<void> => {
      this.#sent.push(call);
      return call(restore, options);
    };
    return {
      ...restore,
      begin: (request, options) => send((to, o) => to.begin(request, o), options),
      load: (backupId, bytes, options) => send((to, o) => to.load(backupId, bytes, o), options),
      finish: (backupId, options) => {
        this.#finishing = Math.min(this.#finishing, this.#context.history.mark().position);
        return restore.finish(backupId, options);
      },
    };
  }
}
