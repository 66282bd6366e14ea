// An in-memory cluster for the routing tests. Its shards hold real data and sessions, its nodes can
// crash or stop responding, and its Prophet can be unavailable or stale. Requests and responses are
// encoded as on the real transport.

import { Scheduler } from '../../../../../test/sim/world/scheduler.ts';
import { SimulatedClock } from '../../../../../test/sim/world/simulated-clock.ts';
import { onlyResult } from '../../../../lib/api/kv/batches.ts';
import type {
  BatchResult,
  CountResult,
  GetResult,
  KeyWrite,
  ScanResult,
  WriteResult,
} from '../../../../lib/api/kv/kv-types.ts';
import {
  compareBytes,
  EMPTY,
  keyAfter,
  rangeContains,
  rangesOverlap,
  toMapKey,
} from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { SeededRandom } from '../../../../lib/kernel/random.ts';
import type {
  PeerRequestInit,
  PeerResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import {
  ExchangeRequest,
  ExchangeResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { fromErrorMessage } from '../../../../lib/wire/protobuf/error-codec.ts';
import { KvRouter } from '../../../features/kv/client/kv-router.ts';
import { KEY_OPERATIONS } from '../../../features/kv/keys/key-operations.ts';
import {
  type DirectedRange,
  RANGE_LIMITS,
  type RangeLimits,
  RangeRequests,
} from '../../../features/kv/keys/range-requests.ts';
import type { ShardCount, ShardGet, ShardScan } from '../../../features/kv/keys/read-requests.ts';
import type { ShardWrite } from '../../../features/kv/keys/write-requests.ts';
import type { BatchCommand, WriteCommand } from '../../../features/kv/state/commands.ts';
import type { CommandResult } from '../../../features/kv/state/results.ts';
import { entriesOf, type ShardCommand } from '../../../features/kv/state/shard-command.ts';
import { PriorityClock } from '../../../features/kv/transactions/priority-clock.ts';
import { TRANSACT } from '../../../features/kv/transactions/transact-operation.ts';
import { AddressBook } from '../../../prophet/client/address-book.ts';
import type { RoutesRequest, RoutesResponse, StoreDescriptor } from '../../../prophet/protocol.ts';
import { createCallHandler } from '../../../wiring/peer-handlers.ts';
import { replicaOn, type ShardMeta } from '../../shard/model/shard-meta.ts';
import type {
  LocalShard,
  LocalStore,
  QuarantinedShard,
  StoreStep,
} from '../../store/local-store.ts';
import type { CallOptions } from '../../transport/transport.ts';
import { Router } from '../router.ts';
import type { RoutingLimits } from '../routing-limits.ts';
import { OperationTable } from '../shard-operation.ts';

/** Longer than the first attempt timeout of a router. */
const LOSS_NOTICED_MS = 1500;

/** The replicated state of a shard. */
export interface Group {
  meta: ShardMeta;
  leaderStoreId: number;
  term: number;
  readonly sessions: Map<string, BatchResult>;
  floor: Uint8Array | undefined;
  /** How many writes changed something. */
  applied: number;
}

/** A fault for a store's next request. `lost-answer` executes it but loses the response. */
export type Mishap = 'lost-answer' | MatrixError;

export class TestCluster {
  readonly scheduler = new Scheduler();
  readonly clock = new SimulatedClock({ scheduler: this.scheduler });
  readonly random = new SeededRandom(1);
  readonly groups: Group[] = [];
  readonly data = new Map<string, { key: Uint8Array; value: Uint8Array; version: number }>();
  readonly stores = new Map<number, TestStore>();
  readonly dead = new Set<number>();
  readonly silent = new Set<number>();
  /** Every request that reached the network, by store. */
  readonly calls: number[] = [];
  /** The routes that Prophet returns, by default the actual ones. `away` makes it unavailable. */
  prophetRoutes: (() => readonly Group[]) | 'away' = () => this.groups;
  prophetAsked = 0;

  constructor(storeIds: readonly number[] = [1, 2, 3]) {
    for (const storeId of storeIds) this.stores.set(storeId, new TestStore(storeId, this));
  }

  store(storeId: number): TestStore {
    const store = this.stores.get(storeId);
    if (store === undefined) throw new Error(`No store ${storeId}`);
    return store;
  }

  addShard(fields: Partial<ShardMeta> & { readonly id: number }, leaderStoreId = 1): Group {
    const replicas = [1, 2, 3].map((storeId) => ({
      replicaId: fields.id * 10 + storeId,
      storeId,
      role: 'voter' as const,
    }));
    const epoch = { generation: 1, confVersion: 1 };
    const meta = { start: EMPTY, end: EMPTY, epoch, replicas, ...fields };
    const group = {
      meta,
      leaderStoreId,
      term: 6,
      sessions: new Map(),
      floor: undefined,
      applied: 0,
    };
    this.groups.push(group);
    return group;
  }

  /** The left part gets the new id, as in the product. */
  split(group: Group, key: Uint8Array, newId: number): Group {
    const generation = group.meta.epoch.generation + 1;
    const epoch = { ...group.meta.epoch, generation };
    const left = this.addShard(
      { id: newId, start: group.meta.start, end: key, epoch },
      group.leaderStoreId,
    );
    for (const [stamp, result] of group.sessions) left.sessions.set(stamp, result);
    group.meta = { ...group.meta, start: key, epoch };
    return left;
  }

  elect(group: Group, storeId: number): void {
    group.leaderStoreId = storeId;
    group.term += 1;
  }

  /** A router on a node that holds no shards, unless a store is named. */
  router(
    options: {
      at?: number;
      limits?: Partial<RoutingLimits & RangeLimits>;
      addressBook?: AddressBook;
    } = {},
  ): KvRouter & { readonly core: Router; readonly ranges: RangeRequests } {
    const { addressBook = new AddressBook([]) } = options;
    if (options.addressBook === undefined) {
      addressBook.learn([...this.stores.keys()].map(descriptorOf));
    }
    const local = options.at === undefined ? undefined : this.store(options.at);
    const core = new Router({
      clock: this.clock,
      random: this.random,
      observer: NOOP_OBSERVER,
      localStore: () => local,
      transport: { call: (address, request, call) => this.call(address, request, call) },
      addressBook,
      prophet: { routes: (request) => this.routes(request) },
      ...(options.limits === undefined ? {} : { limits: options.limits }),
    });
    local?.serve(core.operations);
    const ports = {
      clock: this.clock,
      random: this.random,
      observer: NOOP_OBSERVER,
      router: core,
      callPins: () => Promise.reject(new Error('These stores have no snapshots')),
      clusterId: '',
      rangeLimits: { ...RANGE_LIMITS, ...options.limits },
    };
    return Object.assign(new KvRouter(ports), { core, ranges: new RangeRequests(ports) });
  }

  async call(address: string, sent: PeerRequestInit, options: CallOptions): Promise<PeerResponse> {
    const storeId = Number(address.slice('store'.length));
    this.calls.push(storeId);
    await this.wait(1);
    if (this.dead.has(storeId)) throw new MatrixError('UNAVAILABLE', `${address} is dead`);
    if (this.silent.has(storeId)) return this.#timeOut(options.deadline);
    const frame = ExchangeRequest.encode({ calls: [{ id: 1, request: sent }] });
    const request = ExchangeRequest.decode(frame).calls[0]?.request;
    if (request === undefined) throw new Error('Frame without request');
    const handle = createCallHandler({
      localStore: () => this.store(storeId),
      operations: this.store(storeId).serve(new OperationTable()),
      prophet: () => undefined,
      addressBook: new AddressBook([]),
      onFatal: (error) => {
        throw error;
      },
    });
    const response = await handle(request, { storeId: 0, address: '' }, options);
    await this.wait(1);
    if (this.dead.has(storeId)) {
      throw new MatrixError('UNAVAILABLE', `${address} died`, { outcome: 'unknown' });
    }
    if (this.silent.has(storeId)) return this.#timeOut(options.deadline);
    const answer = ExchangeResponse.decode(
      ExchangeResponse.encode({ answers: [{ id: 1, response }] }),
    ).answers[0]?.response;
    if (answer === undefined) throw new Error('Frame without answer');
    if (answer.response.case === 'error') throw fromErrorMessage(answer.response.value);
    return answer;
  }

  async routes(request: RoutesRequest): Promise<RoutesResponse> {
    this.prophetAsked += 1;
    await this.wait(1);
    if (this.prophetRoutes === 'away') throw new MatrixError('UNAVAILABLE', 'Prophet is away');
    const groups = this.prophetRoutes()
      .filter(({ meta }) => rangesOverlap(meta, request))
      .sort((a, b) => compareBytes(a.meta.start, b.meta.start));
    return { routes: groups.slice(0, request.limit || undefined).map(routeOf) };
  }

  wait(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.clock.after(delayMs, resolve);
    });
  }

  /** Advances time until the promise settles. */
  async settle<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    const mark = (): void => {
      isSettled = true;
    };
    promise.then(mark, mark);
    const untilMs = this.scheduler.now() + 600_000;
    await this.scheduler.run({ untilMs, until: () => isSettled });
    if (!isSettled) throw new Error('The promise is not settled in ten minutes');
    return promise;
  }

  async pass(delayMs: number): Promise<void> {
    await this.scheduler.run({ untilMs: this.scheduler.now() + delayMs });
  }

  async #timeOut(deadline: number): Promise<never> {
    await this.wait(deadline - this.clock.now());
    throw new MatrixError('TIMEOUT', 'Silence');
  }
}

export class TestStore implements LocalStore {
  readonly storeId: number;
  readonly #cluster: TestCluster;
  /** Faults for the next requests, one per request. */
  readonly mishaps: Mishap[] = [];
  readonly steps: StoreStep[] = [];
  readonly proofs: ShardMeta[] = [];
  readonly created: ShardMeta[] = [];
  /** The stale view of each shard whose local replica has stopped receiving updates. */
  readonly frozen = new Map<number, { meta: ShardMeta; leaderStoreId: number; term: number }>();
  /** The quarantined replicas of this store. */
  damaged: readonly QuarantinedShard[] = [];
  leaderlessMs = 0;
  health: LocalShard['health'] = [];

  constructor(storeId: number, cluster: TestCluster) {
    this.storeId = storeId;
    this.#cluster = cluster;
  }

  async transact(
    { shardId, command }: ShardWrite<ShardCommand>,
    deadline: number,
  ): Promise<CommandResult> {
    if (command.type !== 'batch') return await unsupported();
    return { type: 'batch-written', ...(await this.writeBatch({ shardId, command }, deadline)) };
  }

  serve(table: OperationTable): OperationTable {
    table.add({ reads: this, writes: this, rangeDeletes: { run: unsupported } }, KEY_OPERATIONS);
    table.add({ writes: this, priority: new PriorityClock(this.#cluster.clock) }, [TRANSACT]);
    return table;
  }

  freeze(group: Group): void {
    const { meta, leaderStoreId, term } = group;
    this.frozen.set(meta.id, { meta, leaderStoreId, term });
  }

  async write({ shardId, command }: ShardWrite, deadline: number): Promise<WriteResult> {
    const group = this.#leading(shardId, command.generation, command.key);
    return this.#befall(deadline, () => onlyResult(this.#apply(group, command)));
  }

  async writeBatch(
    { shardId, command }: ShardWrite<BatchCommand>,
    deadline: number,
  ): Promise<BatchResult> {
    const group = this.#leading(shardId, command.generation, command.writes[0]?.key);
    return this.#befall(deadline, () => this.#apply(group, command));
  }

  async get(request: ShardGet, deadline: number): Promise<GetResult> {
    this.#leading(request.shardId, request.generation, request.key);
    return this.#befall(deadline, () => {
      const record = this.#cluster.data.get(toMapKey(request.key));
      if (record === undefined) return { found: false };
      return { found: true, value: record.value, version: record.version };
    });
  }

  async scan(request: ShardScan, deadline: number): Promise<ScanResult> {
    const { scan, shardId, generation } = request;
    const { meta } = this.#leading(shardId, generation, scan.reverse ? undefined : scan.start);
    return this.#befall(deadline, () => {
      const all = [...this.#cluster.data.values()]
        .filter(({ key }) => rangeContains(meta, key) && rangeContains(scan, key))
        .sort((a, b) => compareBytes(a.key, b.key) * (scan.reverse ? -1 : 1));
      const items = all.slice(0, scan.limit);
      const last = items.at(-1)?.key;
      const next =
        all.length > items.length && last !== undefined
          ? { next: scan.reverse ? last : keyAfter(last) }
          : restBehind(meta, scan);
      return { items, ...next };
    });
  }

  async count(request: ShardCount, deadline: number): Promise<CountResult> {
    const { range, shardId, generation } = request;
    const { meta } = this.#leading(shardId, generation, range.start);
    return this.#befall(deadline, () => {
      const isCounted = (key: Uint8Array): boolean =>
        rangeContains(meta, key) && rangeContains(range, key);
      const counted = [...this.#cluster.data.values()].filter(({ key }) => isCounted(key));
      return { count: counted.length, ...restBehind(meta, { ...range, reverse: false }) };
    });
  }

  shards(): readonly LocalShard[] {
    return this.#cluster.groups.flatMap(({ meta }) => this.shard(meta.id) ?? []);
  }

  shard(shardId: number): LocalShard | undefined {
    const group = this.frozen.get(shardId) ?? this.#group(shardId);
    const replica = group === undefined ? undefined : replicaOn(group.meta, this.storeId);
    if (group === undefined || replica === undefined) return undefined;
    const { meta, term, leaderStoreId } = group;
    return {
      meta,
      term,
      replicaId: replica.replicaId,
      isLeader: leaderStoreId === this.storeId,
      leaderReplicaId: replicaOn(meta, leaderStoreId)?.replicaId ?? 0,
      leaderlessMs: this.leaderlessMs,
      sizeBytes: 100,
      keys: 1,
      health: this.health,
    };
  }

  routeAt(key: Uint8Array): LocalShard | undefined {
    return this.shards().find(({ meta }) => rangeContains(meta, key));
  }

  servesFollowerReads(): boolean {
    return false;
  }

  quarantined(): readonly QuarantinedShard[] {
    return this.damaged;
  }

  createInitial(meta: ShardMeta): Promise<void> {
    this.created.push(meta);
    return Promise.resolve();
  }

  takeStep(step: StoreStep): ReturnType<LocalStore['takeStep']> {
    this.steps.push(step);
    return { type: 'taken' };
  }

  membersOf(shardId: number): ShardMeta | undefined {
    return this.shard(shardId)?.meta;
  }

  acceptSuccessor(): void {}

  acceptProof(proof: ShardMeta): void {
    this.proofs.push(proof);
  }

  #group(shardId: number): Group | undefined {
    return this.#cluster.groups.find(({ meta }) => meta.id === shardId);
  }

  #leading(shardId: number, generation: number, key: Uint8Array | undefined): Group {
    const shard = this.shard(shardId);
    const group = this.#group(shardId);
    const range = key === undefined ? undefined : { start: key, end: Uint8Array.of(...key, 0) };
    const hinted = this.shards()
      .map(({ meta }) => meta)
      .filter((meta) => range === undefined || rangesOverlap(meta, range));
    if (shard === undefined || group === undefined) {
      throw new MatrixError('SHARD_NOT_FOUND', 'Not here', { hint: { shards: hinted } });
    }
    const isCovered = key === undefined || rangeContains(shard.meta, key);
    if (shard.meta.epoch.generation !== generation || !isCovered) {
      throw new MatrixError('EPOCH_NOT_MATCH', 'Was split', { hint: { shards: hinted } });
    }
    if (shard.isLeader) return group;
    const leader = shard.meta.replicas.find(({ replicaId }) => replicaId === shard.leaderReplicaId);
    const hint = leader === undefined ? {} : { leader: { ...leader, term: shard.term } };
    throw new MatrixError('NOT_LEADER', 'Leads not', { hint });
  }

  #apply(group: Group, command: WriteCommand | BatchCommand): BatchResult {
    const { session } = command;
    const stamp = `${toMapKey(session.clientId)}/${session.sequence}`;
    const earlier = group.sessions.get(stamp);
    if (earlier !== undefined) return earlier;
    if (group.floor !== undefined && compareBytes(session.clientId, group.floor) <= 0) {
      const hint = { sessionFloor: group.floor };
      throw new MatrixError('SESSION_EXPIRED', 'Forgotten', { hint });
    }
    const writes = entriesOf(command);
    if (writes.some(({ key }) => !rangeContains(group.meta, key))) {
      throw new MatrixError('INVALID_ARGUMENT', 'Keys lie apart');
    }
    const found = writes.map(({ key, precondition: wanted }) => {
      const known = this.#cluster.data.get(toMapKey(key));
      const version = known?.version ?? 0;
      const conditionHeld = wanted?.type !== 'version' || wanted.version === version;
      return { conditionHeld, existed: known !== undefined, version };
    });
    const applied = found.every(({ conditionHeld }) => conditionHeld);
    if (applied) {
      group.applied += 1;
      for (const write of writes)
        if (write.type === 'put' || write.type === 'delete') this.#write(write, group.applied);
    }
    const results = applied ? found.map((one) => ({ ...one, version: group.applied })) : found;
    group.sessions.set(stamp, { applied, results });
    return { applied, results };
  }

  #write(write: KeyWrite, version: number): void {
    const { data } = this.#cluster;
    const { key } = write;
    if (write.type === 'delete') data.delete(toMapKey(key));
    else data.set(toMapKey(key), { key: key.slice(), value: write.value.slice(), version });
  }

  async #befall<Value>(deadline: number, work: () => Value): Promise<Value> {
    const mishap = this.mishaps.shift();
    if (mishap instanceof MatrixError) throw mishap;
    const value = work();
    if (mishap === 'lost-answer') {
      // A stream loses a response only by breaking, which the caller notices later.
      await this.#cluster.wait(Math.min(LOSS_NOTICED_MS, deadline - this.#cluster.clock.now()));
      throw new MatrixError('UNAVAILABLE', 'The answer is lost', { outcome: 'unknown' });
    }
    return value;
  }
}

function unsupported(): Promise<never> {
  return Promise.reject(new MatrixError('UNSUPPORTED', 'This store has only plain writes'));
}

function routeOf({ meta, leaderStoreId, term }: Group): RoutesResponse['routes'][number] {
  const leader = replicaOn(meta, leaderStoreId);
  const fields = { shard: meta, sizeBytes: 0, keys: 0 };
  return leader === undefined ? fields : { ...fields, leader: { ...leader, term } };
}

/** The key at which the scan continues in another shard, if any. */
function restBehind(shard: ShardMeta, scan: DirectedRange): { next?: Uint8Array } {
  if (scan.reverse) {
    return compareBytes(shard.start, scan.start) > 0 ? { next: shard.start } : {};
  }
  const isLast = shard.end.length === 0;
  const isWanted = scan.end.length === 0 || compareBytes(shard.end, scan.end) < 0;
  return !isLast && isWanted ? { next: shard.end } : {};
}

export function descriptorOf(id: number): StoreDescriptor {
  return {
    id,
    name: `node${id}`,
    address: `store${id}`,
    httpAddress: '',
    version: 'test',
    labels: {},
    isProphetMember: false,
  };
}
