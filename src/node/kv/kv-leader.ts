// What a store does for the shards that it leads: it executes their requests, and runs the jobs
// that finish transactions, expire keys and leases, trim histories and correct counters.

import type { Timer } from '../../kernel/clock.ts';
import type { MatrixError } from '../../kernel/errors.ts';
import type { ShardId } from '../../kernel/ids.ts';
import type { Effect } from '../shard/turn.ts';
import { Recounter, type RecounterOptions } from './resizing/recounter.ts';
import { Expirer, type ExpirerOptions } from './expiry/expirer.ts';
import { LocalMerges, type LocalMergesOptions } from './resizing/local-merges.ts';
import { RangeDeletes } from './keys/range-deletes.ts';
import { Requests, type RequestsOptions } from './keys/read-requests.ts';
import type { StoreLimits } from '../store/space/limits.ts';
import type { StoreContext } from '../store/store-context.ts';
import { LockAdmission } from './transactions/lock-admission.ts';
import { LockWaits } from './transactions/lock-waits.ts';
import {
  TransactionCleaner,
  type TransactionCleanerOptions,
} from './transactions/transaction-cleaner.ts';
import { HistoryKeeper } from './watch/history-keeper.ts';
import { HistoryRequests } from './watch/history-requests.ts';

export interface LeaderServicesOptions
  extends StoreContext,
    Pick<RequestsOptions, 'loop' | 'splitter' | 'admission' | 'awaitsRestore'>,
    Pick<TransactionCleanerOptions, 'resolver'>,
    Pick<RecounterOptions, 'clusterVersion'>,
    Pick<LocalMergesOptions, 'isBackingUp'>,
    Pick<ExpirerOptions, 'sweeper'> {
  readonly limits: StoreLimits;
}

export type LeaderEffect = Extract<Effect, { readonly type: 'changed' | `${string}-changed` }>;

export class LeaderServices {
  readonly requests: Requests;
  readonly histories: HistoryRequests;
  readonly rangeDeletes: RangeDeletes;
  readonly merges: LocalMerges;
  readonly #recounter: Recounter;
  readonly #lockWaits: LockWaits;
  readonly #cleaner: TransactionCleaner;
  readonly #expirer: Expirer;
  readonly #keeper: HistoryKeeper;

  constructor(options: LeaderServicesOptions) {
    const { resolver } = options;
    const cleaner = new TransactionCleaner({
      ...options,
      onStuck: (shardId) => this.#lockWaits.forget(shardId),
    });
    this.#cleaner = cleaner;
    const priorityTime = (): number => resolver?.().priorityTime() ?? 0;
    this.#lockWaits = new LockWaits({ ...options, cleaner, priorityTime });
    const requests = new Requests({
      ...options,
      lockWaits: this.#lockWaits,
      lockAdmission: new LockAdmission({ cleaner, rangeOf: (key) => resolver?.().rangeOf(key) }),
    });
    this.requests = requests;
    this.#expirer = new Expirer({ ...options, requests });
    this.#keeper = new HistoryKeeper({
      ...options,
      requests,
      hasWaitingReads: (shardId) => this.histories.hasWaitingReads(shardId),
    });
    this.histories = new HistoryRequests({ ...options, requests, keeper: this.#keeper });
    this.#recounter = new Recounter({ ...options, requests });
    this.rangeDeletes = new RangeDeletes({ ...options, requests });
    this.merges = new LocalMerges({ ...options, requests });
  }

  start(): readonly Timer[] {
    return [this.#keeper.start(), this.#recounter.start()];
  }

  perform(effect: LeaderEffect): void {
    const { shardId } = effect;
    switch (effect.type) {
      case 'changed':
        this.#lockWaits.forget(shardId);
        this.#cleaner.update(shardId);
        this.#expirer.update(shardId);
        this.histories.wake(shardId);
        return;
      case 'transactions-changed':
        this.#lockWaits.locksChanged(shardId);
        this.#cleaner.update(shardId);
        return;
      case 'timers-changed':
        this.#expirer.update(shardId, effect.changes);
        return;
      case 'history-changed':
        this.histories.wake(shardId);
    }
  }

  /** The shard's local replica was dropped. */
  forget(shardId: ShardId): void {
    for (const part of [this.#lockWaits, this.#cleaner, this.#expirer, this.#keeper])
      part.forget(shardId);
    this.histories.wake(shardId);
  }

  saveClocks(): Promise<void> {
    return this.#expirer.saveClocks();
  }

  stop(error: MatrixError): void {
    this.#cleaner.stop();
    this.#expirer.stop();
    this.histories.stop();
    this.#lockWaits.stop(error);
  }
}
