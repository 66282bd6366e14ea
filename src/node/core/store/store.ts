// The store: all replicas of a node and the components that drive them. It knows no feature. A
// feature adds a `ShardService`, and reaches its replicas through `context`.
//
// The path of a write: a feature proposes it on the leader and queues the replica. `TurnLoop`
// collects the work of all queued replicas, writes it in one batch, and sends the messages that
// waited for the write. `RaftMessages` delivers the peers' responses and queues the replica again.
// After each turn, `#perform` executes its effects, such as opening a new shard.

import { type Clock, every, type Timer } from '../../../lib/kernel/clock.ts';
import type { DiskLevel, SpaceAccount } from '../../../lib/kernel/cluster/disk-level.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import {
  type LogIndex,
  NO_ID,
  type ReplicaId,
  type ShardId,
  type StoreId,
} from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { Tick } from '../raft/raft.ts';
import { type ReplicaDescriptor, replicaOn, type ShardMeta } from '../shard/model/shard-meta.ts';
import type { KindOf } from '../shard/model/state-machine.ts';
import type { Replica, ReplicaTiming } from '../shard/replica.ts';
import { readTombstone } from '../shard/shard-records.ts';
import type { Effect } from '../shard/turn.ts';
import type { Engine, WriteOperation } from '../storage/engine.ts';
import { dataRange, logRange } from '../storage/keys.ts';
import { cachedEngine } from '../storage/record-cache.ts';
import type { Envelope } from '../transport/transport.ts';
import { openReplicas } from './boot.ts';
import { DelayMeter } from './delay-meter.ts';
import { describeShard } from './describe-shard.ts';
import { failStopEngine } from './fail-stop-engine.ts';
import { HashChecks, type ReplicaHashes } from './hashes/hash-checks.ts';
import { Hibernation, type IsLost } from './hibernation.ts';
import type {
  LocalRoute,
  LocalShard,
  LocalStore,
  StoreListener,
  StoreStep,
} from './local-store.ts';
import { CAMPAIGN_TICKS_MAX, PeerSilence } from './peer-silence.ts';
import { RaftMessages } from './raft-messages.ts';
import { confirmTerms, type TermPeers, type TermQuery } from './reads/confirm-terms.ts';
import { FollowerReads } from './reads/follower-reads.ts';
import {
  type ReadIndexCall,
  type ReadIndexPeers,
  type ReadIndexQuery,
  readIndexes,
} from './reads/read-indexes.ts';
import { StoreRounds } from './reads/store-rounds.ts';
import { establishFence } from './replicas/forgotten-replicas.ts';
import { GarbageCollector } from './replicas/garbage-collector.ts';
import { transferLeaders } from './replicas/handover.ts';
import { Lifecycle } from './replicas/lifecycle.ts';
import { MergeGate } from './replicas/merge-gate.ts';
import { Quarantine, type QuarantinedReplica } from './replicas/quarantine.ts';
import { ReplicaFactory } from './replicas/replica-factory.ts';
import { ReplicaHost } from './replicas/replica-host.ts';
import type { ShardService } from './shard-service.ts';
import { SnapshotReceiver } from './snapshots/snapshot-receiver.ts';
import { SnapshotSender, type SnapshotStream } from './snapshots/snapshot-sender.ts';
import { AppendAdmission } from './space/append-admission.ts';
import { DiskAdmission } from './space/disk-admission.ts';
import { checkLimits, STORE_LIMITS, type StoreLimits } from './space/limits.ts';
import { LogBudget } from './space/log-budget.ts';
import { MemoryAdmission } from './space/memory-admission.ts';
import { Scrubber } from './space/scrubber.ts';
import { SnapshotAdmission } from './space/snapshot-admission.ts';
import { SpaceReclaimer } from './space/space-reclaimer.ts';
import type { StoreContext } from './store-context.ts';
import { sampleStore } from './store-gauges.ts';
import { type StepResult, takeStep } from './take-step.ts';
import { isDue, TickMeter } from './tick-meter.ts';
import { TurnLoop } from './turn-loop.ts';

export interface StoreOptions {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly timing: ReplicaTiming & { readonly tickMs: number };
  readonly kindOf: KindOf;
  /** Without the role `prophet`, a stored replica of Prophet's group stays closed. */
  readonly runsProphet: boolean;
  /** Overrides the default limits. The simulator compacts logs early to force snapshots. */
  readonly limits?: Partial<StoreLimits>;
  /** If omitted, disk space is treated as unlimited. */
  readonly space?: SpaceAccount;
  /** The memory that all state machines may take. If omitted, it is unlimited. */
  readonly memoryAllowanceBytes?: number | undefined;
  /** How often deleted values are removed from the files. If omitted, only space triggers that. */
  readonly scrubIntervalMs?: number | undefined;
  /** Reports the bytes that a bulk load has compacted from a log, which V8 can now collect. */
  readonly onBulkBytes?: ((bytes: number) => void) | undefined;
  readonly listener: StoreListener;
  /** Passes an envelope to the transport, which resolves the store's address. */
  readonly send: (envelope: Envelope) => void;
  readonly streamSnapshot: SnapshotStream;
  /** If omitted, each shard confirms its reads with its own Raft rounds. */
  readonly termPeers?: TermPeers;
  /** If omitted, only leaders serve reads. */
  readonly readIndexPeers?: ReadIndexPeers;
}

const SAMPLE_MS = 5000;
const SWEEP_MS = 5000;
const RECLAIM_MS = 1000;
const UNLIMITED: SpaceAccount = {
  check: () => 'free',
  charge: () => {},
  freeBelow: () => Infinity,
  roomFor: () => Infinity,
};
/** The interval between early election attempts of newly started replicas. */
const EARLY_ELECTION_TICKS = 6;
/** The grace after turns of about 80 ms. From here on, Raft messages wait for no further turn. */
const LONG_TURN_GRACE_TICKS = 3;
/** Heartbeats are aligned up to this many awake replicas. More would make their turn too long. */
const ALIGNED_REPLICAS_MAX = 256;

export class Store implements LocalStore {
  readonly context: StoreContext;
  readonly limits: StoreLimits;
  readonly admission: DiskAdmission;
  readonly memory: MemoryAdmission;
  readonly delay: DelayMeter;
  readonly #options: StoreOptions;
  readonly #services: ShardService[] = [];
  readonly #host = new ReplicaHost();
  readonly #tickMeter: TickMeter;
  readonly #loop: TurnLoop;
  readonly #factory: ReplicaFactory;
  readonly #quarantine: Quarantine;
  readonly #garbage: GarbageCollector;
  readonly #lifecycle: Lifecycle;
  readonly #mergeGate: MergeGate;
  readonly #messages: RaftMessages;
  readonly #rounds: StoreRounds;
  readonly #followerReads: FollowerReads;
  readonly #silence: PeerSilence;
  readonly #hibernation: Hibernation;
  readonly #appends: AppendAdmission;
  readonly #sender: SnapshotSender;
  readonly #incoming: SnapshotAdmission;
  readonly #receiver: SnapshotReceiver;
  readonly #hashes: HashChecks;
  readonly #reclaimer: SpaceReclaimer;
  readonly #logs: LogBudget;
  readonly #timers: Timer[] = [];
  #storeId: StoreId = NO_ID;
  #ticks = 0;
  #hasLongTurns = false;
  #isStopped = false;

  constructor(options: StoreOptions) {
    const { timing, space = UNLIMITED } = options;
    const limits = { ...STORE_LIMITS, ...options.limits };
    checkLimits(limits);
    this.#options = options;
    this.limits = limits;
    const stored = failStopEngine(options.engine, (error) => this.context.failed(error));
    const engine = cachedEngine(stored);
    const context = this.#connect(engine);
    this.context = context;
    this.delay = new DelayMeter(options);
    this.#tickMeter = new TickMeter(timing.tickMs);
    const loop = new TurnLoop({
      ...context,
      delay: this.delay,
      tickMeter: this.#tickMeter,
      stored,
      limits,
      reserve: (meta) => this.#lifecycle.reserve(meta),
      perform: (effect) => this.#perform(effect),
      written: (operations) => {
        for (const service of this.#services) service.onWritten?.(operations);
      },
      tookTurn: (replica) => this.#logs.count(replica),
    });
    this.#loop = loop;

    // Replica lifecycle.
    const isPaused = (shardId: ShardId): boolean =>
      this.#services.some((service) => service.isPaused?.(shardId));
    const factory = new ReplicaFactory({ ...options, engine, limits, isPaused });
    const quarantine = new Quarantine(context);
    const garbage = new GarbageCollector({ ...context, quarantine });
    this.#reclaimer = new SpaceReclaimer({ ...context, space });
    const parts = { factory, quarantine, garbage, reclaimer: this.#reclaimer };
    // Bypass the cache, which would hide corruption on disk.
    const lifecycle = new Lifecycle({ ...context, ...parts, engine: stored });
    this.#factory = factory;
    this.#quarantine = quarantine;
    this.#garbage = garbage;
    this.#lifecycle = lifecycle;
    this.#mergeGate = new MergeGate({ ...context, lifecycle });

    // Sources of work: peers, ticks and requests.
    const health = (leader: Replica): LocalShard['health'] => this.#describe(leader).health;
    const downMs = (leader: Replica, id: ReplicaId): number =>
      health(leader).find((one) => one.replicaId === id)?.downMs ?? 0;
    const memory = new MemoryAdmission({
      ...context,
      allowanceBytes: options.memoryAllowanceBytes ?? Number.POSITIVE_INFINITY,
      downMs,
    });
    this.memory = memory;
    const transmit = (envelope: Envelope): void =>
      options.send(
        this.#withLimits(this.#hasLongTurns ? { ...envelope, isUrgent: true } : envelope),
      );
    const messages = new RaftMessages({ ...context, factory, quarantine, transmit });
    this.#messages = messages;
    this.#rounds = new StoreRounds({ ...context, limits, peers: options.termPeers });
    this.#followerReads = new FollowerReads({ ...context, peers: options.readIndexPeers });
    const silence = new PeerSilence({
      silenceTicks: timing.silenceTicks ?? timing.electionTicks,
      onSilent: (storeId) => this.#peerSilent(storeId),
    });
    this.#silence = silence;
    this.#hibernation = new Hibernation({ ...context, messages, loop, silence, timing });
    const admission = new DiskAdmission({ ...context, space, health, downMs });
    this.#appends = new AppendAdmission({ ...context, space });
    this.admission = admission;

    // Snapshots, consistency checks and space management.
    this.#sender = new SnapshotSender({ ...context, lifecycle, stream: options.streamSnapshot });
    this.#incoming = new SnapshotAdmission({ ...context, admission, space });
    this.#receiver = new SnapshotReceiver({
      ...context,
      lifecycle,
      admission: this.#incoming,
      memory,
    });
    this.#hashes = new HashChecks(context);
    this.#logs = new LogBudget({ ...context, limits, loop });
  }

  get storeId(): StoreId {
    return this.#storeId;
  }

  get hashes(): ReplicaHashes {
    return this.#hashes;
  }

  get snapshots(): { readonly sending: number; readonly receiving: number } {
    return { sending: this.#sender.sending, receiving: this.#receiver.receiving };
  }

  /** Call before `start`. */
  addService(service: ShardService): void {
    this.#services.push(service);
  }

  /** Opens every replica on disk and starts the timers. Rejects if the disk cannot be read. */
  async start(): Promise<void> {
    const { clock, timing, runsProphet } = this.#options;
    const context = this.context;
    await this.#quarantine.load();
    await this.#garbage.resume();
    const parts = { quarantine: this.#quarantine, factory: this.#factory };
    await openReplicas({ ...context, ...parts, runsProphet });
    this.#hibernation.startLater(this.#host.all());
    const fencing = establishFence(context);
    if (fencing !== undefined) this.#timers.push(fencing);
    const meter = this.#tickMeter;
    this.#timers.push(every(clock, timing.tickMs, () => this.#tick(meter.measure(clock.now()))));
    this.#timers.push(this.#logs.start());
    const { engine, space = UNLIMITED, scrubIntervalMs: intervalMs } = this.#options;
    if (intervalMs !== undefined) {
      const workers = { engine, space, loop: this.#loop };
      this.#timers.push(new Scrubber({ ...context, ...workers, intervalMs }).start());
    }
    for (const service of this.#services) this.#timers.push(...(service.start?.() ?? []));
    this.#timers.push(every(clock, SAMPLE_MS, () => sampleStore(context, this.snapshots)));
    this.#timers.push(
      every(clock, SWEEP_MS, () => this.#reclaimer.sweep(() => this.#boundaries())),
      every(clock, RECLAIM_MS, () => {
        this.#reviewSpace();
        this.#reclaimer.reclaimDead();
      }),
    );
  }

  identify(storeId: StoreId): void {
    this.#storeId = storeId;
  }

  /**
   * Rejects all waiters and finishes the turn in flight. The caller closes the engine afterwards.
   */
  async stop(): Promise<void> {
    for (const service of this.#services) await service.beforeStop?.();
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#rounds.stop();
    this.#followerReads.stop();
    this.#garbage.stop();
    this.#reclaimer.stop();
    this.#sender.stop();
    this.#receiver.stop();
    const error = new MatrixError('UNAVAILABLE', 'The node is stopping', { retry: 'elsewhere' });
    for (const service of this.#services) service.stop?.(error);
    for (const replica of this.#host.all()) replica.close(error);
    await Promise.all([this.#hashes.stop(), this.#loop.stop()]);
  }

  // ---- status -----------------------------------------------------------------------------------

  shards(): readonly LocalShard[] {
    return this.#host.ordered().map((replica) => this.#describe(replica));
  }

  shard(shardId: ShardId): LocalShard | undefined {
    const replica = this.#host.userShard(shardId);
    return replica === undefined ? undefined : this.#describe(replica);
  }

  routeAt(key: Uint8Array): LocalRoute | undefined {
    return this.#host.routeAt(key);
  }

  servesFollowerReads(shardId: ShardId): boolean {
    const replica = this.#host.get(shardId);
    return replica !== undefined && this.#followerReads.mayServe(replica);
  }

  quarantined(): readonly QuarantinedReplica[] {
    return this.#quarantine.all();
  }

  isQuarantined(shardId: ShardId): boolean {
    return this.#quarantine.get(shardId) !== undefined;
  }

  /** Direct access to a replica, for `ProphetGroup`. */
  replica(shardId: ShardId): Replica | undefined {
    return this.#host.get(shardId);
  }

  /** Schedules a replica that may have work for the next turn, and wakes it if necessary. */
  enqueue(replica: Replica): void {
    this.#loop.enqueue(replica);
    this.#hibernation.notice(replica);
  }

  takeStep(step: StoreStep): StepResult {
    return takeStep(step, this.context);
  }

  // ---- replica lifecycle -----------------------------------------------------------------------

  async createInitial(meta: ShardMeta): Promise<void> {
    const local = replicaOn(meta, this.#storeId);
    if (local !== undefined) await this.createReplica(meta, local);
  }

  createReplica(meta: ShardMeta, local: ReplicaDescriptor): Promise<void> {
    return this.#lifecycle.create(meta, local);
  }

  /** Creates and deletes replicas on Prophet's decision instead of their own group's. */
  get lifecycle(): Pick<Lifecycle, 'joinProphet' | 'leaveProphet' | 'dropShard'> {
    return this.#lifecycle;
  }

  membersOf(shardId: ShardId): ShardMeta | undefined {
    return this.shard(shardId)?.meta ?? readTombstone(this.context.engine, shardId);
  }

  acceptProof(proof: ShardMeta): void {
    this.#lifecycle.acceptProof(proof);
  }

  acceptSuccessor(successor: ShardMeta, lost?: ShardMeta): void {
    this.#lifecycle.acceptSuccessor(successor, lost);
  }

  /** Starts a transfer from every local leader to its best follower. Returns those leaders. */
  transferLeaders(): readonly Replica[] {
    return transferLeaders(this.context);
  }

  // ---- disk space ------------------------------------------------------------------------------

  diskIsAt(level: DiskLevel): void {
    this.admission.ownDisk(level);
    this.#reviewSpace();
  }

  /** A tenant above its share can write again only once the space of its deletes is reclaimed. */
  #reviewSpace(): void {
    const { shares, isDiskFull } = this.admission;
    shares.refresh();
    this.#reclaimer.spaceIsShort(isDiskFull || shares.isRationed);
  }

  /** Sets the stores whose disks accept no new data, as reported by Prophet. */
  learnFullStores(storeIds: readonly StoreId[]): void {
    this.admission.fullStores(storeIds);
  }

  /** Admitted bytes that are not flushed to the engine yet. */
  pendingBytes(): number {
    return [...this.#host.awake()].reduce((sum, replica) => sum + replica.pendingBytes, 0);
  }

  /** The first engine key of each shard's data, in ascending order. */
  #boundaries(): Uint8Array[] {
    return this.#host.ordered().map(({ meta }) => dataRange(meta).start);
  }

  /** Suspends the store loop, and with it all writes, until `resume`. Compactions continue. */
  suspend(): void {
    this.admission.outOfSpace(true);
    this.#loop.suspend();
    for (const service of this.#services) service.onOutOfSpace?.();
  }

  resume(): void {
    this.admission.outOfSpace(false);
    this.#loop.resume();
  }

  /** Writes through the store loop, outside any replica. Resolves once durable. */
  writeDurably(operations: readonly WriteOperation[]): Promise<void> {
    return this.#loop.submit(operations);
  }

  // ---- messages --------------------------------------------------------------------------------

  receive(envelope: Envelope): void {
    if (this.#isStopped) return;
    this.#silence.recordContact(envelope.from.storeId);
    // The lease of a hibernating follower does not run out, and would make it ignore the request.
    if (envelope.message.type === 'pre-vote') this.#hibernation.checkLeader(envelope.shardId);
    if (isFollowerResponse(envelope)) {
      this.memory.limits.note(envelope);
      this.admission.limits.note(envelope);
    }
    if (this.#appends.admits(envelope)) this.#messages.receive(envelope);
  }

  #withLimits(envelope: Envelope): Envelope {
    const replica = isFollowerResponse(envelope) && this.#host.userShard(envelope.shardId);
    if (!replica) return envelope;
    return this.admission.limits.addTo(this.memory.limits.addTo(envelope, replica), replica);
  }

  confirmTerms(query: TermQuery): readonly boolean[] {
    return confirmTerms(this.#host, query);
  }

  readIndexes(query: ReadIndexQuery, call: ReadIndexCall): Promise<readonly LogIndex[]> {
    return readIndexes(this.context, query, call);
  }

  receiveSnapshot(header: Uint8Array, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#receiver.receive(header, chunks);
  }

  /**
   * Reports that the process hosting these replicas is down or unreachable, so that failover need
   * not wait for a full election timeout (ADR 0009).
   */
  peerLost(isLost: IsLost): void {
    for (const replica of this.#host.awake()) {
      for (const peer of replica.meta.replicas) {
        if (peer.replicaId === replica.replicaId || !isLost(replica.shardId, peer)) continue;
        if (replica.leader === peer.replicaId) replica.leaderLost();
        else if (replica.isLeader) replica.peerUnreachable(peer.replicaId);
        else continue;
        this.enqueue(replica);
      }
    }
    this.#hibernation.peerLost(isLost);
  }

  /** The followers of a silent store campaign now, however long their own timeouts are. */
  #peerSilent(storeId: StoreId): void {
    for (const replica of this.#host.awake()) {
      if (replica.leader !== replicaOn(replica.meta, storeId)?.replicaId) continue;
      replica.leaderLost(CAMPAIGN_TICKS_MAX);
    }
  }

  // ---- ticks, effects and wiring ---------------------------------------------------------------

  #tick(tick: Tick): void {
    this.#ticks += tick.ticks;
    this.#hasLongTurns = tick.graceTicks >= LONG_TURN_GRACE_TICKS;
    this.#silence.tick(tick);
    this.delay.tick();
    this.#rounds.tick();
    this.#followerReads.tick();
    const isElectionTick = isDue(EARLY_ELECTION_TICKS, this.#ticks, tick);
    // Heartbeats that leave together share a turn, and a frame for each peer.
    const alignsHeartbeats =
      isDue(this.#options.timing.heartbeatTicks, this.#ticks, tick) &&
      this.#host.awakeCount <= ALIGNED_REPLICAS_MAX;
    for (const replica of this.#host.awake()) {
      if (isElectionTick) replica.electEarly();
      if (alignsHeartbeats) replica.alignHeartbeat();
      replica.tick(tick);
      for (const service of this.#services)
        if (replica.is(service.kind) && !replica.isInstalling) service.onTick?.(replica);
      if (replica.hasWork()) this.#loop.enqueue(replica);
      if (replica.isHibernating && !this.#services.some((one) => one.isBusy?.(replica.shardId))) {
        this.#hibernation.add(replica);
      }
    }
    this.#hibernation.tick(tick);
    this.#mergeGate.tick();
  }

  /** Executes an effect that a replica requested, once the turn is durable. */
  #perform(effect: Effect): void {
    const host = this.#host;
    switch (effect.type) {
      case 'changed':
        this.context.shardChanged(effect.shardId);
        for (const service of this.#services) service.onChanged?.(effect.shardId);
        return;
      case 'leader': {
        const replica = host.userShard(effect.shardId);
        if (replica === undefined) return;
        const { meta, term, isLeader, leader: leaderReplicaId } = replica;
        this.#options.listener.onLeader?.({ meta, term, isLeader, leaderReplicaId });
        for (const service of this.#services) service.onLeader?.(effect.shardId);
        return;
      }
      case 'event':
        for (const service of this.#services) {
          if (service.kind === effect.kind) service.onEvent?.(effect.shardId, effect.event);
        }
        return;
      case 'split':
        host.rangesChanged();
        for (const meta of effect.created) this.#lifecycle.openSplit(meta, effect.wasLeader);
        return;
      case 'merge-pending':
        this.#mergeGate.add(effect.shardId);
        return;
      case 'merged':
        host.rangesChanged();
        host.release(effect.shardId, 'merge');
        return;
      case 'removed':
        this.#lifecycle.removed(effect.meta);
        return;
      case 'snapshot-wanted': {
        const replica = host.get(effect.shardId);
        if (replica !== undefined) this.#sender.send(replica, effect.to);
        return;
      }
      case 'install':
        this.#lifecycle.install(effect.shardId);
        return;
      case 'compute-hash':
      case 'verify-hash':
        this.#hashes.perform(effect);
        return;
      case 'log-cut': {
        const log = logRange(effect.shardId, 0, Number.MAX_SAFE_INTEGER);
        this.#reclaimer.deleted(log, effect.bytes);
        if (host.get(effect.shardId)?.machine.isBulkLoading)
          this.#options.onBulkBytes?.(effect.bytes);
        return;
      }
      case 'data-deleted': {
        const replica = host.get(effect.shardId);
        if (replica === undefined) return;
        const { meta, sizeBytes } = replica;
        const range = this.context.kindOf(meta).valueRange?.(meta);
        if (range === undefined) this.#reclaimer.deleted(dataRange(meta), effect.bytes, sizeBytes);
        else this.#reclaimer.deletedFromUnsplit(range, effect.bytes, sizeBytes);
      }
    }
  }

  #connect(engine: Engine): StoreContext {
    const { clock, observer, listener, kindOf } = this.#options;
    return {
      engine,
      clock,
      observer,
      host: this.#host,
      kindOf,
      flushed: { get: (key) => this.#loop.get(key) },
      storeId: () => this.#storeId,
      allocateIds: (count, splitReason) => listener.allocateIds(count, splitReason),

      enqueue: (replica) => this.enqueue(replica),
      read: (replica, reader) =>
        (replica.isLeader ? this.#rounds : this.#followerReads).read(replica, reader),
      submit: (operations) => this.#loop.submit(operations),
      nextTurn: () => this.#loop.nextTurn(),
      send: (shardId, message) => this.#messages.send(shardId, message),

      shardChanged: (shardId) => listener.onShardChanged(shardId),
      shardCreated: (shardId) => {
        this.#messages.replayVotes(shardId);
        listener.onShardChanged(shardId);
      },
      maybeStale: (shardId) => listener.onMaybeStale(shardId),
      replicaDropped: (shardId) => {
        const parts = [this.#logs, this.#hibernation, this.#hashes, this.#appends, this.#incoming];
        for (const part of [...parts, this.memory.limits, this.admission.limits])
          part.forget(shardId);
        for (const service of this.#services) service.onDropped?.(shardId);
      },
      replicaCorrupted: (replica, found) => this.#lifecycle.quarantine(replica, found),
      recordCorrupted: (shardId, error) => this.#lifecycle.recordCorrupted(shardId, error),
      deleted: (range, bytes) => this.#reclaimer.deleted(range, bytes, 0),
      failed: (error) => {
        if (!this.#isStopped) listener.onFatal(error);
      },
    };
  }

  #describe(replica: Replica): LocalShard {
    const hibernating = this.#hibernation.describe(replica.shardId);
    if (hibernating !== undefined) return hibernating;
    const now = this.#options.clock.now();
    return describeShard(replica, { now, lastContactAt: (id) => this.#messages.lastContactAt(id) });
  }
}

function isFollowerResponse({ message: { type } }: Envelope): boolean {
  return type === 'append-response' || type === 'heartbeat-response';
}
