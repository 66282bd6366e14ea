// The replicas of groups in which nothing happens: no time passes for them, and they say next to
// nothing (ADR 0018). What their own heartbeats told them the stores now tell each other: the
// leaders that hibernate here take turns at a heartbeat, so that each store with a member of theirs
// goes on hearing from this one. When a store falls silent, all that rely on it wake.
//
// Thousands that elect in one moment would keep the stores so busy that these miss one another
// again. So who is asked for wakes at once, and the others later and a few at a time: when a store
// falls silent, which is often over before anybody has noticed, and when this one starts (ADR
// 0018).
//
// A turn also asks the members of that one group whether they are still there, and a follower that
// has missed its turns wakes: its leader may be gone while the store behind it lives.

import { PROPHET_SHARD, type ReplicaId, type ShardId, type StoreId } from '../../kernel/ids.ts';
import type { ReplicaDescriptor } from '../shard/model/shard-meta.ts';
import type { Replica, ReplicaTiming } from '../shard/replica.ts';
import { describeShard } from './describe-shard.ts';
import type { LocalShard } from './local-store.ts';
import type { RaftMessages } from './raft-messages.ts';
import type { StoreContext } from './store-context.ts';
import type { TurnLoop } from './turn-loop.ts';

export interface HibernationOptions extends Pick<StoreContext, 'host'> {
  readonly messages: Pick<RaftMessages, 'resetContactTime'>;
  readonly loop: Pick<TurnLoop, 'enqueue'>;
  readonly timing: ReplicaTiming;
}

interface Hibernating {
  readonly replica: Replica;
  readonly isLeader: boolean;
  readonly leader: ReplicaId;
  /** The stores that it relies on: a leader on those of all others, a follower on its leader's. */
  readonly storeIds: readonly StoreId[];
  readonly description: LocalShard;
  confirmedAt: number;
}

/** Whether a replica runs in the process that is gone. */
export type IsLost = (shardId: ShardId, replica: ReplicaDescriptor) => boolean;

/** Another store, for as long as somebody who hibernates here relies on it. */
interface Neighbour {
  ticksSinceContact: number;
  /** In the order in which they began to hibernate. */
  readonly leaders: Set<Hibernating>;
  readonly followers: Set<Hibernating>;
}

/**
 * Each leader has its turn within ten times the quiet after which it hibernates: 30 s.
 */
const ROTATION_QUIET_PERIODS = 10;
/** A follower may miss one turn, but not the next. */
const MISSED_ROTATIONS = 2.25;
/** Election time-outs of silence after which those wake that nobody has asked for. */
const PEER_TIMEOUT_ELECTIONS = 2;
/**
 * Of those that rely on one silent store, and of those that this store starts with: 200 in a
 * second.
 */
const WOKEN_PER_TICK = 10;

export class Hibernation {
  readonly #options: HibernationOptions;
  /** Who was heard of the longest ago comes first. */
  readonly #hibernating = new Map<ShardId, Hibernating>();
  readonly #neighbours = new Map<StoreId, Neighbour>();
  /**
   * With other members. In the order in which they began: heartbeats go round in this order.
   */
  readonly #leaders = new Set<Hibernating>();
  /** Replicas of a store that has just started: no time has passed for them yet. */
  readonly #starting = new Set<Replica>();
  readonly #rotationTicks: number;
  readonly #peerTimeoutTicks: number;
  #ticks = 0;

  constructor(options: HibernationOptions) {
    this.#options = options;
    this.#rotationTicks = ROTATION_QUIET_PERIODS * (options.timing.quietTicks ?? 0);
    this.#peerTimeoutTicks = PEER_TIMEOUT_ELECTIONS * options.timing.electionTicks;
  }

  /**
   * All that lay on the disk when the store started. Prophet's group is what the others wait for.
   */
  startLater(replicas: Iterable<Replica>): void {
    for (const replica of replicas) {
      if (replica.shardId === PROPHET_SHARD) continue;
      this.#starting.add(replica);
      this.#options.host.hibernate(replica);
    }
  }

  /** No more time passes for this replica, which says that it hibernates. */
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
    if (replica.machine.type === 'data') replica.machine.machine.unloadSessions();
  }

  /** What there is to tell of it stays as it is; undefined for a replica that is awake. */
  describe(shardId: ShardId): LocalShard | undefined {
    return this.#hibernating.get(shardId)?.description;
  }

  /** Something has happened to this replica. */
  notice(replica: Replica): void {
    if (this.#starting.has(replica)) this.#start(replica);
    const idle = this.#hibernating.get(replica.shardId);
    if (idle === undefined) return;
    if (replica.isHibernating) this.#confirm(idle);
    else if (this.#isLeaderUnreachable(idle)) this.#suspect(idle);
    else this.#wake(idle);
  }

  /** The replica of this shard is gone. */
  forget(shardId: ShardId): void {
    const idle = this.#hibernating.get(shardId);
    if (idle !== undefined) this.#remove(idle);
  }

  /**
   * The process behind these replicas is gone: no need to wait for long whether it is heard again.
   */
  peerLost(isLost: IsLost): void {
    for (const { replica, storeIds } of this.#hibernating.values()) {
      const lost = replica.meta.replicas.filter((peer) => isLost(replica.shardId, peer));
      for (const { storeId } of lost) {
        if (!storeIds.includes(storeId)) continue;
        this.#neighbour(storeId).ticksSinceContact = this.#peerTimeoutTicks;
      }
    }
  }

  /** A Raft message came from this store: its loop turns, and its disk writes (ADR 0012). */
  recordContact(storeId: StoreId): void {
    const neighbour = this.#neighbours.get(storeId);
    if (neighbour !== undefined) neighbour.ticksSinceContact = 0;
  }

  tick(): void {
    const { heartbeatTicks } = this.#options.timing;
    this.#ticks += 1;
    for (const neighbour of this.#neighbours.values()) {
      neighbour.ticksSinceContact += 1;
      if (neighbour.ticksSinceContact >= this.#peerTimeoutTicks) this.#wakeDependents(neighbour);
    }
    if (this.#ticks % heartbeatTicks === 0) this.#rotateHeartbeats();
    this.#wakeOverdue();
    for (const replica of [...this.#starting].slice(0, WOKEN_PER_TICK)) this.#start(replica);
  }

  #start(replica: Replica): void {
    this.#starting.delete(replica);
    this.#options.host.wake(replica);
  }

  /**
   * So many leaders send a heartbeat that each has its turn in time, and one more for each store
   * that heard none of them.
   */
  #rotateHeartbeats(): void {
    const { heartbeatTicks } = this.#options.timing;
    const count = Math.ceil((this.#leaders.size * heartbeatTicks) / this.#rotationTicks);
    const reached = new Set<StoreId>();
    const broadcast = (idle: Hibernating): void => {
      for (const storeId of idle.storeIds) reached.add(storeId);
      idle.replica.broadcastHeartbeat();
      this.#options.loop.enqueue(idle.replica);
      this.#wake(idle);
    };
    for (const idle of [...this.#leaders].slice(0, count)) broadcast(idle);
    for (const [storeId, { leaders, ticksSinceContact }] of this.#neighbours) {
      const [first] = leaders;
      const isServed = reached.has(storeId) || ticksSinceContact >= this.#peerTimeoutTicks;
      if (first !== undefined && !isServed) broadcast(first);
    }
  }

  /** Those without a leader first. */
  #wakeDependents({ leaders, followers }: Neighbour): void {
    const woken = [...followers, ...leaders].slice(0, WOKEN_PER_TICK);
    for (const idle of woken) this.#suspect(idle);
  }

  #isLeaderUnreachable({ replica, isLeader, leader, storeIds }: Hibernating): boolean {
    if (isLeader || replica.leader !== leader) return false;
    const { electionTicks } = this.#options.timing;
    return storeIds.some((storeId) => this.#neighbour(storeId).ticksSinceContact >= electionTicks);
  }

  #wakeOverdue(): void {
    for (const idle of this.#hibernating.values()) {
      if (this.#ticks - idle.confirmedAt < MISSED_ROTATIONS * this.#rotationTicks) return;
      // A leader that has had no turn has nobody to send a heartbeat to.
      if (idle.isLeader) this.#confirm(idle);
      else this.#suspect(idle);
    }
  }

  #confirm(idle: Hibernating): void {
    idle.confirmedAt = this.#ticks;
    this.#hibernating.delete(idle.replica.shardId);
    this.#hibernating.set(idle.replica.shardId, idle);
  }

  /** As if it had been awake: it suspects its leader or its members from now on. */
  #suspect(idle: Hibernating): void {
    idle.replica.wake(this.#options.timing.electionTicks);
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
      ticksSinceContact: 0,
      leaders: new Set<Hibernating>(),
      followers: new Set<Hibernating>(),
    };
    this.#neighbours.set(storeId, neighbour);
    return neighbour;
  }
}
