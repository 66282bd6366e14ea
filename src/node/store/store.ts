// The store: all replicas of a node and the components that drive them. Implements `LocalStore`.
//
// The path of a write: `Requests` proposes it on the leader and queues the replica. `TurnLoop`
// collects the work of all queued replicas, writes it in one batch, and sends the messages that
// waited for the write. `RaftMessages` delivers the peers' responses and queues the replica again.
// After each turn, `#perform` executes its effects, such as opening a new shard.
//
// The constructor builds the components in dependency order. They communicate through one
// `StoreContext`, which `#connect` creates.

import { type Clock, every, type Timer } from '../../kernel/clock.ts';
import { FIRST_CLUSTER_VERSION } from '../../kernel/cluster-version.ts';
import { type DiskLevel, rejectsWrites, type SpaceAccount } from '../../kernel/disk-level.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type ShardId, type StoreId } from '../../kernel/ids.ts';
import type { Observer } from '../../kernel/observer.ts';
import type { Random } from '../../kernel/random.ts';
import { type ReplicaDescriptor, replicaOn, type ShardMeta } from '../shard/model/shard-meta.ts';
import type { StateMachine } from '../shard/model/state-machine.ts';
import type { Replica, ReplicaTiming } from '../shard/replica.ts';
import { readTombstone } from '../shard/shard-records.ts';
import type { Effect } from '../shard/turn.ts';
import type { Engine, WriteOperation } from '../storage/engine.ts';
import { dataRange, logRange } from '../storage/keys.ts';
import { cachedEngine } from '../storage/record-cache.ts';
import type { Envelope } from '../transport/transport.ts';
import { StoreParticipant } from '../backup/snapshot/store-participant.ts';
import { WritePause } from '../backup/snapshot/write-pause.ts';
import { openReplicas } from './boot.ts';
import { describeShard } from './describe-shard.ts';
import { failStopEngine } from './fail-stop-engine.ts';
import { HashChecks, type ReplicaHashes } from './hashes/hash-checks.ts';
import { Hibernation, type IsLost } from './hibernation.ts';
import { LeaderServices } from '../kv/kv-leader.ts';
import type {
  LeaseSweeper,
  LocalRoute,
  LocalShard,
  LocalStore,
  StoreListener,
  StoreStep,
  TransactionResolver,
} from './local-store.ts';
import { MergeGate } from './replicas/merge-gate.ts';
import { RaftMessages } from './raft-messages.ts';
import { establishFence } from './replicas/forgotten-replicas.ts';
import { GarbageCollector } from './replicas/garbage-collector.ts';
import { bestFollower, Lifecycle } from './replicas/lifecycle.ts';
import { Quarantine, type QuarantinedReplica } from './replicas/quarantine.ts';
import { ReplicaFactory } from './replicas/replica-factory.ts';
import { ReplicaHost } from './replicas/replica-host.ts';
import { WriteAdmission } from './space/disk-admission.ts';
import { SnapshotReceiver } from './snapshots/snapshot-receiver.ts';
import { SnapshotSender, type SnapshotStream } from './snapshots/snapshot-sender.ts';
import { AppendAdmission } from './space/append-admission.ts';
import { checkLimits, STORE_LIMITS, type StoreLimits } from './space/limits.ts';
import { LogBudget } from './space/log-budget.ts';
import { SnapshotAdmission } from './space/snapshot-admission.ts';
import { SpaceReclaimer } from './space/space-reclaimer.ts';
import { Splitter } from '../kv/resizing/splitter.ts';
import type { StoreContext } from './store-context.ts';
import { sampleStore } from './store-gauges.ts';
import { type StepResult, takeStep } from './take-step.ts';
import { TurnLoop } from './turn-loop.ts';

export interface StoreOptions {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly random: Random;
  /** For ids that must never repeat. Defaults to `random`. */
  readonly idRandom?: Random;
  readonly observer: Observer;
  readonly timing: ReplicaTiming & { readonly tickMs: number };
  /** The size of keys and values at which a shard is split. */
  readonly shardCapacityBytes: number;
  /** Overrides the default limits. The simulator compacts logs early to force snapshots. */
  readonly limits?: Partial<StoreLimits>;
  /** If omitted, disk space is treated as unlimited. */
  readonly space?: SpaceAccount;
  /** Rejects clients of shards that were never written. */
  readonly awaitsRestore?: boolean | undefined;
  /** Reports the data of a restore that has left a log, and is now garbage. */
  readonly onRestoredBytes?: ((bytes: number) => void) | undefined;
  /** The highest version that this node has learned. Defaults to the first. */
  readonly clusterVersion?: () => number;
  readonly prophetMachine?: StateMachine;
  readonly listener: StoreListener;
  /** Functions, because routing is built after the store. */
  readonly resolver?: () => TransactionResolver;
  readonly sweeper?: () => LeaseSweeper;
  /** Passes an envelope to the transport, which resolves the store's address. */
  readonly send: (envelope: Envelope) => void;
  readonly streamSnapshot: SnapshotStream;
}

const SAMPLE_MS = 5000;
const SWEEP_MS = 5000;
const RECLAIM_MS = 1000;
const UNLIMITED: SpaceAccount = { check: () => 'free', charge: () => {} };
/** The interval between early election attempts of newly started replicas. */
const EARLY_ELECTION_TICKS = 6;

export class Store implements LocalStore {
  /** This store's part in cluster snapshots. */
  readonly backups: StoreParticipant;
  readonly #options: StoreOptions;
  readonly #context: StoreContext;
  readonly #host = new ReplicaHost();
  readonly #loop: TurnLoop;
  readonly #factory: ReplicaFactory;
  readonly #quarantine: Quarantine;
  readonly #garbage: GarbageCollector;
  readonly #lifecycle: Lifecycle;
  readonly #mergeGate: MergeGate;
  readonly #messages: RaftMessages;
  readonly #hibernation: Hibernation;
  readonly #splitter: Splitter;
  readonly #admission: WriteAdmission;
  readonly #appends: AppendAdmission;
  readonly #leaders: LeaderServices;
  readonly #sender: SnapshotSender;
  readonly #incoming: SnapshotAdmission;
  readonly #receiver: SnapshotReceiver;
  readonly #hashes: HashChecks;
  readonly #reclaimer: SpaceReclaimer;
  readonly #logs: LogBudget;
  readonly #timers: Timer[] = [];
  #storeId: StoreId = NO_ID;
  #ticks = 0;
  #isStopped = false;

  constructor(options: StoreOptions) {
    const { timing, shardCapacityBytes: capacityBytes, space = UNLIMITED } = options;
    const limits = { ...STORE_LIMITS, ...options.limits };
    checkLimits(limits);
    this.#options = options;
    const stored = failStopEngine(options.engine, (error) => this.#context.failed(error));
    const engine = cachedEngine(stored);
    const context = this.#connect(engine);
    this.#context = context;
    const loop = new TurnLoop({
      ...context,
      stored,
      limits,
      reserve: (meta) => this.#lifecycle.reserve(meta),
      perform: (effect) => this.#perform(effect),
      written: (operations) => this.#requests.written(operations),
      tookTurn: (replica) => this.#logs.count(replica),
    });
    this.#loop = loop;

    // Replica lifecycle.
    const pause = new WritePause(context);
    const factory = new ReplicaFactory({ ...options, engine, limits, pause });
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
    const messages = new RaftMessages({ ...context, factory, quarantine, transmit: options.send });
    this.#messages = messages;
    this.#hibernation = new Hibernation({ ...context, messages, loop, timing });
    const splitter = new Splitter({ ...context, capacityBytes });
    const health = (leader: Replica): LocalShard['health'] => this.#describe(leader).health;
    const admission = new WriteAdmission({ ...context, splitter, space, health });
    this.#appends = new AppendAdmission({ ...context, space });
    this.#splitter = splitter;
    this.#admission = admission;
    const awaitsRestore = options.awaitsRestore === true;
    this.#leaders = new LeaderServices({
      ...context,
      awaitsRestore,
      limits,
      admission,
      splitter,
      loop,
      resolver: options.resolver,
      sweeper: options.sweeper,
      clusterVersion: options.clusterVersion ?? (() => FIRST_CLUSTER_VERSION),
      isBackingUp: () => this.backups.isActive,
    });

    // Snapshots, consistency checks and space management.
    this.#sender = new SnapshotSender({ ...context, lifecycle, stream: options.streamSnapshot });
    this.#incoming = new SnapshotAdmission({ ...context, admission, space });
    this.#receiver = new SnapshotReceiver({ ...context, lifecycle, admission: this.#incoming });
    this.#hashes = new HashChecks(context);
    const random = options.idRandom ?? options.random;
    const { merges } = this.#leaders;
    this.backups = new StoreParticipant({ ...context, pause, awaitsRestore, random, merges });
    this.#logs = new LogBudget({ ...context, limits, loop });
  }

  get storeId(): StoreId {
    return this.#storeId;
  }

  get merges(): LeaderServices['merges'] {
    return this.#leaders.merges;
  }

  get hashes(): ReplicaHashes {
    return this.#hashes;
  }

  get snapshots(): { readonly sending: number; readonly receiving: number } {
    return { sending: this.#sender.sending, receiving: this.#receiver.receiving };
  }

  /** Opens every replica on disk and starts the timers. Rejects if the disk cannot be read. */
  async start(): Promise<void> {
    const { clock, timing } = this.#options;
    const context = this.#context;
    await this.#quarantine.load();
    await this.#garbage.resume();
    const runsProphet = this.#options.prophetMachine !== undefined;
    const parts = { quarantine: this.#quarantine, factory: this.#factory };
    await openReplicas({ ...context, ...parts, runsProphet });
    this.#hibernation.startLater(this.#host.all());
    const fencing = establishFence(context);
    if (fencing !== undefined) this.#timers.push(fencing);
    this.#timers.push(every(clock, timing.tickMs, () => this.#tick()));
    this.#timers.push(this.#logs.start(), ...this.#leaders.start());
    this.#timers.push(every(clock, SAMPLE_MS, () => sampleStore(context, this.snapshots)));
    this.#timers.push(
      every(clock, SWEEP_MS, () => this.#reclaimer.sweep(() => this.#boundaries())),
      every(clock, RECLAIM_MS, () => this.#reclaimer.reclaimDead()),
    );
  }

  /** Sets the store id that Prophet assigned. */
  identify(storeId: StoreId): void {
    this.#storeId = storeId;
  }

  /**
   * Rejects all waiters and finishes the turn in flight. The caller closes the engine afterwards.
   */
  async stop(): Promise<void> {
    await this.#leaders.saveClocks();
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#garbage.stop();
    this.#reclaimer.stop();
    this.#sender.stop();
    this.#receiver.stop();
    this.backups.stop();
    const error = new MatrixError('UNAVAILABLE', 'The node is stopping', { retry: 'elsewhere' });
    this.#leaders.stop(error);
    for (const replica of this.#host.all()) replica.close(error);
    await Promise.all([this.#hashes.stop(), this.#loop.stop()]);
  }

  // ---- requests --------------------------------------------------------------------------------

  readonly get: LocalStore['get'] = (...args) => this.#requests.get(...args);
  readonly scan: LocalStore['scan'] = (...args) => this.#requests.scan(...args);
  readonly count: LocalStore['count'] = (...args) => this.#requests.count(...args);
  readonly deleteRange: LocalStore['deleteRange'] = (...args) =>
    this.#leaders.rangeDeletes.run(...args);
  readonly split: LocalStore['split'] = (...args) => this.#requests.split(...args);
  readonly restore: LocalStore['restore'] = (...args) => this.#requests.restore(...args);
  readonly write: LocalStore['write'] = (...args) => this.#requests.writes.write(...args);
  readonly writeBatch: LocalStore['writeBatch'] = (...args) =>
    this.#requests.writes.writeBatch(...args);
  readonly transact: LocalStore['transact'] = (...args) => this.#requests.writes.transact(...args);
  readonly history: LocalStore['history'] = (...args) => this.#leaders.histories.read(...args);
  readonly list: LocalStore['list'] = (...args) => this.#leaders.histories.list(...args);

  get #requests(): LeaderServices['requests'] {
    return this.#leaders.requests;
  }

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

  quarantined(): readonly QuarantinedReplica[] {
    return this.#quarantine.all();
  }

  /** True if the shard's local replica is corrupt and out of service. */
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
    return takeStep(step, { ...this.#context, splitter: this.#splitter });
  }

  // ---- replica lifecycle -----------------------------------------------------------------------

  async createInitial(meta: ShardMeta): Promise<void> {
    const local = replicaOn(meta, this.#storeId);
    if (local !== undefined) await this.createReplica(meta, local);
  }

  createReplica(meta: ShardMeta, local: ReplicaDescriptor): Promise<void> {
    return this.#lifecycle.create(meta, local);
  }

  /** For Prophet's group, whose local replica follows the membership. */
  get lifecycle(): Pick<Lifecycle, 'joinProphet' | 'leaveProphet'> {
    return this.#lifecycle;
  }

  membersOf(shardId: ShardId): ShardMeta | undefined {
    return this.shard(shardId)?.meta ?? readTombstone(this.#context.engine, shardId);
  }

  acceptProof(proof: ShardMeta): void {
    this.#lifecycle.acceptProof(proof);
  }

  acceptSuccessor(successor: ShardMeta): void {
    this.#lifecycle.acceptSuccessor(successor);
  }

  /** Starts a transfer from every local leader to its best follower. Returns those leaders. */
  transferLeaders(): readonly Replica[] {
    const transferring = [...this.#host.all()].filter((replica) => {
      const to = replica.isLeader ? bestFollower(replica) : undefined;
      return to !== undefined && replica.transferLeader(to);
    });
    for (const replica of transferring) this.enqueue(replica);
    return transferring;
  }

  // ---- disk space ------------------------------------------------------------------------------

  /** Sets the usage level of the local disk. */
  diskIsAt(level: DiskLevel): void {
    this.#admission.ownDisk(level);
    this.#reclaimer.spaceIsShort(rejectsWrites(level));
  }

  /** Sets the stores whose disks accept no new data, as reported by Prophet. */
  learnFullStores(storeIds: readonly StoreId[]): void {
    this.#admission.fullStores(storeIds);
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
  hold(): void {
    this.#admission.outOfSpace(true);
    this.#loop.hold();
    this.backups.releaseAll();
  }

  resume(): void {
    this.#admission.outOfSpace(false);
    this.#loop.resume();
  }

  /** Writes through the store loop, outside any replica. Resolves once durable. */
  writeDurably(operations: readonly WriteOperation[]): Promise<void> {
    return this.#loop.submit(operations);
  }

  // ---- messages --------------------------------------------------------------------------------

  receive(envelope: Envelope): void {
    if (this.#isStopped) return;
    this.#hibernation.recordContact(envelope.from.storeId);
    if (this.#appends.admits(envelope)) this.#messages.receive(envelope);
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

  // ---- ticks, effects and wiring ---------------------------------------------------------------

  #tick(): void {
    this.#ticks += 1;
    const isElectionTick = this.#ticks % EARLY_ELECTION_TICKS === 0;
    for (const replica of this.#host.awake()) {
      if (isElectionTick) replica.electEarly();
      replica.tick();
      if (replica.shardId !== PROPHET_SHARD) this.#splitter.consider(replica);
      if (replica.hasWork()) this.#loop.enqueue(replica);
      if (replica.isHibernating && !this.#splitter.isBusy(replica.shardId)) {
        this.#hibernation.add(replica);
      }
    }
    this.#hibernation.tick();
    this.#mergeGate.tick();
  }

  /** Executes an effect that a replica requested, once the turn is durable. */
  #perform(effect: Effect): void {
    const host = this.#host;
    switch (effect.type) {
      case 'changed':
        this.#context.shardChanged(effect.shardId);
        this.#leaders.perform(effect);
        return;
      case 'transactions-changed':
      case 'timers-changed':
      case 'history-changed':
        this.#leaders.perform(effect);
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
        if (host.get(effect.shardId)?.isRestoring) this.#options.onRestoredBytes?.(effect.bytes);
        return;
      }
      case 'data-deleted': {
        const replica = host.get(effect.shardId);
        if (replica !== undefined)
          this.#reclaimer.deleted(dataRange(replica.meta), effect.bytes, replica.sizeBytes);
      }
    }
  }

  /** Wires the components' callbacks. */
  #connect(engine: Engine): StoreContext {
    const { clock, observer, listener } = this.#options;
    return {
      engine,
      clock,
      observer,
      host: this.#host,
      storeId: () => this.#storeId,
      allocateIds: (count) => listener.allocateIds(count),

      enqueue: (replica) => this.enqueue(replica),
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
        const parts = [this.#logs, this.#splitter, this.#hibernation, this.#hashes];
        const more = [this.#appends, this.#incoming, this.#leaders];
        for (const part of [...parts, ...more]) part.forget(shardId);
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
