// Manages the replicas of idle groups, which get no ticks and send almost no messages (ADR 0018).
// Failure detection moves from the group to the store: the hibernating leaders send heartbeats in
// rotation, so that every store with one of their members keeps receiving messages from this one.
// When a store becomes unreachable, the replicas that depend on it wake.
//
// Thousands of simultaneous elections would overload the stores until they missed each other's
// heartbeats again. A replica therefore wakes immediately only when a request needs it. The others
// wake at a limited rate, both at startup and when a store is unreachable, which is often brief.
//
// Each heartbeat of the rotation also checks the members of its own group. A follower that misses
// its heartbeats wakes, because its leader may be gone even though the leader's store is up.

import {
  PROPHET_SHARD,
  type ReplicaId,
  type ShardId,
  type StoreId,
} from '../../../lib/kernel/ids.ts';
import type { Tick } from '../raft/raft.ts';
import type { ReplicaDescriptor } from '../shard/model/shard-meta.ts';
import type { Replica, ReplicaTiming } from '../shard/replica.ts';
import { describeShard } from './describe-shard.ts';
import type { LocalShard } from './local-store.ts';
import { CAMPAIGN_TICKS_MAX, type PeerSilence } from './peer-silence.ts';
import type { RaftMessages } from './raft-messages.ts';
import type { StoreContext } from './store-context.ts';
import { isDue } from './tick-meter.ts';
import type { TurnLoop } from './turn-loop.ts';

export interface HibernationOptions extends Pick<StoreContext, 'host'> {
  readonly messages: Pick<RaftMessages, 'resetContactTime'>;
  readonly loop: Pick<TurnLoop, 'enqueue'>;
  readonly silence: Pick<PeerSilence, 'isSilent' | 'markSilent'>;
  readonly timing: ReplicaTiming;
}

interface Hibernating {
  readonly replica: Replica;
  readonly isLeader: boolean;
  readonly leader: ReplicaId;
  /** The stores that the replica depends on: its followers' if it leads, or else its leader's. */
  readonly storeIds: readonly StoreId[];
  readonly description: LocalShard;
  confirmedAt: number;
}

/** Whether a replica belongs to the process that was lost. */
export type IsLost = (shardId: ShardId, replica: ReplicaDescriptor) => boolean;

/** A peer store, tracked while a local hibernating replica depends on it. */
interface Neighbour {
  /** In the order in which they started hibernating. */
  readonly leaders: Set<Hibernating>;
  readonly followers: Set<Hibernating>;
}

/** The period of the rotation, in multiples of `quietTicks`: each leader is due every 30 s. */
const ROTATION_QUIET_PERIODS = 10;
/** A follower tolerates one missed heartbeat of the rotation, but not two. */
const MISSED_ROTATIONS = 2.25;
/** Election timeouts without contact from a store before its dependents wake without a request. */
const PEER_TIMEOUT_ELECTIONS = 2;
/**
 * The wake rate per unreachable store, and at startup: 200 replicas per second. It counts runs of
 * the timer, so a busy node wakes fewer.
 */
const WOKEN_PER_TICK = 10;

export class Hibernation {
  readonly #options: HibernationOptions;
  /** Ordered by `confirmedAt`, oldest first. */
  readonly #hibernating = new Map<ShardId, Hibernating>();
  readonly #neighbours = new Map<StoreId, Neighbour>();
  /**
   * Leaders that have followers, in the order in which they started hibernating. Heartbeats rotate
   * in this order.
   */
  readonly #leaders = new Set<Hibernating>();
  /** Replicas opened at startup that have not been ticked yet. */
  readonly #starting = new Set<Replica>();
  readonly #rotationTicks: number;
  readonly #peerTimeoutTicks: number;
  #ticks = 0;
  #rotatedAt = 0;

  constructor(options: HibernationOptions) {
    this.#options = options;
    this.#rotationTicks = ROTATION_QUIET_PERIODS * (options.timing.quietTicks ?? 0);
    this.#peerTimeoutTicks = PEER_TIMEOUT_ELECTIONS * options.timing.electionTicks;
  }

  /**
   * Starts the replicas found on disk gradually. Prophet's group is exempt, because the rest of the
   * cluster depends on it.
   */
  startLater(replicas: Iterable<Replica>): void {
    for (const replica of replicas) {
      if (replica.shardId === PROPHET_SHARD) continue;
      this.#starting.add(replica);
      this.#options.host.hibernate(replica);
    }
  }

  /** Suspends ticks for a replica that reports `isHibernating`. */
  add(replica: Replica): void {
    const { meta, replicaId, isLeader, leader } = replica;
    const storeIds = meta.replicas
      .filter((member) => (isLeader ? member.replicaId !== replicaId : member.replicaId === leader))
      .map(({ storeId }) => storeId);
    const description = describeShard(replica, { now: 0, lastContactAt: () => 0 });
    const idle = { replica, isLeader, leader, storeIds, description, confirmedAt: this.#ticks };
    this.#hibernating.set(replica.shardId, idle);
    if (isLeader && storeIds.length > 0) this.#leaders.add(idle);
    for (const storeId of storeIds) {
      const { leaders, followers } = this.#neighbour(storeId);
      (isLeader ? leaders : followers).add(idle);
    }
    this.#options.host.hibernate(replica);
    replica.machine.hibernate?.();
  }

  /** The cached description of a hibernating replica, or undefined if it is awake. */
  describe(shardId: ShardId): LocalShard | undefined {
    return this.#hibernating.get(shardId)?.description;
  }

  /** Called after any event on a replica. Wakes it unless it is still hibernating. */
  notice(replica: Replica): void {
    if (this.#starting.has(replica)) this.#start(replica);
    const idle = this.#hibernating.get(replica.shardId);
    if (idle === undefined) return;
    if (replica.isHibernating) this.#confirm(idle);
    else if (this.#isLeaderUnreachable(idle)) this.#suspect(idle);
    else this.#wake(idle);
  }

  /** Wakes a hibernating follower if its leader's store is silent. */
  checkLeader(shardId: ShardId): void {
    const idle = this.#hibernating.get(shardId);
    if (idle !== undefined && this.#isLeaderUnreachable(idle)) this.#suspect(idle);
  }

  forget(shardId: ShardId): void {
    const idle = this.#hibernating.get(shardId);
    if (idle !== undefined) this.#remove(idle);
  }

  /** Marks the stores of a lost process as unreachable without waiting for the timeout. */
  peerLost(isLost: IsLost): void {
    for (const { replica, storeIds } of this.#hibernating.values()) {
      const lost = replica.meta.replicas.filter((peer) => isLost(replica.shardId, peer));
      for (const { storeId } of lost) {
        if (!storeIds.includes(storeId)) continue;
        this.#options.silence.markSilent(storeId, this.#peerTimeoutTicks);
      }
    }
  }

  tick(tick: Tick): void {
    const { heartbeatTicks } = this.#options.timing;
    this.#ticks += tick.ticks;
    for (const [storeId, neighbour] of this.#neighbours) {
      if (this.#hasTimedOut(storeId)) this.#wakeDependents(neighbour);
    }
    if (isDue(heartbeatTicks, this.#ticks, tick)) this.#rotateHeartbeats();
    this.#wakeOverdue();
    for (const replica of [...this.#starting].slice(0, WOKEN_PER_TICK)) this.#start(replica);
  }

  #start(replica: Replica): void {
    this.#starting.delete(replica);
    this.#options.host.wake(replica);
  }

  /**
   * Sends heartbeats from enough leaders to complete the rotation on time, plus one for each peer
   * store that none of them reached.
   */
  #rotateHeartbeats(): void {
    const ticks = this.#ticks - this.#rotatedAt;
    this.#rotatedAt = this.#ticks;
    const count = Math.ceil((this.#leaders.size * ticks) / this.#rotationTicks);
    const reached = new Set<StoreId>();
    const broadcast = (idle: Hibernating): void => {
      for (const storeId of idle.storeIds) reached.add(storeId);
      idle.replica.broadcastHeartbeat();
      this.#options.loop.enqueue(idle.replica);
      this.#wake(idle);
    };
    for (const idle of [...this.#leaders].slice(0, count)) broadcast(idle);
    for (const [storeId, { leaders }] of this.#neighbours) {
      const [first] = leaders;
      const isServed = reached.has(storeId) || this.#hasTimedOut(storeId);
      if (first !== undefined && !isServed) broadcast(first);
    }
  }

  /** Wakes followers first, because they have lost their leader. */
  #wakeDependents({ leaders, followers }: Neighbour): void {
    const woken = [...followers, ...leaders].slice(0, WOKEN_PER_TICK);
    for (const idle of woken) this.#suspect(idle);
  }

  #isLeaderUnreachable({ replica, isLeader, leader, storeIds }: Hibernating): boolean {
    if (isLeader || replica.leader !== leader) return false;
    return storeIds.some((storeId) => this.#options.silence.isSilent(storeId));
  }

  #hasTimedOut(storeId: StoreId): boolean {
    return this.#options.silence.isSilent(storeId, this.#peerTimeoutTicks);
  }

  #wakeOverdue(): void {
    for (const idle of this.#hibernating.values()) {
      if (this.#ticks - idle.confirmedAt < MISSED_ROTATIONS * this.#rotationTicks) return;
      // An overdue leader is outside the rotation because it has no followers.
      if (idle.isLeader) this.#confirm(idle);
      else this.#suspect(idle);
    }
  }

  #confirm(idle: Hibernating): void {
    idle.confirmedAt = this.#ticks;
    this.#hibernating.delete(idle.replica.shardId);
    this.#hibernating.set(idle.replica.shardId, idle);
  }

  /** Wakes a replica as if an election timeout had already elapsed without contact. */
  #suspect(idle: Hibernating): void {
    if (this.#isLeaderUnreachable(idle)) idle.replica.leaderLost(CAMPAIGN_TICKS_MAX);
    else idle.replica.wake(this.#options.timing.electionTicks);
    this.#wake(idle);
  }

  #wake(idle: Hibernating): void {
    const { host, messages } = this.#options;
    const { replica } = idle;
    this.#remove(idle);
    host.wake(replica);
    messages.resetContactTime(replica.meta.replicas.map(({ replicaId }) => replicaId));
  }

  #remove(idle: Hibernating): void {
    this.#hibernating.delete(idle.replica.shardId);
    this.#leaders.delete(idle);
    for (const storeId of idle.storeIds) {
      const { leaders, followers } = this.#neighbour(storeId);
      leaders.delete(idle);
      followers.delete(idle);
      if (leaders.size + followers.size === 0) this.#neighbours.delete(storeId);
    }
  }

  #neighbour(storeId: StoreId): Neighbour {
    const known = this.#neighbours.get(storeId);
    if (known !== undefined) return known;
    const neighbour = {
      leaders: new Set<Hibernating>(),
      followers: new Set<Hibernating>(),
    };
    this.#neighbours.set(storeId, neighbour);
    return neighbour;
  }
}
