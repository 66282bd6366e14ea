// The volatile state of Prophet's leader for one term. The whole object is discarded when the term
// ends, so no state leaks from one term into the next.

import { isKeyspaceShard } from '../../lib/api/keyspace/keyspace-name.ts';
import { forgetOldest } from '../../lib/collections/forget-oldest.ts';
import { assert, must } from '../../lib/kernel/assert.ts';
import { type Clock, yieldToEventLoop } from '../../lib/kernel/clock.ts';
import type { ReplicaId, ShardId, StoreId, Term } from '../../lib/kernel/ids.ts';
import { NO_ID } from '../../lib/kernel/ids.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import type { ShardMeta } from '../core/shard/model/shard-meta.ts';
import { isNewerEpoch, replicaOn } from '../core/shard/model/shard-meta.ts';
import { CatalogLeader } from './catalog/catalog-leader.ts';
import type { EventLog, NewEvent } from './events/event-log.ts';
import { EventRecorder } from './events/event-recorder.ts';
import { LeaderGauges, publishCircuitBreaker } from './gauges.ts';
import { MemberManager, type MemberManagerOptions } from './members/member-manager.ts';
import { MemberOptions } from './members/member-options.ts';
import { Ledger } from './operators/ledger.ts';
import { LoadHistory } from './operators/load-history.ts';
import { loadShares } from './operators/load-ledger.ts';
import { Operators } from './operators/operators.ts';
import { addedTo } from './operators/plan.ts';
import type { CircuitBreakerState } from './policies/circuit-breaker.ts';
import { CLOSED, isCircuitOpen, watchForMassFailure } from './policies/circuit-breaker.ts';
import { isServing } from './policies/placement.ts';
import { schedule } from './policies/scheduler.ts';
import { SlowStores } from './policies/slow-stores.ts';
import { adviseSplits, BALANCED } from './policies/split-advice.ts';
import type { ProphetConfig } from './prophet-config.ts';
import { LIMITS } from './prophet-config.ts';
import type { ShardReport, ShardStep, SplitAdvice, StoreHeartbeatRequest } from './protocol.ts';
import type { SlowLeader } from './slow-leader.ts';
import { describeTooFew, storesLeft } from './state/command-checks.ts';
import { isInitial } from './state/initial-shards.ts';
import type { ProphetMachine } from './state/prophet-machine.ts';
import { Registrations } from './state/succession.ts';
import type { ClusterInfo } from './view/cluster-info.ts';
import { ClusterView } from './view/cluster-view.ts';
import { Heartbeats } from './view/heartbeats.ts';
import { RouteTable } from './view/route-table.ts';

/** The window of the rate limit for new replicas. */
const MINUTE_SECONDS = 60;
const IGNORED_MAX = 1000;
const INITIAL_KEYSPACES_MAX = 32;

export interface LeadershipOptions extends Omit<MemberManagerOptions, 'heartbeats'> {
  readonly term: Term;
  readonly config: ProphetConfig;
  readonly eventLog: EventLog;
  readonly slowLeader: SlowLeader;
}

export class Leadership {
  readonly term: Term;
  readonly events: EventRecorder;
  readonly heartbeats: Heartbeats;
  readonly registrations = new Registrations();
  readonly members: MemberManager;
  readonly catalog: CatalogLeader;
  readonly memberOptions: MemberOptions;
  /** Resolves when the view and the routes include all persisted shards. */
  readonly loaded: Promise<void>;
  #isLoaded = false;
  readonly #view: ClusterView;
  #routes = new RouteTable([]);
  readonly #machine: ProphetMachine;
  readonly #config: ProphetConfig;
  readonly #observer: Observer;
  readonly #operators: Operators;
  /** Shards whose reported epoch is not persisted yet. */
  readonly #unwritten = new Set<ShardId>();
  /** The ignored reports of shards that look merged. They are replayed if that proves wrong. */
  readonly #ignored = new Map<ShardId, readonly [StoreId, ShardReport]>();
  /** The ids reserved for new replicas: the half-open range [next, end). */
  #pool = { next: 0, end: 0 };
  #isShortOfIds = false;
  #round = 0;
  readonly #loadHistory: LoadHistory;
  #splitAdvice: ReadonlyMap<StoreId, SplitAdvice> = new Map();
  #breaker: CircuitBreakerState = CLOSED;
  readonly #slowStores = new SlowStores();
  readonly #slowLeader: SlowLeader;
  readonly #local: LeadershipOptions['local'];
  readonly #gauges: LeaderGauges;

  constructor(options: LeadershipOptions) {
    const { term, clock, machine, config, observer } = options;
    const { shards } = machine.state;
    this.term = term;
    this.heartbeats = new Heartbeats({
      startedAt: clock.now(),
      shards,
      config,
      onStatusChanged: (id) => this.#view.invalidate(id),
    });
    this.members = new MemberManager({ ...options, heartbeats: this.heartbeats });
    this.memberOptions = new MemberOptions(options);
    this.#view = new ClusterView(machine, this.heartbeats, (id) => this.#slowStores.paceOf(id));
    this.#slowLeader = options.slowLeader;
    this.#local = options.local;
    this.#gauges = new LeaderGauges({
      metrics: observer.metrics,
      heartbeats: this.heartbeats,
      reportTimeoutMs: config.storeDisconnectedMs,
    });
    this.#machine = machine;
    this.#config = config;
    this.#loadHistory = new LoadHistory(config);
    this.#observer = observer;
    const record = (event: NewEvent): void => options.eventLog.record(term, event);
    this.events = new EventRecorder({ machine, config, record });
    this.events.elected(options.local.name, term);
    this.#operators = new Operators(observer, this.events);
    this.catalog = new CatalogLeader({
      ...options,
      heartbeats: this.heartbeats,
      events: this.events,
      routes: () => this.routes(),
      cluster: (now) => this.cluster(now),
    });
    this.loaded = this.#load(clock);
  }

  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /** Yields to the event loop between slices, so that a new leader keeps sending heartbeats. */
  async #load(clock: Clock): Promise<void> {
    let count = 0;
    for (const id of this.#machine.state.shards.keys()) {
      this.notePersisted(id);
      count += 1;
      if (count % LIMITS.shardsPerSlice !== 0) continue;
      this.#view.at(clock.now());
      await yieldToEventLoop(clock);
    }
    while (this.#routes.checkSlice()) await yieldToEventLoop(clock);
    this.#view.at(clock.now());
    this.#isLoaded = true;
  }

  /** Call when a shard's record has changed. A newer report takes precedence. */
  notePersisted(shardId: ShardId): void {
    const { shards, catalog } = this.#machine.state;
    // A recovery can write the record of a dropped shard again. Housekeeping deletes it.
    const isDropped = catalog.isDropped(shardId);
    const shard = isDropped ? undefined : shards.get(shardId);
    if (isDropped) this.#routes.remove(shardId);
    if (shard === undefined || this.#isMerged(shard)) this.heartbeats.forget(shardId);
    else this.#insert(shard);
    this.#view.invalidate(shardId);
  }

  /** Updates the routes. Forgets and returns the shards whose last keys this one took over. */
  #insert(shard: ShardMeta): readonly ShardId[] {
    const overlapped = new Set(this.#routes.find(shard, 0).map(({ id }) => id));
    overlapped.delete(shard.id);
    this.#routes.insert(shard);
    const merged = [...overlapped].filter((id) => this.#isMerged(this.heartbeats.meta(id)));
    for (const id of merged) this.heartbeats.forget(id);
    return merged;
  }

  #isMerged(shard: ShardMeta | undefined): boolean {
    return shard !== undefined && this.#routes.isMerged(shard);
  }

  routes(): RouteTable {
    assert(this.#isLoaded, 'The routes are incomplete');
    return this.#routes;
  }

  cluster(now: number): ClusterInfo {
    assert(this.#isLoaded, 'The view is incomplete');
    return this.#view.at(now);
  }

  /** Processes a heartbeat. Returns false if a newer incarnation of the store has reported. */
  takeHeartbeat(request: StoreHeartbeatRequest, now: number): boolean {
    if (!this.heartbeats.takeStore(request, now)) return false;
    for (const report of request.reports) this.#takeReport(request.storeId, report);
    this.heartbeats.takeLoads(request, now);
    const store = must(this.#machine.state.stores.get(request.storeId), 'The store is registered');
    const reported = request.reports.map(({ shard }) => shard.id);
    this.#operators.advance(this.#view.afterHeartbeat(store, now), reported);
    return true;
  }

  #takeReport(storeId: StoreId, report: ShardReport): void {
    const { shard } = report;
    if (this.#machine.state.catalog.isDropped(shard.id)) return;
    const before = this.heartbeats.meta(shard.id);
    // The frozen source of a merge keeps reporting until its replicas are deleted.
    if (before === undefined && this.#isMerged(shard)) {
      this.#ignored.set(shard.id, [storeId, report]);
      forgetOldest(this.#ignored, IGNORED_MAX);
      return;
    }
    if (!this.heartbeats.takeReport(storeId, report)) {
      this.#observer.metrics.count('matrixkv_prophet_reports_dropped_total');
      return;
    }
    if (this.heartbeats.meta(shard.id) === before) return;
    if (before === undefined) this.#noteSplit(shard);
    else if (isNewerEpoch(before.epoch, shard.epoch)) this.#rebuildRoutes();
    for (const id of this.#insert(shard)) this.events.merged(id, shard.id);
    if (this.#isMerged(shard)) this.heartbeats.forget(shard.id);
    if (before === undefined || isNewerEpoch(shard.epoch, before.epoch)) {
      this.#unwritten.add(shard.id);
    }
  }

  /** Runs when a wrong epoch is corrected, because it may have hidden other shards' ranges. */
  #rebuildRoutes(): void {
    this.#routes = new RouteTable(this.heartbeats.metas());
    const ignored = [...this.#ignored.values()];
    this.#ignored.clear();
    for (const [storeId, report] of ignored) this.#takeReport(storeId, report);
  }

  /** Records a split event. Call before `#insert`, while the range still routes to the parent. */
  #noteSplit(created: ShardMeta): void {
    const [parent] = this.#routes.find(created, 1);
    if (parent !== undefined && parent.id !== created.id) this.events.split(created.id, parent.id);
  }

  /** Why too few live stores would remain without this one, or '' if enough would (lesson 11). */
  drainBlocker(storeId: StoreId, now: number): string {
    const { state } = this.#machine;
    const others = storesLeft(state, storeId).filter(
      (store) => this.heartbeats.liveness(store.id, now) !== 'down',
    );
    return describeTooFew(storeId, state.cluster.maxReplicas, others.length);
  }

  /** True while a mass failure pauses re-replication. */
  isCircuitOpen(now: number): boolean {
    return isCircuitOpen(this.#breaker, { now, circuitBreakerMs: this.#config.circuitBreakerMs });
  }

  /** Why the safety check cannot be evaluated now, or '' if it can. */
  uncertainty(now: number, stuck: ReadonlySet<ShardId>): string {
    const { cluster } = this.#machine.state;
    if (!cluster.isBootstrapped) return 'the cluster has no shards yet';
    if (!this.heartbeats.isComplete(stuck) || this.routes().hasGap()) {
      return 'Prophet has a new leader that is waiting for shard reports';
    }
    return this.isCircuitOpen(now) ? 'too many stores are down' : '';
  }

  stepsFor(storeId: StoreId): readonly ShardStep[] {
    return this.#operators.stepsFor(storeId);
  }

  splitAdviceFor(storeId: StoreId): SplitAdvice {
    return this.#splitAdvice.get(storeId) ?? BALANCED;
  }

  /**
   * The new shards that this store must create: those that have not reported yet, and those
   * whose leader reports the store's replica as down.
   */
  initialShardsFor(storeId: StoreId): readonly ShardMeta[] {
    const missed = [...this.#machine.initialShards()].filter((one) => this.#isMissed(one, storeId));
    // Send only the newest keyspaces: each takes 8 KiB, and to a new leader all look missed.
    const keyspaces = missed.filter(isKeyspaceShard).slice(-INITIAL_KEYSPACES_MAX);
    return [...missed.filter((shard) => !isKeyspaceShard(shard)), ...keyspaces];
  }

  #isMissed(shard: ShardMeta, storeId: StoreId): boolean {
    const replica = replicaOn(shard, storeId);
    if (replica === undefined || this.heartbeats.mergedIds.has(shard.id)) return false;
    const status = this.heartbeats.status(shard.id);
    if (status === undefined) return true;
    const { downSeconds = 0 } = status.health.get(replica.replicaId) ?? {};
    return downSeconds > 0 && isInitial(status.meta);
  }

  /** Runs one scheduling round: advances the operators, starts new ones and updates the gauges. */
  runRound(now: number): void {
    this.heartbeats.loads.expire(now);
    this.#slowStores.update(this.cluster(now));
    const cluster = this.cluster(now);
    this.events.compareStores(cluster);
    this.#stepDownIfSlow(cluster);
    this.#operators.advance(cluster);
    this.#updateBreaker(cluster);
    if (this.#machine.state.cluster.isBootstrapped && this.heartbeats.isPrepared(now)) {
      this.#schedule(cluster);
    }
    const members = this.members.health();
    this.#gauges.publish({ cluster, members, operators: this.#operators.size });
  }

  #stepDownIfSlow({ now, stores }: ClusterInfo): void {
    const delayMs = Math.round(this.#local.delayMs());
    const nameOf = (id: StoreId): string => this.#machine.state.stores.get(id)?.name ?? '';
    const serving = [...stores.values()].filter(isServing);
    // Until its store has lost its leaders, they may be the cause.
    const isSlow =
      delayMs >= this.#slowStores.delayMsMax &&
      serving.every(({ id, pace }) => nameOf(id) !== this.#local.name || pace === 'slow');
    if (!this.#slowLeader.stepsDown({ term: this.term, now, isSlow })) return;
    const avoided = serving.filter(({ pace }) => pace !== 'normal').map(({ id }) => nameOf(id));
    if (!this.members.transferLeader(avoided)) return;
    this.#observer.log.warn({ delayMs }, "This node is slow; transferring Prophet's leadership");
  }

  /** True if a plan is waiting for an id or the pool is low. An idle cluster reserves no ids. */
  needsIds(): boolean {
    const left = this.#pool.end - this.#pool.next;
    return this.#isShortOfIds || (this.#pool.end > 0 && left < LIMITS.idPoolLow);
  }

  /** Replaces the pool. The unused ids of the old pool are discarded, because ids are plentiful. */
  takeIds(first: number, count: number): void {
    this.#pool = { next: first, end: first + count };
    this.#isShortOfIds = false;
  }

  /** A bounded batch of the shards whose newest epoch is not persisted yet. */
  unwrittenShards(): readonly ShardMeta[] {
    const shards: ShardMeta[] = [];
    const persisted = this.#machine.state.shards;
    // At the limit the state machine ignores new shards, which would then fill every batch.
    const hasRoom = persisted.size < LIMITS.shardsMax;
    for (const id of this.#unwritten) {
      const newest = this.heartbeats.meta(id);
      const written = persisted.get(id);
      const isChanged =
        newest !== undefined && (written ? isNewerEpoch(newest.epoch, written.epoch) : hasRoom);
      if (!isChanged) this.#unwritten.delete(id);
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
      loadHistory: this.#loadHistory,
    };
    this.#round += 1;
    this.#loadHistory.add(loadShares(cluster));
    const under = { running, round: this.#round, isCircuitOpen: this.isCircuitOpen(now) };
    for (const plan of schedule(cluster, under)) {
      const shard = cluster.shards.get(plan.shardId);
      const unusedId = addedTo(plan) === undefined ? NO_ID : this.#unusedIdFor(plan.shardId);
      // Without an id, the plan is recomputed in the next round, after the pool is refilled.
      if (shard === undefined || unusedId === undefined) continue;
      this.#operators.start(plan, { unusedId, shard, now });
    }
    this.#operators.advance(cluster);
    const ledger = new Ledger(cluster, { ...running, operators: this.#operators.all() });
    this.#splitAdvice = adviseSplits(cluster, ledger.loads);
  }

  /**
   * Takes a replica id from the pool, or returns undefined if the pool needs a refill. Stores treat
   * a replica with a lower id as one that was removed. A split allocates the ids of its shard and
   * then of its replicas outside the pool, so a pool older than the shard is unusable.
   */
  #unusedIdFor(shardId: ShardId): ReplicaId | undefined {
    const { next, end } = this.#pool;
    if (next >= end || next < shardId) {
      this.#isShortOfIds = true;
      return undefined;
    }
    this.#pool = { next: next + 1, end };
    return next;
  }

  #updateBreaker(cluster: ClusterInfo): void {
    const before = this.#breaker;
    this.#breaker = watchForMassFailure(cluster, before);
    const isTripped = this.#breaker.since !== undefined;
    publishCircuitBreaker(this.#observer.metrics, this.isCircuitOpen(cluster.now));
    if (isTripped === (before.since !== undefined)) return;
    this.events.circuitBreakerChanged(isTripped);
    if (isTripped) {
      const holdsForMs = this.#config.circuitBreakerMs;
      this.#observer.log.error(
        { holdsForMs },
        'Too many stores are down; re-replication is paused',
      );
    } else {
      this.#observer.log.info({}, 'Enough stores are up again; re-replication is no longer paused');
    }
  }
}
