import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import { Scheduler } from '../../../../test/sim/world/scheduler.ts';
import { SimulatedClock } from '../../../../test/sim/world/simulated-clock.ts';
import { keyspaceKey } from '../../../lib/api/keyspace/keyspace-name.ts';
import { keyAfter } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import { TestCluster } from '../../core/routing/testing/test-cluster.ts';
import type { HashClaim, ReplicaHashes } from '../../core/store/hashes/hash-checks.ts';
import type { HashResult } from '../../core/store/hashes/state-hashes.ts';
import { ConsistencyChecker } from './consistency-checker.ts';

const INTERVAL_MS = 10_000;
const INDEX = 77;
const GOOD = Buffer.from('good');
const BAD = Buffer.from('bad');

let scheduler: Scheduler;
let cluster: TestCluster;
let computed: number[];
let verified: HashClaim[];
let asked: number;
/** What each store says of its replica; a store that is not here cannot be reached. */
let answers: Map<number, () => HashResult>;

beforeEach(() => {
  scheduler = new Scheduler();
  cluster = new TestCluster([1, 2, 3]);
  computed = [];
  verified = [];
  asked = 0;
  answers = new Map([1, 2, 3].map((id) => [id, () => done(GOOD)]));
});

function done(hash: Uint8Array): HashResult {
  return { type: 'done', hash };
}

function patrol(intervalMs = INTERVAL_MS, isUrgent = false): ConsistencyChecker {
  const hashes: ReplicaHashes = {
    compute: async (shardId) => {
      computed.push(shardId);
      return INDEX;
    },
    at: () => answers.get(1)?.() ?? { type: 'unknown' },
    verify: async (claim) => {
      verified.push(claim);
    },
  };
  const built = new ConsistencyChecker({
    clock: new SimulatedClock({ scheduler }),
    random: new SeededRandom(1),
    observer: NOOP_OBSERVER,
    localStore: () => cluster.store(1),
    hashes,
    caller: async (storeId, { index }) => {
      asked += 1;
      assert.equal(index, INDEX);
      const answer = answers.get(storeId);
      if (answer === undefined) throw new MatrixError('UNAVAILABLE', 'The store is away');
      return answer();
    },
    intervalMs,
    isUrgent,
  });
  built.start();
  return built;
}

function run(untilMs: number): Promise<boolean> {
  return scheduler.run({ untilMs });
}

describe('the consistency checker', () => {
  test('checks each shard that its store leads once per interval', async () => {
    cluster.addShard({ id: 4, end: Buffer.from('m') });
    cluster.addShard({ id: 5, start: Buffer.from('m') });
    const built = patrol();
    await run(INTERVAL_MS * 5);
    for (const id of [4, 5]) {
      const times = computed.filter((shardId) => shardId === id).length;
      assert.ok(times >= 4 && times <= 5, `shard ${id} was compared ${times} times`);
    }
    assert.deepEqual(verified, []);
    built.close();
  });

  test('checks a shard within minutes after an upgrade, until its replicas match', async () => {
    const minute = 60_000;
    cluster.addShard({ id: 4 });
    answers.delete(3);
    const built = patrol(24 * 60 * minute, true);
    await run(21 * minute);
    const incomplete = computed.length;
    assert.ok(incomplete >= 2, `compared ${incomplete} times`);
    answers.set(3, () => done(GOOD));
    await run(120 * minute);
    assert.equal(computed.length, incomplete + 1);
    built.close();
  });

  test('skips shards that another store leads, and all shards when it is disabled', async () => {
    cluster.addShard({ id: 4 }, 2);
    const built = patrol();
    await run(INTERVAL_MS * 3);
    built.close();
    cluster.addShard({ id: 5 });
    patrol(0).close();
    await run(INTERVAL_MS * 6);
    assert.deepEqual(computed, []);
  });

  test('marks a replica that differs from the majority as corrupt, even its own', async () => {
    for (const wrong of [1, 3]) {
      cluster = new TestCluster([1, 2, 3]);
      cluster.addShard({ id: 4 });
      answers.set(wrong, () => done(BAD));
      const built = patrol();
      const claims = verified.length;
      await run(scheduler.now() + INTERVAL_MS * 1.5);
      assert.ok(verified.length > claims);
      assert.deepEqual(verified.at(-1), { shardId: 4, index: INDEX, hash: GOOD });
      answers.set(wrong, () => done(GOOD));
      built.close();
    }
  });

  test('marks no replica as corrupt without a majority, and checks again soon', async () => {
    cluster.addShard({ id: 4 });
    answers.set(2, () => done(BAD));
    answers.delete(3);
    const built = patrol(600_000);
    await run(1_200_000);
    assert.deepEqual(verified, []);
    assert.ok(computed.length > 8, `compared ${computed.length} times`);
    built.close();
  });

  test('waits as long as a large keyspace takes to hash', async () => {
    cluster.addShard({ id: 4, end: keyAfter(keyspaceKey('k')) });
    const readyAt = 20 * 60_000;
    answers.set(2, () => (scheduler.now() < readyAt ? { type: 'pending' } : done(BAD)));
    const built = patrol();
    await run(readyAt - 1);
    assert.equal(computed.length, 1);
    await run(readyAt + 2000);
    assert.deepEqual(verified[0], { shardId: 4, index: INDEX, hash: GOOD });
    built.close();
  });

  test('waits for replicas that are still hashing, but not indefinitely for unreachable ones', async () => {
    cluster.addShard({ id: 4 });
    const readyAt = 60_000;
    answers.set(2, () => (scheduler.now() < readyAt ? { type: 'pending' } : done(BAD)));
    answers.delete(3);
    const built = patrol(INTERVAL_MS);
    await run(readyAt - 1);
    assert.equal(computed.length, 1);
    const before = asked;
    await run(readyAt + 30_000);
    assert.ok(computed.length > 1);
    assert.ok(before < 100, `asked ${before} times`);
    built.close();
  });
});
