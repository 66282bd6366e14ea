// What a store does for the shards of keys that it leads: it executes their requests, and runs the
// jobs that finish transactions, expire keys and leases, trim histories, split and recount.

import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { Timer } from '../../../../lib/kernel/clock.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { isReserved } from '../../../../lib/kernel/native-range.ts';
import type { Router } from '../../../core/routing/router.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import type { WriteOperation } from '../../../core/storage/engine.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { Store } from '../../../core/store/store.ts';
import type { KvRouter } from '../client/kv-router.ts';
import { Expirer } from '../expiry/expirer.ts';
import { denyRevocation } from '../expiry/revocation-check.ts';
import { RangeDeletes } from '../keys/range-deletes.ts';
import { ReadRequests } from '../keys/read-requests.ts';
import { WriteAdmission } from '../keys/write-admission.ts';
import { WriteRequests } from '../keys/write-requests.ts';
import { type KvReplica, KvShards } from '../kv-shards.ts';
import { LEADER_LIMITS, type LeaderLimits } from '../leader-limits.ts';
import { ChangeJournals } from '../reads/change-journals.ts';
import { Collector } from '../reads/collector.ts';
import { Holds } from '../reads/holds.ts';
import { Pins } from '../reads/pins.ts';
import { LocalMerges } from '../resizing/local-merges.ts';
import { Recounter } from '../resizing/recounter.ts';
import { Splitter } from '../resizing/splitter.ts';
import type { KvEvent, KvMachine } from '../state/kv-machine.ts';
import { LockAdmission } from '../transactions/lock-admission.ts';
import { LockWaits } from '../transactions/lock-waits.ts';
import { TransactionCleaner } from '../transactions/transaction-cleaner.ts';
import { HistoryKeeper } from '../watch/history-keeper.ts';
import { HistoryRequests } from '../watch/history-requests.ts';

export interface KvLeaderOptions {
  readonly store: Store;
  readonly kind: ShardKind<KvMachine>;
  /** The size of keys and values at which a shard is split. */
  readonly capacityBytes: number;
  readonly limits?: Partial<LeaderLimits> | undefined;
  readonly awaitsRestore: boolean;
  /** True while the store takes part in a cluster snapshot. */
  readonly isBackingUp: () => boolean;
  /** True unless the disk is `roomy`. */
  readonly isCrowded: () => boolean;
  /** Reaches other shards. Absent in tests of a store without routing. */
  readonly routing?: Pick<KvRouter, 'resolver' | 'leases' | 'priority'> & Pick<Router, 'known'>;
}

export class KvLeader implements ShardService<KvMachine, KvEvent> {
  readonly kind: ShardKind<KvMachine>;
  readonly limits: LeaderLimits;
  readonly shards: KvShards;
  readonly splitter: Splitter;
  readonly admission: WriteAdmission;
  readonly reads: ReadRequests;
  readonly writes: WriteRequests;
  readonly rangeDeletes: RangeDeletes;
  readonly histories: HistoryRequests;
  readonly merges: LocalMerges;
  readonly collector: Collector;
  readonly holds: Holds;
  readonly pins: Pins;
  readonly #journals: ChangeJournals;
  readonly #cleaner: TransactionCleaner;
  readonly #lockWaits: LockWaits;
  readonly #lockAdmission: LockAdmission;
  readonly #expirer: Expirer;
  readonly #keeper: HistoryKeeper;
  readonly #recounter: Recounter;

  constructor(options: KvLeaderOptions) {
    const { store, kind, routing, capacityBytes, awaitsRestore, isBackingUp, isCrowded } = options;
    const { context } = store;
    const { clock, observer, failed, flushed, storeId } = context;
    const limits = { ...store.limits, ...LEADER_LIMITS, ...options.limits };
    const shards = new KvShards(kind, { ...context, awaitsRestore });
    this.kind = kind;
    this.limits = limits;
    this.shards = shards;

    // Transactions.
    const cleaner = new TransactionCleaner({
      clock,
      observer,
      failed,
      shards,
      resolver: routing?.resolver,
      onStuck: (shardId) => this.#lockWaits.forget(shardId),
    });
    const priorityTime = (): number => routing?.priority.now() ?? 0;
    const lockWaits = new LockWaits({ clock, observer, shards, cleaner, priorityTime });
    const rangeOf = (key: Uint8Array): KeyRange | undefined => routing?.known(key);
    const lockAdmission = new LockAdmission({ clock, shards, cleaner, rangeOf });
    this.#cleaner = cleaner;
    this.#lockWaits = lockWaits;
    this.#lockAdmission = lockAdmission;

    // Requests.
    this.splitter = new Splitter({ ...context, capacityBytes });
    this.admission = new WriteAdmission({ disk: store.admission, splitter: this.splitter });
    this.reads = new ReadRequests({ ...context, shards, lockWaits });
    this.holds = new Holds({ clock, observer, priorityTime });
    this.writes = new WriteRequests({
      ...context,
      limits,
      shards,
      holds: this.holds,
      admission: this.admission,
      lockWaits,
      lockAdmission,
      denialOf: (replica, command) =>
        shards.checked(replica.shardId, () => denyRevocation(replica, command, flushed)),
    });
    const { reads, writes, holds } = this;
    this.rangeDeletes = new RangeDeletes({ clock, shards, reads, writes });

    // Consistent reads.
    const journals = new ChangeJournals(clock);
    const pins = new Pins({ ...context, reads });
    this.#journals = journals;
    this.pins = pins;
    this.collector = new Collector({
      clock,
      storeId,
      shards,
      reads,
      lockWaits,
      journals,
      holds,
      pins,
    });

    // Expiry, watches and merges.
    const leases = routing?.leases;
    this.#expirer = new Expirer({ ...context, limits, shards, writes, lockWaits, leases });
    const hasWaitingReads = (shardId: ShardId): boolean => this.histories.hasWaitingReads(shardId);
    const keeper = new HistoryKeeper({ ...context, limits, shards, writes, hasWaitingReads });
    this.#keeper = keeper;
    this.histories = new HistoryRequests({ clock, flushed, limits, shards, reads, writes, keeper });
    this.#recounter = new Recounter({ ...context, shards, writes });
    this.merges = new LocalMerges({ ...context, shards, writes, isBackingUp, isCrowded });
  }

  /** Starts a split by load, unless the shard is of another kind or closed for a restore. */
  splitHot(shardId: ShardId, keys: readonly Uint8Array[], reason: string): void {
    const replica = this.shards.get(shardId);
    // Reserved keys occur because the last shard gets the calls for keyspaces that do not exist.
    if (replica === undefined || keys.some(isReserved)) return;
    if (!this.shards.isClosed(replica)) void this.splitter.splitAt(replica, keys, reason);
  }

  start(): readonly Timer[] {
    return [this.#keeper.start(), this.#recounter.start()];
  }

  onTick(replica: KvReplica): void {
    this.splitter.consider(replica);
  }

  isBusy(shardId: ShardId): boolean {
    return this.splitter.isBusy(shardId);
  }

  onEvent(shardId: ShardId, event: KvEvent): void {
    switch (event.type) {
      case 'transactions-changed':
        this.#lockWaits.locksChanged(shardId);
        this.#lockAdmission.wake(shardId);
        this.#cleaner.update(shardId);
        return;
      case 'timers-changed':
        this.#expirer.update(shardId, event.changes);
        return;
      case 'history-changed':
        this.histories.wake(shardId);
    }
  }

  onChanged(shardId: ShardId): void {
    this.#lockWaits.forget(shardId);
    this.#lockAdmission.wake(shardId);
    this.#cleaner.update(shardId);
    this.#expirer.update(shardId);
    this.histories.wake(shardId);
  }

  onDropped(shardId: ShardId): void {
    const parts = [this.splitter, this.#lockWaits, this.#cleaner, this.#expirer, this.#keeper];
    for (const part of parts) part.forget(shardId);
    this.#lockAdmission.wake(shardId);
    this.histories.wake(shardId);
  }

  onWritten(operations: readonly WriteOperation[]): void {
    this.reads.written(operations);
    this.pins.written(operations);
  }

  onOutOfSpace(): void {
    this.pins.clear();
  }

  beforeStop(): Promise<void> {
    return this.#expirer.saveClocks();
  }

  stop(error: MatrixError): void {
    this.#cleaner.stop();
    this.#expirer.stop();
    this.histories.stop();
    this.#lockWaits.stop(error);
    this.#lockAdmission.stop(error);
    for (const part of [this.holds, this.pins, this.#journals]) part.clear();
  }
}
