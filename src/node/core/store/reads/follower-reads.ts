// Lets followers serve linearizable reads, with calls to the leaders' stores that many shards share
// (ADR 0069):
//
// 1. The follower sends its term, after the reads have arrived.
// 2. The leader of that term confirms its leadership, and responds with its commit index.
// 3. The reads proceed once the follower has applied that index.
//
// In any other case the reads fail with NOT_LEADER, and the router sends them to the leader. Clocks
// decide only when that happens, and never whether a read is correct.

import type { Timer } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { LogIndex, StoreId, Term } from '../../../../lib/kernel/ids.ts';
import { InFlightSet } from '../../../../lib/kernel/in-flight.ts';
import { replicaById } from '../../shard/model/shard-meta.ts';
import type { Reader } from '../../shard/pending-reads.ts';
import type { Replica } from '../../shard/replica.ts';
import type { StoreContext } from '../store-context.ts';
import { isQuorum, NO_INDEX, type ReadIndexPeers } from './read-indexes.ts';

export interface FollowerReadsOptions
  extends Pick<StoreContext, 'clock' | 'observer' | 'enqueue' | 'failed'> {
  readonly peers: ReadIndexPeers | undefined;
}

/** One shard's part of a call. */
interface Group {
  readonly replica: Replica;
  readonly term: Term;
  readonly readers: readonly Reader[];
  readonly followsCommits: boolean;
  readonly sentAt: number;
  timer?: Timer;
}

interface Call {
  readonly storeId: StoreId;
  readonly groups: Group[];
}

/** Less than the timeout of the router's first attempt, so that a failover is not delayed. */
const CALL_TIMEOUT_MS = 500;
/** Reads wait this long for their index to be applied, plus two round trips to the leader. */
const APPLY_WAIT_MS = 10;
/** The longest wait for a follower to apply a read index. It then pauses, and serves again. */
const CATCH_UP_MS = 1000;
/** A follower that was slow serves no reads for this multiple of the time that it took. */
const PAUSE_FACTOR = 4;
const PAUSE_MS_MAX = 2000;

export class FollowerReads {
  readonly #options: FollowerReadsOptions;
  /** The readers for the next calls. A reader must not join a call that was sent before it came. */
  #queued = new Map<Replica, Reader[]>();
  readonly #groups = new InFlightSet<Group>();
  readonly #pausedUntil = new WeakMap<Replica, number>();

  constructor(options: FollowerReadsOptions) {
    this.#options = options;
  }

  /** True if this follower should serve reads now. False if the leader would respond sooner. */
  mayServe(replica: Replica): boolean {
    const { clock, peers } = this.#options;
    if (!replica.isCurrentFollower || peers === undefined) return false;
    const pausedUntil = this.#pausedUntil.get(replica);
    return pausedUntil === undefined || clock.now() >= pausedUntil;
  }

  /** Releases the reader once all entries committed so far are applied to the follower. */
  read(follower: Replica, reader: Reader): void {
    if (this.#queued.size === 0) this.#options.clock.soon(() => this.#begin());
    const readers = this.#queued.get(follower);
    if (readers === undefined) this.#queued.set(follower, [reader]);
    else readers.push(reader);
  }

  tick(): void {
    const now = this.#options.clock.now();
    for (const group of this.#groups.values()) {
      // The leader of an earlier term may hang.
      const isOutdated = group.replica.term !== group.term;
      if (isOutdated || group.readers.some(({ deadline }) => deadline <= now))
        this.#end(group, 'forwarded');
    }
  }

  stop(): void {
    for (const group of this.#groups.values()) this.#end(group, 'forwarded');
  }

  #begin(): void {
    const { clock, failed } = this.#options;
    const queued = this.#queued;
    this.#queued = new Map();
    const sentAt = clock.now();
    const calls = new Map<StoreId | string, Call>();
    for (const [replica, readers] of queued) {
      const followsCommits = readers.some((reader) => reader.followsCommits === true);
      const group = { replica, term: replica.term, readers, followsCommits, sentAt };
      this.#groups.add(group);
      const leader = this.mayServe(replica) ? replicaById(replica.meta, replica.leader) : undefined;
      if (leader === undefined) {
        this.#end(group, 'forwarded');
        continue;
      }
      const key = callKeyOf(replica, leader.storeId);
      if (calls.has(key)) calls.get(key)?.groups.push(group);
      else calls.set(key, { storeId: leader.storeId, groups: [group] });
    }
    for (const call of calls.values()) this.#ask(call).catch(failed);
  }

  async #ask({ storeId, groups }: Call): Promise<void> {
    const { clock, peers } = this.#options;
    const query = {
      shardIds: groups.map(({ replica }) => replica.shardId),
      replicaIds: groups.map(({ replica }) => replica.replicaId),
      terms: groups.map(({ term }) => term),
      reads: groups.map(({ readers }) => readers.length),
      followsCommits: groups.map(({ followsCommits }) => followsCommits),
    };
    let indexes: readonly LogIndex[] | undefined;
    try {
      indexes = await peers?.ask(storeId, query, clock.now() + CALL_TIMEOUT_MS);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
    }
    for (const [row, group] of groups.entries()) {
      const index = indexes?.[row] ?? NO_INDEX;
      if (index !== NO_INDEX && group.replica.isActive) this.#awaitApply(group, index);
      else {
        this.#pause(group);
        this.#end(group, 'forwarded');
      }
    }
  }

  /**
   * Waits until `index` is applied. If that is slow, the readers are forwarded to the leader, but
   * the wait goes on, to learn when the follower has caught up.
   */
  #awaitApply(group: Group, index: LogIndex): void {
    const { clock, enqueue } = this.#options;
    const { replica, term, readers, followsCommits, sentAt } = group;
    const now = clock.now();
    let isLate = false;
    const settle = (result: 'served' | 'forwarded'): void => {
      if (isLate || result === 'forwarded') this.#pause(group);
      this.#end(group, result);
    };
    const reader = {
      deadline: now + CATCH_UP_MS,
      wantsEngine: readers.some(({ wantsEngine }) => wantsEngine === true),
      resolve: () => settle('served'),
      reject: () => settle('forwarded'),
    };
    replica.learnCommitted({ term, index }, { followsCommits });
    if (replica.readAt(index, [reader])) return;
    enqueue(replica);
    if (!this.#groups.has(group)) return;
    group.timer = clock.after(APPLY_WAIT_MS + 2 * (now - sentAt), () => {
      isLate = true;
      this.#pausedUntil.set(replica, Number.POSITIVE_INFINITY);
      this.#end(group, 'forwarded');
    });
  }

  #pause({ replica, sentAt }: Group): void {
    const now = this.#options.clock.now();
    this.#pausedUntil.set(replica, now + Math.min(PAUSE_FACTOR * (now - sentAt), PAUSE_MS_MAX));
  }

  #end(group: Group, result: 'served' | 'forwarded'): void {
    const { replica, readers, timer } = group;
    if (!this.#groups.delete(group)) return;
    timer?.cancel();
    const { metrics } = this.#options.observer;
    metrics.count('matrixkv_store_follower_reads_total', readers.length, { result });
    const error = result === 'forwarded' ? replica.notLeader() : undefined;
    for (const reader of readers) {
      if (error === undefined) reader.resolve();
      else reader.reject(error);
    }
  }
}

/** A response waits for its slowest row, so only shards that need the same stores share a call. */
function callKeyOf({ meta, replicaId }: Replica, leaderStoreId: StoreId): StoreId | string {
  if (isQuorum(meta, replicaId)) return leaderStoreId;
  const voters = meta.replicas.filter(({ role }) => role === 'voter');
  return `${leaderStoreId}:${voters.map(({ storeId }) => storeId).sort((a, b) => a - b)}`;
}
