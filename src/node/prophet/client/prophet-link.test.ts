import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import type { Start } from '../../../lib/kernel/cluster/incarnation.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { descriptorOf, TestCluster } from '../../core/routing/testing/test-cluster.ts';
import type * as protocol from '../protocol.ts';
import { AddressBook } from './address-book.ts';
import type { ProphetService } from './prophet-calls.ts';
import { type LinkIdentity, ProphetLink, type StoreUpdates } from './prophet-link.ts';

const NOT_ASKED = (): Promise<never> => Promise.reject(new Error('Not asked in these tests'));

/** A link of store 1 to a Prophet that the test plays. */
class TestLink {
  readonly cluster = new TestCluster();
  readonly store = this.cluster.store(1);
  readonly addressBook = new AddressBook([]);
  readonly heartbeats: protocol.StoreHeartbeatRequest[] = [];
  readonly registrations: protocol.RegisterStoreRequest[] = [];
  readonly fatal: unknown[] = [];
  news: StoreUpdates | undefined;
  answer: Partial<protocol.StoreHeartbeatResponse> = {};
  failure: MatrixError | undefined;
  probe: () => Promise<void> = () => Promise.resolve();
  start: Start = { incarnation: 4, earlier: [3] };
  readonly link = new ProphetLink({
    clock: this.cluster.clock,
    random: this.cluster.random,
    observer: NOOP_OBSERVER,
    prophet: this.#prophet(),
    addressBook: this.addressBook,
    descriptor: descriptorOf(0),
    supportedVersion: 2,
    identity: this.#identity(),
    measure: async () => ({
      capacityBytes: 1000,
      freeBytes: 600,
      diskLevel: 'crowded',
      snapshotsSending: 1,
      snapshotsReceiving: 2,
    }),
    onStoreUpdates: ({ stores, fullStoreIds, isDraining }) => {
      this.news = { stores, fullStoreIds, isDraining };
    },
    onFatal: (error) => {
      this.fatal.push(error);
    },
  });

  #identity(): LinkIdentity {
    const world = this;
    return {
      get start() {
        return world.start;
      },
      nonce: utf8('disk'),
      probeDisk: () => world.probe(),
    };
  }

  reportedIds(): number[][] {
    return this.heartbeats.map(({ reports }) => reports.map(({ shard }) => shard.id));
  }

  #prophet(): ProphetService {
    return {
      registerStore: (request) => {
        this.registrations.push(request);
        return this.#reply({ storeId: 1, initialShards: [] });
      },
      storeHeartbeat: (request) => {
        this.heartbeats.push(request);
        const nothing = { steps: [], initialShards: [], stores: [], fullStoreIds: [] };
        const response = { prophetTerm: 3, storesRevision: 0, ...nothing, isDraining: false };
        return this.#reply({ ...response, ...this.answer });
      },
      allocateIds: ({ count }) => this.#reply({ first: 500 + count }),
      routes: NOT_ASKED,
      stores: NOT_ASKED,
      cluster: NOT_ASKED,
      safety: NOT_ASKED,
      drain: NOT_ASKED,
      probeMember: NOT_ASKED,
      changeMember: NOT_ASKED,
      readPolicy: NOT_ASKED,
      preparePolicyChange: NOT_ASKED,
      changePolicy: NOT_ASKED,
      listKeyspaces: NOT_ASKED,
      placeKeyspace: NOT_ASKED,
      lastRevision: NOT_ASKED,
      giveUpKeyspace: NOT_ASKED,
      reportKeyspaces: NOT_ASKED,
    };
  }

  #reply<Answer>(answer: Answer): Promise<Answer> {
    return this.failure === undefined ? Promise.resolve(answer) : Promise.reject(this.failure);
  }
}

/** Each number with which it registered, and with which it spoke. */
function incarnationsIn({ registrations, heartbeats }: TestLink): number[][] {
  return [registrations, heartbeats].map((requests) => [
    ...new Set(requests.map(({ incarnation }) => incarnation)),
  ]);
}

describe('ProphetLink', () => {
  test('registration is retried until Prophet responds', async () => {
    const world = new TestLink();
    world.failure = new MatrixError('TIMEOUT', 'Nobody leads');
    const registering = world.link.register();
    await world.cluster.pass(5000);
    world.failure = undefined;
    const { storeId } = await world.cluster.settle(registering);
    assert.equal(storeId, 1);
    assert.ok(world.registrations.length > 3);
    assert.equal(new Set(world.registrations.map(({ nonce }) => nonce)).size, 1);
  });

  test('a process with a new incarnation registers again before it sends more heartbeats', async () => {
    const world = new TestLink();
    const next = { incarnation: 9, earlier: [4, 3] };
    world.link.start(world.store);
    await world.cluster.pass(5000);
    assert.deepEqual(incarnationsIn(world), [[4], [4]]);
    world.start = next;
    world.failure = new MatrixError('TIMEOUT', 'Nobody leads');
    await world.cluster.pass(5000);
    world.failure = undefined;
    await world.cluster.pass(3000);
    assert.deepEqual(incarnationsIn(world), [
      [4, 9],
      [4, 9],
    ]);
    assert.deepEqual(world.registrations.at(-1)?.earlierIncarnations, next.earlier);
    assert.deepEqual(world.fatal, []);
  });

  test('registration of a removed store fails without a retry', async () => {
    const world = new TestLink();
    world.failure = new MatrixError('STORE_REMOVED', 'Store was removed');
    await assert.rejects(
      world.cluster.settle(world.link.register()),
      (error) => error instanceof MatrixError && error.code === 'STORE_REMOVED',
    );
    assert.equal(world.registrations.length, 1);
  });

  test('a heartbeat carries the revision of the store list, which is kept if a response omits it', async () => {
    const world = new TestLink();
    const stores = [{ ...descriptorOf(2), incarnation: 5 }];
    world.answer = { stores, storesRevision: 7 };
    world.link.start(world.store);
    await world.cluster.pass(100);
    world.answer = { storesRevision: 7 };
    await world.cluster.pass(1000);
    assert.deepEqual(
      world.heartbeats.map(({ prophetTerm, storesRevision }) => `${prophetTerm}/${storesRevision}`),
      ['0/0', '3/7'],
    );
    assert.deepEqual(world.news?.stores, stores);
  });

  test('the first heartbeat is complete, and later ones report only changes', async () => {
    const world = new TestLink();
    const first = world.cluster.addShard({ id: 1, end: utf8('m') }, 1);
    world.cluster.addShard({ id: 2, start: utf8('m') }, 1);
    world.cluster.addShard({ id: 3, start: utf8('x') }, 2);
    world.link.start(world.store);
    await world.cluster.pass(60);
    assert.deepEqual(world.reportedIds(), [[1, 2]]);
    assert.equal(world.heartbeats[0]?.isComplete, true);
    assert.equal(world.heartbeats[0]?.shards, 3);
    assert.equal(world.heartbeats[0]?.leaders, 2);
    await world.cluster.pass(2000);
    assert.deepEqual(world.reportedIds().slice(1), [[], []]);
    first.term += 1;
    world.link.onShardChanged(1);
    await world.cluster.pass(55);
    assert.deepEqual(world.reportedIds().at(-1), [1]);
    await world.cluster.pass(10_000);
    assert.ok(world.heartbeats.slice(1).some(({ isComplete }) => isComplete));
  });

  test('an unhealthy replica is reported in every heartbeat', async () => {
    const world = new TestLink();
    world.cluster.addShard({ id: 1 }, 1);
    world.link.start(world.store);
    await world.cluster.pass(60);
    world.store.health = [{ replicaId: 12, downMs: 100, isPending: false }];
    await world.cluster.pass(2000);
    assert.deepEqual(world.reportedIds(), [[1], [1], [1]]);
    assert.equal(world.heartbeats[1]?.reports[0]?.health[0]?.downSeconds, 1);
  });

  test('lesson 23: every heartbeat reports a bounded number of corrupt replicas', async () => {
    const world = new TestLink();
    const { meta } = world.cluster.addShard({ id: 1 }, 1);
    world.link.start(world.store);
    await world.cluster.pass(60);
    const damaged = (id: number, replicaId: number) => {
      return { meta: { ...meta, id }, replicaId, reason: 'a flipped bit' };
    };
    world.store.damaged = [damaged(4, 44), damaged(5, 0)];
    await world.cluster.pass(2000);
    const told = [
      { shardId: 4, replicaId: 44 },
      { shardId: 5, replicaId: 0 },
    ];
    const heard = world.heartbeats.map(({ damagedReplicas }) => damagedReplicas);
    assert.deepEqual(heard, [[], told, told]);
    world.store.damaged = Array.from({ length: 10_000 }, (_, id) => damaged(id, id));
    await world.cluster.pass(1000);
    assert.equal(world.heartbeats.at(-1)?.damagedReplicas.length, 4096);
  });

  test('lesson 21: a new Prophet leader immediately receives a complete heartbeat', async () => {
    const world = new TestLink();
    world.cluster.addShard({ id: 1 }, 1);
    world.link.start(world.store);
    await world.cluster.pass(500);
    world.answer = { prophetTerm: 4 };
    await world.cluster.pass(700);
    assert.deepEqual(
      world.heartbeats.map(({ isComplete }) => isComplete),
      [true, false, true],
    );
  });

  test('a lost report is sent again', async () => {
    const world = new TestLink();
    const group = world.cluster.addShard({ id: 1 }, 1);
    world.link.start(world.store);
    await world.cluster.pass(60);
    group.term += 1;
    world.failure = new MatrixError('TIMEOUT', 'Lost');
    await world.cluster.pass(1000);
    world.failure = undefined;
    await world.cluster.pass(1000);
    assert.deepEqual(world.reportedIds(), [[1], [1], [1]]);
    assert.deepEqual(world.fatal, []);
  });

  test('lesson 15: a store whose disk hangs or fails stops sending heartbeats', async () => {
    const world = new TestLink();
    let release = (): void => {};
    world.probe = () =>
      new Promise((resolve) => {
        release = resolve;
      });
    world.link.start(world.store);
    await world.cluster.pass(20_000);
    assert.equal(world.heartbeats.length, 0);
    world.probe = () => Promise.reject(new Error('No space left on device'));
    release();
    await world.cluster.pass(100);
    assert.equal(world.heartbeats.length, 1, 'What was probed before may still be said');
    await world.cluster.pass(5000);
    assert.equal(world.heartbeats.length, 1);
    assert.deepEqual(world.fatal, []);
    world.probe = () => Promise.resolve();
    await world.cluster.pass(1000);
    assert.equal(world.heartbeats.length, 2);
  });

  test('the steps, initial shards and addresses in a response are dispatched to their consumers', async () => {
    const world = new TestLink();
    const { meta } = world.cluster.addShard({ id: 1 }, 1);
    const foreign = {
      ...meta,
      id: 2,
      replicas: [{ replicaId: 29, storeId: 9, role: 'voter' }],
    } as const;
    world.answer = {
      steps: [
        { shardId: 1, epoch: meta.epoch, step: { type: 'add-learner', replicaId: 90, storeId: 3 } },
        { shardId: 1, epoch: meta.epoch, step: { type: 'transfer-leader', replicaId: 12 } },
      ],
      initialShards: [meta, foreign],
      stores: [{ ...descriptorOf(7), incarnation: 1 }],
    };
    world.link.start(world.store);
    await world.cluster.pass(60);
    const { epoch } = meta;
    assert.deepEqual(world.store.steps, [
      {
        type: 'conf-change',
        shardId: 1,
        change: { type: 'add-learner', epoch, replicaId: 90, storeId: 3 },
      },
      { type: 'transfer-leader', shardId: 1, epoch, to: 12 },
    ]);
    assert.deepEqual(world.store.created, [meta]);
    assert.equal(world.addressBook.addressOf(7), 'store7');
  });

  test('heartbeats are more frequent for a while after a step', async () => {
    const world = new TestLink();
    const { epoch } = world.cluster.addShard({ id: 1 }, 1).meta;
    world.answer = {
      steps: [{ shardId: 1, epoch, step: { type: 'transfer-leader', replicaId: 12 } }],
    };
    world.link.start(world.store);
    await world.cluster.pass(60);
    world.answer = {};
    await world.cluster.pass(2440);
    assert.ok(world.heartbeats.splice(0).length > 10);
    await world.cluster.pass(3000);
    assert.equal(world.heartbeats.length, 3);
  });

  test('a fenced store exits with a clear message and sends no more heartbeats', async () => {
    const world = new TestLink();
    world.link.start(world.store);
    world.failure = new MatrixError('STORE_MISMATCH', 'A newer process runs', { retry: 'no' });
    await world.cluster.pass(5000);
    assert.equal(world.registrations.length + world.heartbeats.length, 1);
    const [error] = world.fatal;
    assert.ok(error instanceof MatrixError);
    assert.equal(error.text, 'Store 1 must stop: A newer process runs');
  });

  test('a STORE_MISMATCH from a node of another cluster does not fence the store', async () => {
    const world = new TestLink();
    world.link.start(world.store);
    world.failure = new MatrixError('STORE_MISMATCH', 'Peer is of another cluster');
    await world.cluster.pass(3000);
    assert.deepEqual(world.fatal, []);
    assert.ok(world.heartbeats.length > 1);
  });

  test('ids are allocated by Prophet, and a closed link sends no heartbeats', async () => {
    const world = new TestLink();
    world.link.start(world.store);
    assert.equal(await world.cluster.settle(world.link.allocateIds(3)), 503);
    world.link.close();
    await world.cluster.pass(5000);
    assert.equal(world.heartbeats.length, 0);
  });
});

describe('AddressBook', () => {
  test('lesson 21: the address that a store announced is used until Prophet supplies one', () => {
    const book = new AddressBook([]);
    book.observe(2, 'heard:1');
    book.observe(0, 'nobody:1');
    assert.equal(book.addressOf(2), 'heard:1');
    assert.equal(book.addressOf(0), undefined);
    book.learn([descriptorOf(2)]);
    book.observe(2, 'late:1');
    assert.equal(book.addressOf(2), 'store2');
  });

  test("Prophet's list replaces the known addresses, and an empty list is ignored", () => {
    const book = new AddressBook([]);
    book.learn([descriptorOf(2), descriptorOf(3)]);
    book.learn([descriptorOf(3)]);
    book.learn([]);
    assert.equal(book.addressOf(2), undefined);
    assert.equal(book.addressOf(3), 'store3');
    assert.throws(() => book.requireAddress(2), MatrixError);
  });
});
