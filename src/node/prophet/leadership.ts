// One term of leading Prophet: everything volatile that a leader gathers and decides, thrown away
// as a whole when the term ends. So nothing from an older leadership can leak into a newer one.

import type { ReplicaId, ShardId, StoreId, Term } from '../../kernel/ids.ts';
import { NO_ID } from '../../kernel/ids.ts';
import type { Observer } from '../../kernel/observer.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import { isNewerEpoch, replicaOn } from '../shard/model/shard-meta.ts';
import { showBrake, showShards, showStores, showWork } from './gauges.ts';
import { MemberManager, type MemberManagerOptions } from './members/member-manager.ts';
import { Operators } from './operators/operators.ts';
import { addedTo } from './operators/plan.ts';
import type { CircuitBreakerState } from './policies/circuit-breaker.ts';
import { isCircuitOpen, RELEASED, watchForMassFailure } from './policies/circuit-breaker.ts';
import { schedule } from './policies/scheduler.ts';
import type { ProphetConfig } from './prophet-config.ts';
import { LIMITS } from './prophet-config.ts';
import type { ShardStep, StoreHeartbeatRequest } from './protocol.ts';
import { describeTooFew, storesLeft } from './state/command-checks.ts';
import { isInitial } from './state/initial-shards.ts';
import type { ProphetMachine } from './state/prophet-machine.ts';
import { Registrations } from './state/succession.ts';
import type { ClusterInfo } from './view/cluster-view.ts';
import { ClusterView } from './view/cluster-view.ts';
import { Heartbeats } from './view/heartbeats.ts';
import { RouteTable } from './view/route-table.ts';

/** What a store is given counts for so long. */
const MINUTE_SECONDS = 60;

export interface LeadershipOptions extends Omit<MemberManagerOptions, 'heartbeats'> {
  readonly term: Term;
  readonly config: ProphetConfig;
}

export class Leadership {
  readonly term: Term;
  readonly heartbeats: Heartbeats;
  readonly registrations = new Registrations();
  readonly members: MemberManager;
  readonly #view: ClusterView;
  #routes: RouteTable;
  /** True once the table was built from a bootstrapped cluster. */
  #isRouted: boolean;
  readonly #machine: ProphetMachine;
  readonly #config: ProphetConfig;
  readonly #observer: Observer;
  readonly #operators: Operators;
  /** Shards that reported an epoch which is not written yet. */
  readonly #unwritten = new Set<ShardId>();
  /** Ids for new replicas, from `next` up to and without `end`. */
  #pool = { next: 0, end: 0 };
  #isShortOfIds = false;
  #brake: CircuitBreakerState = RELEASED;
  #shardsShownAt = Number.NEGATIVE_INFINITY;

  constructor(options: LeadershipOptions) {
    const { term, clock, machine, config, observer } = options;
    const { shards, cluster } = machine.state;
    this.term = term;
    this.heartbeats = new Heartbeats({ startedAt: clock.now(), shards, config });
    this.members = new MemberManager({ ...options, heartbeats: this.heartbeats });
    this.#view = new ClusterView(machine, this.heartbeats);
    this.#routes = new RouteTable(shards.values());
    this.#isRouted = cluster.isBootstrapped;
    this.#machine = machine;
    this.#config = config;
    this.#observer = observer;
    this.#operators = new Operators(observer.log);
  }

  /**
   * Which shard serves which key. Built anew when the cluster was bootstrapped in this very term.
   */
  routes(): RouteTable {
    const { cluster, shards } = this.#machine.state;
    if (cluster.isBootstrapped && !this.#isRouted) {
      this.#routes = new RouteTable(shards.values());
      this.#isRouted = true;
    }
    return this.#routes;
  }

  cluster(now: number): ClusterInfo {
    return this.#view.at(now);
  }

  /** Takes in what a store says. False: a newer process speaks for this store. */
  takeHeartbeat(request: StoreHeartbeatRequest, now: number): boolean {
    if (!this.heartbeats.takeStore(request, now)) return false;
    let concernsOperators = false;
    for (const report of request.reports) {
      const before = this.heartbeats.meta(report.shard.id);
      if (!this.heartbeats.takeReport(request.storeId, report)) {
        this.#observer.metrics.count('matrixkv_prophet_reports_dropped_total');
        continue;
      }
      concernsOperators ||= this.#operators.has(report.shard.id);
      if (this.heartbeats.meta(report.shard.id) === before) continue;
      if (before !== undefined && isNewerEpoch(before.epoch, report.shard.epoch)) {
        this.#correctRoutes(now);
      }
      this.routes().insert(report.shard);
      if (before === undefined || isNewerEpoch(report.shard.epoch, before.epoch)) {
        this.#unwritten.add(report.shard.id);
      }
    }
    if (concernsOperators) this.#operators.advance(this.cluster(now));
    return true;
  }

  /** What was known of a shard was wrong, and may have covered the ranges of others. */
  #correctRoutes(now: number): void {
    const shards = [...this.cluster(now).shards.values()];
    this.#routes = new RouteTable(shards.map(({ meta }) => meta));
  }

  /** Why too few stores would live without this one; empty when there are enough (lesson 11). */
  objectionToDrain(storeId: StoreId, now: number): string {
    const { state } = this.#machine;
    const others = storesLeft(state, storeId).filter(
      (store) => this.heartbeats.liveness(store.id, now) !== 'down',
    );
    return describeTooFew(storeId, state.cluster.maxReplicas, others.length);
  }

  /** A mass failure holds back everything that would be made up for. */
  isCircuitOpen(now: number): boolean {
    return isCircuitOpen(this.#brake, { now, brakeMs: this.#config.brakeMs });
  }

  /** Why nothing can be promised about the cluster now, in words; empty when it can. */
  doubt(now: number): string {
    const { cluster } = this.#machine.state;
    if (!cluster.isBootstrapped) return 'the cluster has no shards yet';
    if (!this.heartbeats.isPrepared(now) || !this.heartbeats.isComplete()) {
      return 'Prophet has a new leader that waits for reports';
    }
    return this.isCircuitOpen(now) ? 'many stores are down' : '';
  }

  stepsFor(storeId: StoreId): readonly ShardStep[] {
    return this.#operators.stepsFor(storeId);
  }

  /**
   * Shards of the bootstrap that this store should hold, as long as their leader misses it there.
   */
  initialShardsFor(storeId: StoreId): readonly ShardMeta[] {
    const initial: ShardMeta[] = [];
    for (const shard of this.#machine.state.shards.values()) {
      if (isInitial(shard) && this.#isMissed(shard, storeId)) initial.push(shard);
    }
    return initial;
  }

  #isMissed(shard: ShardMeta, storeId: StoreId): boolean {
    const replica = replicaOn(shard, storeId);
    if (replica === undefined) return false;
    const status = this.heartbeats.status(shard.id);
    if (status === undefined) return true;
    const { downSeconds = 0 } = status.health.get(replica.replicaId) ?? {};
    return downSeconds > 0 && isInitial(status.meta);
  }

  /** Looks at everything and begins what is due. */
  patrol(now: number): void {
    const cluster = this.cluster(now);
    this.#operators.advance(cluster);
    this.#watchBrake(cluster);
    if (this.#machine.state.cluster.isBootstrapped && this.heartbeats.isPrepared(now)) {
      this.#schedule(cluster);
    }
    this.#show(cluster);
  }

  #show(cluster: ClusterInfo): void {
    const { metrics } = this.#observer;
    showStores(metrics, cluster);
    showWork(metrics, { cluster, operators: this.#operators.size });
    if (cluster.now - this.#shardsShownAt < LIMITS.shardGaugesMs) return;
    this.#shardsShownAt = cluster.now;
    showShards(metrics, cluster);
  }

  /** True when a plan waits for an id, or soon would. A quiet cluster fetches none. */
  needsIds(): boolean {
    const left = this.#pool.end - this.#pool.next;
    return this.#isShortOfIds || (this.#pool.end > 0 && left < LIMITS.idPoolLow);
  }

  /** What is left of the old window is given up: ids are plenty. */
  takeIds(first: number, count: number): void {
    this.#pool = { next: first, end: first + count };
    this.#isShortOfIds = false;
  }

  /** Shards whose newest epoch is not written yet, a bounded number of them. */
  unwrittenShards(): readonly ShardMeta[] {
    const shards: ShardMeta[] = [];
    for (const id of this.#unwritten) {
      const newest = this.heartbeats.meta(id);
      const written = this.#machine.state.shards.get(id);
      const isNews =
        newest !== undefined && (!written || isNewerEpoch(newest.epoch, written.epoch));
      if (!isNews) this.#unwritten.delete(id);
      else if (shards.push(newest) >= LIMITS.shardsPerProposal) break;
    }
    return shards;
  }

  #schedule(cluster: ClusterInfo): void {
    const { now } = cluster;
    const running = {
      operators: this.#operators.all(),
      addBytesPerStore: this.#operators.addBytesPerStore(now),
      addBytesMax: this.#config.copyBytesPerSecond * MINUTE_SECONDS,
    };
    for (const plan of schedule(cluster, { running, isCircuitOpen: this.isCircuitOpen(now) })) {
      const shard = cluster.shards.get(plan.shardId);
      const freshId = addedTo(plan) === undefined ? NO_ID : this.#freshIdFor(plan.shardId);
      // Without an id the plan is made again in the next round, when the window was refilled.
      if (shard === undefined || freshId === undefined) continue;
      this.#operators.start(plan, { freshId, shard, now });
    }
    this.#operators.advance(cluster);
  }

  /**
   * Stores take a replica with a lower id for an older one, dead and gone. A split draws its ids
   * past the pool, for the shard and then for its replicas: a pool from before the shard is of no
   * use to it.
   */
  #freshIdFor(shardId: ShardId): ReplicaId | undefined {
    const { next, end } = this.#pool;
    if (next >= end || next < shardId) {
      this.#isShortOfIds = true;
      return undefined;
    }
    this.#pool = { next: next + 1, end };
    return next;
  }

  #watchBrake(cluster: ClusterInfo): void {
    const before = this.#brake;
    this.#brake = watchForMassFailure(cluster, before);
    const isEngaged = this.#brake.since !== undefined;
    showBrake(this.#observer.metrics, isEngaged);
    if (isEngaged === (before.since !== undefined)) return;
    if (isEngaged) {
      const holdsForMs = this.#config.brakeMs;
      this.#observer.log.error({ holdsForMs }, 'Many stores are down, replicas are not made up');
    } else {
      this.#observer.log.info({}, 'Mass failure is over');
    }
  }
}
