// Creates replicas, either from their stored state or uninitialised from the id in a message.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import { NO_ID, PROPHET_SHARD, type ReplicaId, type ShardId } from '../../../../lib/kernel/ids.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { fork, type Random } from '../../../../lib/kernel/random.ts';
import type { HardState } from '../../raft/messages.ts';
import type { LogLimits } from '../../shard/log-compaction.ts';
import type { StoredLog } from '../../shard/log-store.ts';
import type { KindOf } from '../../shard/model/state-machine.ts';
import { Replica, type ReplicaTiming } from '../../shard/replica.ts';
import { decodeHardState, type MetaRecord } from '../../shard/shard-records.ts';
import type { Engine } from '../../storage/engine.ts';
import { hardStateKey } from '../../storage/keys.ts';
import { stateReader } from './state-reader.ts';

export interface ReplicaFactoryOptions {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly timing: ReplicaTiming;
  readonly limits: LogLimits;
  readonly kindOf: KindOf;
  readonly isPaused: (shardId: ShardId) => boolean;
}

const NOTHING = { term: 0, index: 0 };

export class ReplicaFactory {
  readonly #options: ReplicaFactoryOptions;

  constructor(options: ReplicaFactoryOptions) {
    this.#options = options;
  }

  async open(record: MetaRecord, log: StoredLog): Promise<Replica> {
    const replica = this.#make({
      shardId: record.meta.id,
      replicaId: record.replicaId,
      record,
      log,
    });
    await this.load(replica);
    return replica;
  }

  /** Loads the state machine from the engine, at startup and after a snapshot. */
  load(replica: Replica): Promise<void> {
    return replica.load(stateReader(this.#options.engine));
  }

  /**
   * Creates a replica that knows only its ids. It may vote, so it starts with the stored term and
   * vote. The stored commit index is ignored, because it refers to state that no longer exists.
   */
  uninitialised(shardId: ShardId, replicaId: ReplicaId): Replica {
    const hardState = { ...this.#storedHardState(shardId), commit: 0 };
    const log = { hardState, applied: NOTHING, truncated: NOTHING, entries: [] };
    return this.#make({ shardId, replicaId, log });
  }

  #make(replica: {
    shardId: ShardId;
    replicaId: ReplicaId;
    record?: MetaRecord;
    log: StoredLog;
  }): Replica {
    const { clock, random, observer, limits, kindOf, isPaused } = this.#options;
    // Prophet's group never hibernates, because it monitors the cluster while the shards do.
    const neverHibernates = replica.shardId === PROPHET_SHARD;
    const timing = {
      ...this.#options.timing,
      ...(neverHibernates && { quietTicks: Number.POSITIVE_INFINITY }),
    };
    return new Replica({
      ...replica,
      kindOf,
      clock,
      observer,
      timing,
      limits,
      random: fork(random),
      isPaused,
    });
  }

  #storedHardState(shardId: ShardId): HardState {
    const key = hardStateKey(shardId);
    const bytes = this.#options.engine.get(key);
    return bytes === undefined ? { term: 0, vote: NO_ID, commit: 0 } : decodeHardState(key, bytes);
  }
}
