import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { KeyWrite } from '../../../lib/api/kv/kv-types.ts';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import type { Place } from '../../../lib/kernel/place.ts';
import { AddressBook } from '../../prophet/client/address-book.ts';
import { Admission } from '../../server/admission.ts';
import { descriptorOf, TestCluster } from './testing/test-cluster.ts';

const KEY = utf8('key');
const VALUE = utf8('value');
const WRITE = { key: KEY, value: VALUE };

/** The error that a promise rejects with. */
async function failureOf(promise: Promise<unknown>): Promise<MatrixError> {
  try {
    await promise;
  } catch (error) {
    if (error instanceof MatrixError) return error;
    throw error;
  }
  throw new Error('Expected a failure');
}

function batched(key: string): KeyWrite {
  return { type: 'put', key: utf8(key), value: VALUE };
}

describe('Router', () => {
  test('a node without replicas serves reads and writes through the leader', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 2);
    const router = cluster.router();
    const context = { deadline: 5000 };
    const written = await cluster.settle(router.put(WRITE, context));
    assert.deepEqual(written, { applied: true, existed: false, version: 1 });
    const read = await cluster.settle(router.get(KEY, context));
    assert.ok(read.found);
    assert.equal(Buffer.from(read.value).toString(), 'value');
    const deleted = await cluster.settle(router.delete({ key: KEY }, context));
    assert.equal(deleted.existed, true);
    assert.deepEqual(await cluster.settle(router.get(KEY, context)), { found: false });
    assert.deepEqual(cluster.calls, [2, 2, 2, 2]);
    assert.equal(cluster.prophetAsked, 1);
  });

  test('clients are directed to the client port, or to the peer port if no other is known', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 2);
    for (const [httpAddress, expected] of [
      ['users2:8080', 'users2:8080'],
      ['', 'store2'],
    ] as const) {
      const addressBook = new AddressBook([]);
      addressBook.learn([1, 2, 3].map((id) => ({ ...descriptorOf(id), httpAddress })));
      const router = cluster.router({ addressBook });
      const told: string[] = [];
      const onForwarded = ({ address }: Place): void => void told.push(address);
      await cluster.settle(router.get(KEY, { deadline: 5000, onForwarded }));
      const everywhere = { start: EMPTY, end: EMPTY, limit: 9 };
      const places = await cluster.settle(router.core.places(everywhere, { deadline: 5000 }));
      assert.deepEqual([...told, ...places.map(({ address }) => address)], [expected, expected]);
    }
  });

  test('a local leader is called without using the network', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 2);
    cluster.prophetRoutes = 'away';
    await cluster.settle(cluster.router({ at: 2 }).put(WRITE, { deadline: 5000 }));
    assert.deepEqual(cluster.calls, []);
    assert.equal(cluster.prophetAsked, 0);
  });

  test('a local follower supplies the leader, so one call is enough', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 2);
    await cluster.settle(cluster.router({ at: 3 }).get(KEY, { deadline: 5000 }));
    assert.deepEqual(cluster.calls, [2]);
  });

  test('lesson 10: a cache that is ten splits out of date needs at most three attempts', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    const router = cluster.router();
    await cluster.settle(router.get(utf8('a'), { deadline: 5000 }));
    for (let cut = 0; cut < 10; cut += 1) {
      const left = cluster.split(group, utf8(`k${cut}`), 100 + cut);
      cluster.elect(left, 1 + (cut % 3));
    }
    cluster.prophetRoutes = 'away';
    for (const key of ['a', 'k3x', 'k8', 'zz']) {
      cluster.calls.length = 0;
      await cluster.settle(router.put({ key: utf8(key), value: VALUE }, { deadline: 5000 }));
      assert.ok(cluster.calls.length <= 3, `${key} took ${cluster.calls.length} tries`);
    }
  });

  test('lesson 10: a shard is found even if Prophet does not know of its split yet', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    const old = { ...group };
    cluster.split(group, utf8('m'), 2);
    cluster.prophetRoutes = () => [old];
    const router = cluster.router();
    await cluster.settle(router.get(utf8('x'), { deadline: 5000 }));
    await cluster.settle(router.get(utf8('a'), { deadline: cluster.clock.now() + 1000 }));
  });

  test('a route with the maximum generation does not hide the shard, even if Prophet repeats it', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 2);
    const epoch = { generation: Number.MAX_SAFE_INTEGER, confVersion: 1 };
    cluster.prophetRoutes = () => [{ ...group, meta: { ...group.meta, epoch } }];
    const router = cluster.router();
    for (let write = 0; write < 3; write += 1) {
      const written = await cluster.settle(
        router.put(WRITE, { deadline: cluster.clock.now() + 5000 }),
      );
      assert.equal(written.applied, true);
    }
    assert.equal(cluster.prophetAsked, 1);
  });

  test('a new leader is found through the hint from the old one', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    const router = cluster.router();
    await cluster.settle(router.get(KEY, { deadline: 5000 }));
    cluster.elect(group, 3);
    cluster.prophetRoutes = 'away';
    cluster.calls.length = 0;
    await cluster.settle(router.get(KEY, { deadline: 5000 }));
    await cluster.settle(router.get(KEY, { deadline: 5000 }));
    assert.deepEqual(cluster.calls, [1, 3, 3]);
  });

  test('lesson 21: a dead leader adds little delay once another is elected, even without Prophet', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    const router = cluster.router();
    await cluster.settle(router.put(WRITE, { deadline: 5000 }));
    cluster.prophetRoutes = 'away';
    cluster.dead.add(1);
    for (const storeId of [2, 3]) cluster.store(storeId).freeze({ ...group, leaderStoreId: 0 });
    const startedAt = cluster.clock.now();
    cluster.clock.after(1500, () => {
      for (const storeId of [2, 3]) cluster.store(storeId).frozen.clear();
      cluster.elect(group, 3);
    });
    await cluster.settle(router.put(WRITE, { deadline: startedAt + 10_000 }));
    assert.ok(
      cluster.clock.now() - startedAt < 1500 + 150,
      `took ${cluster.clock.now() - startedAt}`,
    );
    assert.equal(group.applied, 2);
  });

  test('an unresponsive leader costs one attempt, not the deadline, and later callers skip it', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    const router = cluster.router();
    await cluster.settle(router.get(KEY, { deadline: 5000 }));
    cluster.silent.add(1);
    cluster.elect(group, 2);
    const startedAt = cluster.clock.now();
    await cluster.settle(router.get(KEY, { deadline: startedAt + 10_000 }));
    assert.ok(cluster.clock.now() - startedAt < 1300);
    await cluster.pass(3000);
    cluster.calls.length = 0;
    await cluster.settle(router.get(KEY, { deadline: cluster.clock.now() + 10_000 }));
    assert.deepEqual(cluster.calls, [2], 'The leader that responded is cached');
  });

  test('reads of an unreachable shard release their reserved memory', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    const router = cluster.router();
    await cluster.settle(router.put(WRITE, { deadline: 5000 }));
    for (const storeId of [1, 2, 3]) cluster.silent.add(storeId);
    const limits = { requestsInFlightMax: 1000, bodyBytesInFlightMax: 20 * 2 ** 20 };
    const admission = new Admission(limits, { clock: cluster.clock, observer: NOOP_OBSERVER });
    const account = admission.openClient(() => {});
    const deadline = cluster.clock.now() + 10_000;
    const reads = Array.from({ length: 20 }, () =>
      failureOf(router.get(KEY, { deadline, budget: account.enter(0).reads })),
    );
    assert.ok(admission.responseBytes > 0);
    // Each of the three replicas takes one attempt timeout to be found unreachable.
    await cluster.pass(5000);
    assert.equal(admission.responseBytes, 0);
    for (const { code } of await cluster.settle(Promise.all(reads))) assert.equal(code, 'TIMEOUT');
  });

  test('a store that did not respond for one shard is tried last for all others', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    const left = cluster.split(group, utf8('m'), 2);
    const router = cluster.router();
    await cluster.settle(router.get(utf8('a'), { deadline: 5000 }));
    cluster.prophetRoutes = 'away';
    cluster.silent.add(1);
    cluster.elect(group, 2);
    cluster.elect(left, 2);
    await cluster.settle(router.get(utf8('z'), { deadline: cluster.clock.now() + 10_000 }));
    const startedAt = cluster.clock.now();
    await cluster.settle(router.get(utf8('a'), { deadline: startedAt + 10_000 }));
    assert.ok(cluster.clock.now() - startedAt < 50);
  });

  test('a leader with an unknown address is tried first as soon as its address is known', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 2);
    const addressBook = new AddressBook([]);
    addressBook.learn([1, 3].map(descriptorOf));
    const reading = cluster.router({ addressBook }).get(KEY, { deadline: 5000 });
    await cluster.pass(500);
    const before = cluster.calls.length;
    assert.ok(before > 0);
    addressBook.learn([1, 2, 3].map(descriptorOf));
    await cluster.settle(reading);
    assert.deepEqual(cluster.calls.slice(before), [2]);
  });

  test('a shard whose replicas have all moved is found through Prophet', async () => {
    const cluster = new TestCluster([1, 2, 3, 4, 5]);
    const group = cluster.addShard({ id: 1 }, 1);
    const router = cluster.router();
    await cluster.settle(router.get(KEY, { deadline: 5000 }));
    const replicas = [4, 5].map((storeId) => ({
      replicaId: storeId,
      storeId,
      role: 'voter' as const,
    }));
    group.meta = { ...group.meta, replicas, epoch: { generation: 1, confVersion: 9 } };
    cluster.elect(group, 5);
    const startedAt = cluster.clock.now();
    await cluster.settle(router.get(KEY, { deadline: startedAt + 5000 }));
    assert.ok(cluster.clock.now() - startedAt < 200);
    assert.equal(cluster.calls.at(-1), 5);
  });

  test('lesson 4: a write whose response is lost is retried with the same stamp and applied once', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    cluster.store(1).mishaps.push('lost-answer');
    const result = await cluster.settle(cluster.router().put(WRITE, { deadline: 10_000 }));
    assert.deepEqual(result, { applied: true, existed: false, version: 1 });
    assert.equal(group.applied, 1);
  });

  test('lesson 4: a retry that crosses a split is still applied once', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    cluster.store(1).mishaps.push('lost-answer');
    const writing = cluster.router().put(WRITE, { deadline: 10_000 });
    await cluster.pass(500);
    const left = cluster.split(group, utf8('m'), 2);
    const result = await cluster.settle(writing);
    assert.deepEqual(result, { applied: true, existed: false, version: 1 });
    assert.equal(left.applied, 0);
  });

  test('a batch goes to the shard of its first key, and all of it is written', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1, end: utf8('m') }, 1);
    cluster.addShard({ id: 2, start: utf8('m') }, 2);
    const router = cluster.router();
    const context = { deadline: 5000 };
    const writes = [batched('n'), batched('o'), { type: 'delete', key: utf8('p') }] as const;
    const result = await cluster.settle(router.batch(writes, context));
    const one = { conditionHeld: true, existed: false, version: 1 };
    assert.deepEqual(result, { applied: true, results: [one, one, one] });
    assert.deepEqual(cluster.calls, [2]);
    const read = await cluster.settle(router.get(utf8('o'), context));
    assert.ok(read.found);
  });

  test('lesson 4: a batch whose response is lost is applied once, even after a split', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    cluster.store(1).mishaps.push('lost-answer');
    const writing = cluster.router().batch([batched('a'), batched('z')], { deadline: 10_000 });
    await cluster.pass(500);
    const left = cluster.split(group, utf8('m'), 2);
    assert.equal((await cluster.settle(writing)).applied, true);
    assert.deepEqual([group.applied, left.applied], [1, 0]);
  });

  test('lesson 4: after an unknown outcome, a later rejection does not report the write as not applied', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    cluster.store(1).mishaps.push('lost-answer', new MatrixError('DISK_FULL', 'No space'));
    const error = await failureOf(
      cluster.settle(cluster.router().put(WRITE, { deadline: 10_000 })),
    );
    assert.equal(error.outcome, 'unknown');
    assert.equal(group.applied, 1);
  });

  test('lesson 4: a timeout reports not applied if no attempt may have been applied', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    for (const storeId of [1, 2, 3]) cluster.dead.add(storeId);
    const error = await failureOf(cluster.settle(cluster.router().put(WRITE, { deadline: 3000 })));
    assert.equal(error.code, 'TIMEOUT');
    assert.equal(error.outcome, 'not-applied');
    assert.ok(cluster.clock.now() >= 3000 && cluster.clock.now() < 3100);
  });

  test('lesson 4: a timeout while a store is unresponsive reports an unknown outcome', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    for (const storeId of [1, 2, 3]) cluster.silent.add(storeId);
    const error = await failureOf(cluster.settle(cluster.router().put(WRITE, { deadline: 3000 })));
    assert.equal(error.code, 'TIMEOUT');
    assert.equal(error.outcome, 'unknown');
    assert.ok(cluster.clock.now() < 3100);
  });

  test('an expired session is renewed when nothing can have been applied', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    const router = cluster.router();
    group.floor = new Uint8Array(16).fill(0x10);
    const result = await cluster.settle(router.put(WRITE, { deadline: 5000 }));
    assert.equal(result.applied, true);
    cluster.calls.length = 0;
    await cluster.settle(router.put(WRITE, { deadline: 5000 }));
    assert.equal(cluster.calls.length, 1, 'The renewed session is kept');
  });

  test('a session that expires after an unknown outcome is renewed, and the outcome stays unknown', async () => {
    const cluster = new TestCluster();
    const group = cluster.addShard({ id: 1 }, 1);
    const router = cluster.router();
    cluster.store(1).mishaps.push('lost-answer');
    const writing = failureOf(router.put(WRITE, { deadline: 10_000 }));
    await cluster.pass(500);
    group.floor = new Uint8Array(16).fill(0x10);
    group.sessions.clear();
    const error = await cluster.settle(writing);
    assert.equal(error.code, 'OUTCOME_UNKNOWN');
    assert.equal(group.applied, 1);
    await cluster.settle(router.put(WRITE, { deadline: cluster.clock.now() + 1000 }));
    assert.equal(group.applied, 2);
  });

  test('a non-retryable error is returned immediately', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    cluster.store(1).mishaps.push(new MatrixError('INVALID_ARGUMENT', 'Stale duplicate'));
    const error = await failureOf(cluster.settle(cluster.router().put(WRITE, { deadline: 5000 })));
    assert.equal(error.code, 'INVALID_ARGUMENT');
    assert.deepEqual(cluster.calls, [1]);
  });

  test('a busy leader is retried after a backoff, and no other replica is tried', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    const busy = new MatrixError('OVERLOADED', 'Busy', { retryAfterMs: 300 });
    cluster.store(1).mishaps.push(busy, busy);
    await cluster.settle(cluster.router().put(WRITE, { deadline: 5000 }));
    assert.deepEqual(cluster.calls, [1, 1, 1]);
    assert.ok(cluster.clock.now() >= 600);
  });

  test('an abort after the request was sent returns immediately with an unknown outcome', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    for (const storeId of [1, 2, 3]) cluster.silent.add(storeId);
    const controller = new AbortController();
    const router = cluster.router();
    cluster.clock.after(100, () => controller.abort());
    const context = { deadline: 60_000, signal: controller.signal };
    const error = await failureOf(cluster.settle(router.put(WRITE, context)));
    assert.equal(error.outcome, 'unknown');
    assert.ok(cluster.clock.now() < 110);
    assert.equal(router.core.inFlight, 0);
  });

  test('an abort before the request was sent reports not applied', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    for (const storeId of [1, 2, 3]) cluster.dead.add(storeId);
    const controller = new AbortController();
    cluster.clock.after(500, () => controller.abort());
    const context = { deadline: 60_000, signal: controller.signal };
    const error = await failureOf(cluster.settle(cluster.router().put(WRITE, context)));
    assert.equal(error.outcome, 'not-applied');
    assert.ok(cluster.clock.now() < 510);
  });

  test('requests beyond the limit are rejected without using the network', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    const router = cluster.router({ limits: { requestsInFlight: 2 } });
    const context = { deadline: 5000 };
    const admitted = [router.get(KEY, context), router.get(KEY, context)];
    const error = await failureOf(router.get(KEY, context));
    assert.equal(error.code, 'OVERLOADED');
    await cluster.settle(Promise.all(admitted));
    await cluster.settle(router.get(KEY, context));
  });

  test('concurrent requests for an uncached key share one Prophet lookup', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    const router = cluster.router();
    const reads = Array.from({ length: 50 }, () => router.get(KEY, { deadline: 5000 }));
    await cluster.settle(Promise.all(reads));
    assert.equal(cluster.prophetAsked, 1);
  });

  test('requests wait for a cluster that is just starting', async () => {
    const cluster = new TestCluster();
    cluster.clock.after(700, () => cluster.addShard({ id: 1 }, 1));
    const result = await cluster.settle(cluster.router().put(WRITE, { deadline: 5000 }));
    assert.equal(result.applied, true);
  });

  test('a bug in the store is not treated as a rejection', async () => {
    const cluster = new TestCluster();
    cluster.addShard({ id: 1 }, 1);
    const store = cluster.store(1);
    store.get = () => Promise.reject(new TypeError('A bug'));
    await assert.rejects(
      cluster.settle(cluster.router({ at: 1 }).get(KEY, { deadline: 5000 })),
      TypeError,
    );
  });
});
