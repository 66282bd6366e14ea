import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Scheduler } from '../../../../test/sim/world/scheduler.ts';
import { SimulatedClock } from '../../../../test/sim/world/simulated-clock.ts';
import { SAMPLE_POLICY } from '../../../lib/auth/testing/sample-policy.ts';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import type { PeerRequestInit, PeerResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import {
  ExchangeRequest,
  ExchangeResponse,
} from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { fromErrorMessage } from '../../../lib/wire/protobuf/error-codec.ts';
import { OperationTable } from '../../core/routing/shard-operation.ts';
import { descriptorOf } from '../../core/routing/testing/test-cluster.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { CallOptions } from '../../core/transport/transport.ts';
import { createCallHandler } from '../../wiring/peer-handlers.ts';
import type * as protocol from '../protocol.ts';
import { AddressBook } from './address-book.ts';
import type { ProphetService } from './prophet-calls.ts';
import { createProphetClient } from './prophet-client.ts';

const SHARD: ShardMeta = {
  id: 4,
  start: utf8('a'),
  end: utf8('m'),
  epoch: { generation: 3, confVersion: 5 },
  replicas: [
    { replicaId: 41, storeId: 1, role: 'voter' },
    { replicaId: 42, storeId: 2, role: 'learner' },
  ],
};

const CLUSTER: protocol.ClusterResponse = {
  clusterId: 'test',
  bootstrapped: true,
  maxReplicas: 3,
  prophetLeaderReplicaId: 2,
  prophetTerm: 7,
  stores: 4,
  storesUp: 3,
  shards: 9,
  shardsUnderReplicated: 1,
  underReplicatedShardIds: [4],
  shardsWithoutLeader: 0,
  damagedReplicas: [{ shardId: 4, replicaId: 42, storeId: 2, blockedBy: 'Nobody leads' }],
  prophetMembers: [{ replicaId: 2, isUp: true, isCaughtUp: false, isLearner: true }],
  clusterVersion: 2,
  clusterVersionBlockedBy: '',
  isRepairPaused: false,
  quotaBytes: 0,
  capacityBytes: 0,
  warnings: ['many shards'],
  membership: {
    revision: 3,
    founders: [{ name: 'a', address: 'a:1' }],
    members: [
      { replicaId: 2, name: 'b', address: 'b:1', nonce: Uint8Array.of(7), isLeaving: true },
    ],
  },
};

const STATUS: protocol.StoreStatus = {
  ...descriptorOf(3),
  labels: { zone: 'a' },
  isProphetMember: true,
  state: 'draining',
  shards: 3,
  leaders: 1,
  sizeBytes: 5000,
  lastHeartbeatMs: 120,
  blockedBy: 'Too few stores',
  capacityBytes: 2 ** 40,
  freeBytes: 2 ** 39,
  diskLevel: 'exhausted',
  damagedReplicas: 12,
  incarnation: 2 ** 50,
};

const REPORT: protocol.ShardReport = {
  shard: SHARD,
  term: 8,
  leaderReplicaId: 41,
  memoryBytes: 2 ** 32,
  quotaBytes: 2 ** 33,
  health: [{ replicaId: 42, downSeconds: 12, isPending: true }],
  sizeBytes: 77,
  keys: 3,
};

const HEARTBEAT: protocol.StoreHeartbeatRequest = {
  supportedVersion: 2,
  storeId: 1,
  incarnation: 2,
  nonce: utf8('nonce'),
  capacityBytes: 2 ** 40,
  freeBytes: 9,
  diskLevel: 'full',
  sizeBytes: 8,
  shards: 7,
  leaders: 6,
  snapshotsSending: 1,
  snapshotsReceiving: 2,
  damagedReplicas: [
    { shardId: 4, replicaId: 42 },
    { shardId: 5, replicaId: 0 },
  ],
  reports: [REPORT],
  prophetTerm: 2,
  storesRevision: 8,
  loads: [
    {
      shardId: 4,
      reads: 900,
      writes: 30,
      isUnsplittable: true,
      splitObstacle: 'hot-key',
      hotKey: Uint8Array.of(7),
    },
  ],
  hasIdleCpu: true,
  isCpuBound: true,
  delayMs: 120,
  memoryBytes: 2 ** 33,
  memoryAllowanceBytes: 2 ** 34,
  isComplete: true,
};

const STEPS: protocol.Step[] = [
  { type: 'add-learner', replicaId: 50, storeId: 3 },
  { type: 'promote', replicaId: 50 },
  { type: 'remove', replicaId: 42 },
  { type: 'transfer-leader', replicaId: 50 },
];

const HEARD: protocol.StoreHeartbeatResponse = {
  prophetTerm: 7,
  steps: STEPS.map((step) => ({ shardId: 4, epoch: SHARD.epoch, step })),
  initialShards: [SHARD],
  stores: [1, 2].map((id) => ({ ...descriptorOf(id), incarnation: 7 })),
  storesRevision: 9,
  fullStoreIds: [1, 5],
  splitParts: 3,
  splitObstacle: '',
  isDraining: true,
};

const ROUTES: protocol.RoutesResponse = {
  routes: [
    { shard: SHARD, leader: { replicaId: 41, storeId: 1, term: 8 }, sizeBytes: 9, keys: 2 },
    { shard: { ...SHARD, id: 5, start: utf8('m'), end: EMPTY }, sizeBytes: 0, keys: 0 },
  ],
};

const SAFETY: protocol.SafetyResponse = {
  canRestart: true,
  canForget: false,
  blockers: ['shard 5 would have 1 of 3 voters', 'and 3 more'],
  warnings: ['it takes a while'],
};

/** One member of Prophet: answers while it leads, and keeps what it was asked. */
class Member implements ProphetService {
  readonly asked: unknown[] = [];
  /** What it does instead of answering. */
  refusal: MatrixError | undefined;
  term = 7;

  registerStore(request: protocol.RegisterStoreRequest): Promise<protocol.RegisterStoreResponse> {
    return this.#answer(request, { storeId: 9, initialShards: [SHARD] });
  }

  storeHeartbeat(
    request: protocol.StoreHeartbeatRequest,
  ): Promise<protocol.StoreHeartbeatResponse> {
    return this.#answer(request, { ...HEARD, prophetTerm: this.term });
  }

  allocateIds(request: protocol.AllocateIdsRequest): Promise<protocol.AllocateIdsResponse> {
    return this.#answer(request, { first: 1000 });
  }

  routes(request: protocol.RoutesRequest): Promise<protocol.RoutesResponse> {
    return this.#answer(request, ROUTES);
  }

  stores(): Promise<protocol.StoresResponse> {
    return this.#answer('stores', { stores: [STATUS] });
  }

  cluster(): Promise<protocol.ClusterResponse> {
    return this.#answer('cluster', { ...CLUSTER, prophetTerm: this.term });
  }

  safety(request: protocol.SafetyRequest): Promise<protocol.SafetyResponse> {
    return this.#answer(request, SAFETY);
  }

  drain(request: protocol.DrainRequest): Promise<protocol.Empty> {
    return this.#answer(request, {});
  }

  probeMember(request: protocol.ProbeMemberRequest): Promise<protocol.ProbeMemberResponse> {
    return this.#answer(request, { hasTakenPart: true });
  }

  changeMember(request: protocol.ChangeMemberRequest): Promise<protocol.Empty> {
    return this.#answer(request, {});
  }

  readPolicy(request: protocol.ReadPolicyRequest): Promise<protocol.ReadPolicyResponse> {
    return this.#answer(request, { revision: SAMPLE_POLICY.revision, policy: SAMPLE_POLICY });
  }

  listKeyspaces = () => this.#answer('listKeyspaces', { keyspaces: [] });
  placeKeyspace = (request: unknown) => this.#answer(request, { shard: SHARD });
  lastRevision = (request: unknown) => this.#answer(request, { revision: 5, policyRevision: 3 });
  giveUpKeyspace = (request: unknown) => this.#answer(request, {});
  reportKeyspaces = (request: unknown) =>
    this.#answer(request, { droppedIds: [], narrowingIds: [] });

  preparePolicyChange(): Promise<protocol.PreparePolicyChangeResponse> {
    return this.#answer('preparePolicyChange', { revision: 4, wallMs: 1000 });
  }

  changePolicy(request: protocol.ChangePolicyRequest): Promise<protocol.ChangePolicyResponse> {
    return this.#answer(request, { revision: 5, nodes: [] });
  }

  #answer<Answer>(request: unknown, answer: Answer): Promise<Answer> {
    this.asked.push(request);
    return this.refusal === undefined ? Promise.resolve(answer) : Promise.reject(this.refusal);
  }
}

class TestMembers {
  readonly scheduler = new Scheduler();
  readonly clock = new SimulatedClock({ scheduler: this.scheduler });
  readonly members = [new Member(), new Member(), new Member()];
  readonly dead = new Set<number>();
  readonly calls: number[] = [];
  readonly addressBook = new AddressBook(
    ['c', 'a', 'b'].map((name) => ({ name, address: `member-${name}` })),
  );

  /** `at`: the replica id of the member on the client's own node. */
  client(at?: number): ProphetService {
    const { clock, addressBook } = this;
    return createProphetClient({
      clock,
      addressBook,
      random: new SeededRandom(3),
      transport: { call: (address, request, options) => this.#call(address, request, options) },
      ...(at === undefined
        ? {}
        : { local: { name: 'abc'.charAt(at - 1), prophet: this.member(at) } }),
    });
  }

  member(replicaId: number): Member {
    const member = this.members[replicaId - 1];
    if (member === undefined) throw new Error(`No member ${replicaId}`);
    return member;
  }

  lead(replicaId: number, options: { readonly isHinted: boolean }): void {
    for (const [index, member] of this.members.entries()) {
      const hint = options.isHinted ? { hint: { leader: { replicaId, storeId: 0, term: 7 } } } : {};
      member.refusal =
        index + 1 === replicaId ? undefined : new MatrixError('NOT_LEADER', 'Leads not', hint);
    }
  }

  async settle<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    const mark = (): void => {
      isSettled = true;
    };
    promise.then(mark, mark);
    await this.scheduler.run({ untilMs: this.scheduler.now() + 600_000, until: () => isSettled });
    return promise;
  }

  async #call(address: string, sent: PeerRequestInit, options: CallOptions): Promise<PeerResponse> {
    const replicaId = 'abc'.indexOf(address.slice(-1)) + 1;
    this.calls.push(replicaId);
    await new Promise<void>((resolve) => {
      this.clock.after(1, resolve);
    });
    if (this.dead.has(replicaId)) throw new MatrixError('UNAVAILABLE', `${address} is dead`);
    const frame = ExchangeRequest.encode({ calls: [{ id: 1, request: sent }] });
    const request = ExchangeRequest.decode(frame).calls[0]?.request;
    assert.ok(request);
    const handle = createCallHandler({
      operations: new OperationTable(),
      localStore: () => undefined,
      prophet: () => this.member(replicaId),
      addressBook: this.addressBook,
      onFatal: (error) => assert.fail(String(error)),
    });
    const response = await handle(request, { storeId: 0, address: '' }, options);
    const bytes = ExchangeResponse.encode({ answers: [{ id: 1, response }] });
    const answer = ExchangeResponse.decode(bytes).answers[0]?.response;
    assert.ok(answer);
    if (answer.response.case === 'error') throw fromErrorMessage(answer.response.value);
    return answer;
  }
}

/** Bytes that came over a wire are Buffers here and plain arrays there. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, plain(part)]));
}

describe('ProphetClient', () => {
  test('every request and response round-trips unchanged', async () => {
    const world = new TestMembers();
    world.lead(1, { isHinted: true });
    const client = world.client();
    const registration = {
      store: { ...descriptorOf(3), id: 0 },
      incarnation: 3,
      earlierIncarnations: [2, 1],
      nonce: utf8('nonce'),
    };
    const probe = { name: 'a', nonce: utf8('disk'), replicaId: 9 };
    const change = {
      action: 'replace',
      name: 'b',
      address: '',
      replicaId: 2,
      isForced: false,
    } as const;
    const range = { start: utf8('a'), end: EMPTY, limit: 5 };
    const answers = [
      await world.settle(client.registerStore(registration, 1000)),
      await world.settle(client.storeHeartbeat(HEARTBEAT, 1000)),
      await world.settle(client.allocateIds({ count: 12, splitReason: 'why' }, 1000)),
      await world.settle(client.routes(range, 1000)),
      await world.settle(client.stores({}, 1000)),
      await world.settle(client.cluster({}, 1000)),
      await world.settle(client.safety({ storeId: 5 }, 1000)),
      await world.settle(client.drain({ storeId: 3, cancel: false }, 1000)),
      await world.settle(client.drain({ storeId: 4, cancel: true }, 1000)),
      await world.settle(client.probeMember(probe, 1000)),
    ];
    await world.settle(client.changeMember(change, 1000));
    const asked = [
      registration,
      HEARTBEAT,
      { count: 12, splitReason: 'why' },
      range,
      'stores',
      'cluster',
    ];
    const orders = [
      { storeId: 3, cancel: false },
      { storeId: 4, cancel: true },
    ];
    assert.deepEqual(
      plain(world.member(1).asked),
      plain([...asked, { storeId: 5 }, ...orders, probe, change]),
    );
    const wanted = [
      { storeId: 9, initialShards: [SHARD] },
      HEARD,
      { first: 1000 },
      ROUTES,
      { stores: [STATUS] },
      CLUSTER,
      SAFETY,
      {},
      {},
      { hasTakenPart: true },
    ];
    assert.deepEqual(plain(answers), plain(wanted));
  });

  test('a hint leads to the leader, which is then cached', async () => {
    const world = new TestMembers();
    world.lead(3, { isHinted: true });
    const client = world.client();
    await world.settle(client.cluster({}, 1000));
    await world.settle(client.cluster({}, 1000));
    assert.deepEqual(world.calls, [1, 3, 3]);
  });

  test('lesson 21: a new leader is found after the old one dies, with and without hints', async () => {
    for (const isHinted of [true, false]) {
      const world = new TestMembers();
      world.lead(1, { isHinted });
      const client = world.client();
      await world.settle(client.cluster({}, 1000));
      world.dead.add(1);
      world.lead(3, { isHinted });
      await world.settle(client.cluster({}, world.clock.now() + 1000));
      assert.equal(world.calls.at(-1), 3);
      assert.ok(world.calls.length <= 4);
    }
  });

  test('the local member is called without the network, and the others if it is not the leader', async () => {
    const world = new TestMembers();
    world.lead(2, { isHinted: true });
    const client = world.client(2);
    await world.settle(client.cluster({}, 1000));
    assert.deepEqual(
      world.calls.filter((replicaId) => replicaId === 2),
      [],
    );
    world.lead(1, { isHinted: true });
    await world.settle(client.cluster({}, 1000));
    assert.equal(world.calls.at(-1), 1);
  });

  test('a response from a deposed leader is dropped', async () => {
    const world = new TestMembers();
    world.lead(1, { isHinted: false });
    const client = world.client();
    world.member(1).term = 8;
    await world.settle(client.cluster({}, 1000));
    world.member(1).term = 7;
    world.member(2).refusal = undefined;
    world.member(2).term = 9;
    const { prophetTerm } = await world.settle(client.cluster({}, 1000));
    assert.equal(prophetTerm, 9);
  });

  test('an error that every member would return is not retried', async () => {
    const world = new TestMembers();
    world.lead(1, { isHinted: false });
    world.member(1).refusal = new MatrixError('PRECONDITION_FAILED', 'Three stores are needed');
    await assert.rejects(
      world.settle(world.client().drain({ storeId: 1, cancel: false }, 1000)),
      (error) => error instanceof MatrixError && error.text === 'Three stores are needed',
    );
    assert.deepEqual(world.calls, [1]);
  });

  test('members are retried with a backoff until the deadline', async () => {
    const world = new TestMembers();
    for (const replicaId of [1, 2, 3]) world.dead.add(replicaId);
    const asking = world.settle(world.client().cluster({}, 5000));
    await assert.rejects(
      asking,
      (error) => error instanceof MatrixError && error.code === 'TIMEOUT',
    );
    assert.ok(world.clock.now() >= 5000);
    assert.ok(world.calls.length > 10 && world.calls.length < 200, `${world.calls.length} calls`);
  });

  test('member ids follow the order of the member names', () => {
    const { addressBook } = new TestMembers();
    assert.deepEqual(
      addressBook.members.map(({ replicaId, name }) => [replicaId, name]),
      [
        [1, 'a'],
        [2, 'b'],
        [3, 'c'],
      ],
    );
    assert.equal(addressBook.memberAddress(2), 'member-b');
    assert.equal(addressBook.memberAddress(4), undefined);
  });
});
