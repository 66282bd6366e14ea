// Several stores in simulated time, connected by a simple message bus. It is the fixture for tests
// of shards, splits, membership and snapshots without a router, transport or Prophet.

import type { WriteResult } from '../../../src/lib/api/kv/kv-types.ts';
import type { SpaceAccount } from '../../../src/lib/kernel/cluster/disk-level.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NO_ID } from '../../../src/lib/kernel/ids.ts';
import { NOOP_OBSERVER, type Observer } from '../../../src/lib/kernel/observer.ts';
import { fork, SeededRandom } from '../../../src/lib/kernel/random.ts';
import type { ConfChange } from '../../../src/node/core/shard/conf-change.ts';
import type { LogLimits } from '../../../src/node/core/shard/log-compaction.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import { logRange, stagingsRange } from '../../../src/node/core/storage/keys.ts';
import { lossRecord } from '../../../src/node/core/storage/loss-record.ts';
import { MemoryEngine, MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import type { LocalShard } from '../../../src/node/core/store/local-store.ts';
import type { Store } from '../../../src/node/core/store/store.ts';
import type { Envelope } from '../../../src/node/core/transport/transport.ts';
import type { KvLeader } from '../../../src/node/features/kv/leader/kv-leader.ts';
import type { WriteCommand } from '../../../src/node/features/kv/state/commands.ts';
import { stateRangesOf } from '../../../src/node/wiring/shard-kinds.ts';
import { Scheduler } from '../../sim/world/scheduler.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { FaultyDisk, type WriteFate } from './faulty-disk.ts';
import { type KvStoreOptions, kvStore } from './kv-store.ts';
import { SnapshotLines } from './snapshot-lines.ts';

export interface TestNode {
  readonly storeId: number;
  readonly store: Store;
  readonly kv: KvLeader;
  readonly clock: SimulatedClock;
  readonly engine: FaultyDisk['engine'];
  readonly disk: FaultyDisk;
}

export interface ClusterOptions {
  readonly shardCapacityBytes?: number;
  readonly seed?: number;
  readonly kindOf?: KvStoreOptions['kindOf'];
  readonly limits?: Partial<LogLimits>;
  /** If omitted, the disks are unlimited. */
  readonly spaceOf?: (storeId: number) => SpaceAccount;
  readonly scrubIntervalMs?: number;
}

type WithoutEpoch<Change> = Change extends ConfChange ? Omit<Change, 'epoch'> : never;
type MemberChange = WithoutEpoch<ConfChange>;

const WIRE_MS = 0.2;
const TIMING = { tickMs: 50, electionTicks: 20, heartbeatTicks: 3, quietTicks: 60 };

export class StoreCluster {
  readonly scheduler = new Scheduler();
  readonly nodes = new Map<number, TestNode>();
  readonly failures: unknown[] = [];
  readonly maybeStale: { storeId: number; shardId: number }[] = [];
  /** The snapshots in flight, which a test can interrupt or delay. */
  readonly lines: SnapshotLines;
  /** Return false to drop the envelope. */
  allow: (envelope: Envelope) => boolean = () => true;
  /** Decides the outcome of a store's n-th write since it started, counting from 1. */
  fate: (write: { readonly storeId: number; readonly number: number }) => WriteFate = () => 'done';
  /** Returns the error with which a read of a store's disk fails, if any. */
  readFailure: (read: { readonly storeId: number }) => Error | undefined = () => undefined;
  /** Allocates ids for splits in place of Prophet. */
  allocateIds = async (count: number): Promise<number> => {
    const first = this.#nextId;
    this.#nextId += count;
    return first;
  };
  readonly #started = new Set<TestNode>();
  readonly #limits: Partial<LogLimits>;
  readonly #spaceOf: ClusterOptions['spaceOf'];
  readonly #kindOf: ClusterOptions['kindOf'];
  readonly #scrubIntervalMs: number | undefined;
  readonly #states = new Map<number, MemoryState>();
  readonly #random: SeededRandom;
  readonly #capacity: number;
  #nextId = 1000;
  #sequence = 0;

  constructor(options: ClusterOptions = {}) {
    this.#random = new SeededRandom(options.seed ?? 1);
    this.#capacity = options.shardCapacityBytes ?? 64 * 1024 * 1024;
    this.#limits = options.limits ?? {};
    this.#spaceOf = options.spaceOf;
    this.#kindOf = options.kindOf;
    this.#scrubIntervalMs = options.scrubIntervalMs;
    this.lines = new SnapshotLines((storeId) => this.#running(storeId));
  }

  async add(storeId: number, observer: Observer = NOOP_OBSERVER): Promise<TestNode> {
    const state = this.#states.get(storeId) ?? new MemoryState();
    this.#states.set(storeId, state);
    const clock = new SimulatedClock({ scheduler: this.scheduler });
    const disk = new FaultyDisk({
      state,
      clock,
      fate: (number) => this.fate({ storeId, number }),
      readFailure: () => this.readFailure({ storeId }),
      onCrash: () => this.kill(storeId),
    });
    const { engine } = disk;
    const { store, kv } = kvStore({
      engine,
      clock,
      random: fork(this.#random),
      observer,
      timing: TIMING,
      capacityBytes: this.#capacity,
      limits: this.#limits,
      kindOf: this.#kindOf,
      scrubIntervalMs: this.#scrubIntervalMs,
      ...(this.#spaceOf && { space: this.#spaceOf(storeId) }),
      listener: {
        onShardChanged: () => {},
        allocateIds: (count) => this.allocateIds(count),
        onMaybeStale: (shardId) => this.maybeStale.push({ storeId, shardId }),
        onFatal: (error) => this.failures.push(error),
      },
      send: (envelope) => this.#deliver(envelope),
      streamSnapshot: (to, snapshot) => this.lines.stream(storeId, to.replica.storeId, snapshot),
    });
    store.identify(storeId);
    const node = { storeId, store, kv, clock, engine, disk };
    this.nodes.set(storeId, node);
    let isOver = false;
    const end = (): void => {
      isOver = true;
    };
    const started = store.start();
    started.then(end, end);
    await this.until(() => isOver || clock.isDead(), `store ${storeId} has started`);
    // If the process dies during start-up, `started` never settles.
    if (clock.isDead()) return node;
    await started;
    this.#started.add(node);
    return node;
  }

  /** Like kill -9: the process stops immediately, and only durable data remains. */
  kill(storeId: number): void {
    const node = this.nodes.get(storeId);
    node?.clock.kill();
    this.nodes.delete(storeId);
    this.lines.broken(storeId);
  }

  /**
   * Kills the leader after both followers have stored its proposal, but before it receives their
   * responses.
   */
  async killUnanswered(storeId: number): Promise<void> {
    let stored = 0;
    this.allow = ({ message }) => {
      if (message.type === 'append-response') stored += 1;
      return message.type !== 'append-response';
    };
    await this.until(() => stored >= 2, 'the followers have stored it');
    this.kill(storeId);
    this.allow = () => true;
  }

  /** Like `kill`, but the disk is lost too. */
  wipe(storeId: number): void {
    this.kill(storeId);
    this.#states.delete(storeId);
  }

  /** Returns the complete applied state of a shard on one disk, as comparable text. */
  async stateOf(storeId: number, meta: ShardMeta): Promise<string> {
    const { engine } = this.#known(storeId);
    const lines: string[] = [];
    for (const range of stateRangesOf(meta)) {
      const page = await engine.scan({ ...range, limit: 1e6, bytesMax: Number.MAX_SAFE_INTEGER });
      for (const { key, value } of page.entries) {
        lines.push(`${Buffer.from(key).toString('hex')}=${Buffer.from(value).toString('hex')}`);
      }
    }
    return lines.join('\n');
  }

  /** Counts the staged keys of incoming or abandoned snapshots. */
  async stagedKeys(storeId: number): Promise<number> {
    const { engine } = this.#known(storeId);
    const page = await engine.scan({ ...stagingsRange(), limit: 1e6, bytesMax: 1e12 });
    return page.entries.length;
  }

  /** Flips a bit in the newest log entry of a shard on one disk. */
  async damage(storeId: number, shardId: number): Promise<void> {
    const { engine } = this.#known(storeId);
    const range = logRange(shardId, 0, Number.MAX_SAFE_INTEGER);
    const page = await engine.scan({ ...range, limit: 1, bytesMax: 1, reverse: true });
    const entry = page.entries[0];
    if (entry === undefined) throw new Error('There is no entry to damage');
    await this.flip(storeId, entry.key);
  }

  /** Flips a bit in the record under `key`. The store may be running or down. */
  async flip(storeId: number, key: Uint8Array): Promise<void> {
    const running = this.nodes.get(storeId);
    const engine = running?.engine ?? this.#atRest(storeId);
    const value = engine.get(key);
    if (value === undefined) throw new Error('There is no record to damage');
    value[value.length - 1] = (value[value.length - 1] ?? 0) ^ 1;
    const operations = [{ type: 'put', key, value }] as const;
    await this.settle(running?.store.writeDurably(operations) ?? engine.write(operations));
  }

  /** Deletes the record under `key` from the disk of a store that is down. */
  async lose(storeId: number, key: Uint8Array): Promise<void> {
    await this.settle(this.#atRest(storeId).write([{ type: 'delete', key }]));
  }

  /** Copies the current contents of a store's disk, for `goBack`. */
  keep(storeId: number): MemoryState {
    return this.#stateOf(storeId).clone();
  }

  /** Rolls the disk of a stopped store back to `kept`, and records that it lost writes. */
  async goBack(storeId: number, kept: MemoryState): Promise<void> {
    this.#states.set(storeId, kept);
    const record = lossRecord({ reason: 'the log was cut', before: NO_ID });
    await this.settle(this.#atRest(storeId).write([record]));
  }

  #atRest(storeId: number): MemoryEngine {
    return new MemoryEngine({ state: this.#stateOf(storeId) });
  }

  #stateOf(storeId: number): MemoryState {
    const state = this.#states.get(storeId);
    if (state === undefined) throw new Error(`Store ${storeId} has no disk`);
    return state;
  }

  /** Returns the entire contents of a store's disk, as comparable text. */
  async diskOf(storeId: number): Promise<string> {
    const { engine } = this.#known(storeId);
    const all = { start: Buffer.alloc(0), end: Buffer.alloc(0), limit: 1e6, bytesMax: 1e12 };
    const { entries } = await engine.scan(all);
    return entries
      .map(
        ({ key, value }) =>
          `${Buffer.from(key).toString('hex')}=${Buffer.from(value).toString('hex')}`,
      )
      .join('\n');
  }

  /** Retries until the leader accepts the change, because an earlier one may not be durable yet. */
  changeMembers(shardId: number, change: MemberChange): Promise<void> {
    return this.until(() => {
      const leader = this.leader(shardId);
      if (leader === undefined) return false;
      const { epoch } = leader.shard.meta;
      const step = { type: 'conf-change', shardId, change: { epoch, ...change } } as const;
      return leader.node.store.takeStep(step).type === 'taken';
    }, `${change.type} of replica ${change.replicaId} is taken`);
  }

  run(ms: number): Promise<boolean> {
    return this.scheduler.run({ untilMs: this.scheduler.now() + ms });
  }

  /** Runs until every replica has flushed its entire log to the engine. */
  flushed(): Promise<void> {
    return this.until(
      () =>
        [...this.nodes.values()].every(({ store }) =>
          store.shards().every(({ meta }) => {
            const replica = store.replica(meta.id);
            return replica === undefined || replica.flushed.index === replica.status().lastIndex;
          }),
        ),
      'everything is flushed',
    );
  }

  /** Runs until the condition holds; fails after a simulated minute. */
  async until(condition: () => boolean, what: string): Promise<void> {
    const isReached = await this.scheduler.run({
      untilMs: this.scheduler.now() + 60_000,
      until: condition,
    });
    if (this.failures.length > 0) throw this.failures[0];
    if (!isReached) throw new Error(`Not within a minute: ${what}`);
  }

  /** Advances simulated time until the promise settles. */
  async settle<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    const end = (): void => {
      isSettled = true;
    };
    promise.then(end, end);
    await this.until(() => isSettled, 'a promise is settled');
    return promise;
  }

  leader(shardId: number): { readonly node: TestNode; readonly shard: LocalShard } | undefined {
    for (const node of this.nodes.values()) {
      const shard = node.store.shard(shardId);
      if (shard?.isLeader === true) return { node, shard };
    }
    return undefined;
  }

  async leaderOf(
    shardId: number,
  ): Promise<{ readonly node: TestNode; readonly shard: LocalShard }> {
    await this.until(() => this.leader(shardId) !== undefined, `shard ${shardId} has a leader`);
    const found = this.leader(shardId);
    if (found === undefined) throw new Error('Leader is gone again');
    return found;
  }

  /** Writes many keys at once through the leader of the shard that holds them all. */
  async fill(keys: readonly string[], value: string): Promise<void> {
    const { node, shard } = await this.leaderAt(keys[0] ?? '');
    const deadline = node.clock.now() + 60_000;
    const { id, epoch } = shard.meta;
    const writes = keys.map((key) => {
      const command = this.command(key, value, epoch.generation);
      return node.kv.writes.write({ shardId: id, command }, deadline);
    });
    await this.settle(Promise.all(writes));
  }

  async bootstrap(storeIds: readonly number[]): Promise<ShardMeta> {
    const meta: ShardMeta = {
      id: 1,
      start: Buffer.alloc(0),
      end: Buffer.alloc(0),
      epoch: { generation: 1, confVersion: 1 },
      replicas: storeIds.map((storeId, position) => ({
        replicaId: 10 + position,
        storeId,
        role: 'voter',
      })),
    };
    for (const node of this.nodes.values()) await this.settle(node.store.createInitial(meta));
    return meta;
  }

  command(key: string, value: string | undefined, generation: number): WriteCommand {
    this.#sequence += 1;
    const session = {
      clientId: Buffer.alloc(16, 7),
      sequence: this.#sequence,
      acknowledgedBelow: this.#sequence,
    };
    const base = { generation, session, key: Buffer.from(key) };
    return value === undefined
      ? { type: 'delete', ...base }
      : { type: 'put', ...base, value: Buffer.from(value) };
  }

  /**
   * Writes through the leader of the key's shard. Like the router, it retries while the shard is
   * overloaded.
   */
  /** A shard that has too much to do refuses for the moment: repeated, as a router does it. */
  async put(key: string, value: string): Promise<WriteResult> {
    for (;;) {
      const { node, shard } = await this.leaderAt(key);
      const command = this.command(key, value, shard.meta.epoch.generation);
      const deadline = node.clock.now() + 10_000;
      try {
        return await this.settle(
          node.kv.writes.write({ shardId: shard.meta.id, command }, deadline),
        );
      } catch (error) {
        if (!(error instanceof MatrixError) || error.code !== 'OVERLOADED') throw error;
        await this.run(error.retryAfterMs ?? 1);
      }
    }
  }

  async get(key: string): Promise<string | undefined> {
    const { node, shard } = await this.leaderAt(key);
    const { id, epoch } = shard.meta;
    const request = { shardId: id, generation: epoch.generation, key: Buffer.from(key) };
    const result = await this.settle(node.kv.reads.get(request, node.clock.now() + 10_000));
    return result.found ? Buffer.from(result.value).toString() : undefined;
  }

  async leaderAt(key: string): Promise<{ readonly node: TestNode; readonly shard: LocalShard }> {
    const bytes = Buffer.from(key);
    const find = (): { node: TestNode; shard: LocalShard } | undefined => {
      for (const node of this.nodes.values()) {
        const route = node.store.routeAt(bytes);
        const shard = route && node.store.shard(route.meta.id);
        if (shard?.isLeader === true) return { node, shard };
      }
      return undefined;
    };
    await this.until(() => find() !== undefined, `somebody leads the shard of ${key}`);
    const found = find();
    if (found === undefined) throw new Error('Leader is gone again');
    return found;
  }

  #deliver(envelope: Envelope): void {
    if (!this.allow(envelope)) return;
    this.scheduler.after(WIRE_MS, () => {
      const node = this.#running(envelope.to.storeId);
      node?.clock.enter(() => node.store.receive(envelope));
    });
  }

  #known(storeId: number): TestNode {
    const node = this.nodes.get(storeId);
    if (node === undefined) throw new Error(`Store ${storeId} does not run`);
    return node;
  }

  #running(storeId: number): TestNode | undefined {
    const node = this.nodes.get(storeId);
    return node !== undefined && this.#started.has(node) ? node : undefined;
  }
}
