// The point in time of Level iterators, and their snapshots, on a complete node in simulated time.
// A page has four entries.

import assert from 'node:assert/strict';
import { mock, type TestContext, test } from 'node:test';
import { MatrixLevel } from '../../../src/adapters/level.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { Pins } from '../../../src/node/features/kv/reads/pins.ts';
import { observedClient, startCluster } from '../library/observed-client.ts';

const KEYS = [...'abcdefghiz'];
const GONE = { code: 'SNAPSHOT_GONE', message: /pass snapshots: false/ };

const cluster = await startCluster(1);
const { kv, clock, sent, timers } = observedClient(cluster, { name: 'a', limits: { scanPage: 4 } });
const pins = mock.method(Pins.prototype, 'add').mock;
const openSnapshots = () =>
  pins.calls.filter(({ error }) => !error).length - sent('closeSnapshot').length;

/** Runs `work` on a database whose values are all 0, and checks that closing it frees all. */
function withLevel(
  { name }: TestContext,
  options: { readonly snapshots?: boolean },
  work: (db: MatrixLevel, setAll: (value: string) => Promise<void>) => Promise<void>,
): Promise<void> {
  const db = new MatrixLevel(name, { client: kv, ...options });
  const setAll = (value: string) => db.batch(KEYS.map((key) => ({ type: 'put', key, value })));
  const run = async () => {
    await setAll('0');
    await work(db, setAll).finally(() => db.close());
    assert.equal(openSnapshots(), 0);
  };
  return cluster.settle(run());
}

test('an iterator shows no part of a later batch, also after a seek', (t) =>
  withLevel(t, {}, async (db, setAll) => {
    const values = db.values();
    assert.equal(await values.next(), '0');
    await setAll('1');
    assert.equal((await values.nextv(99)).join(''), '000000000');
    values.seek('h');
    assert.equal((await values.all()).join(''), '000');
  }));

test('an iterator without snapshots reads on after any pause', (t) =>
  withLevel(t, { snapshots: false }, async (db, setAll) => {
    const values = db.values();
    await values.next();
    await sleep(clock, 40_000);
    await setAll('1');
    assert.equal((await values.all()).at(-1), '1');
  }));

test('an iterator whose first page is its last needs one request', (t) =>
  withLevel(t, {}, async (db, setAll) => {
    const requests = () => sent('scan').length + sent('read').length + sent('openSnapshot').length;
    const before = requests();
    const [small, limited] = [db.values({ lt: 'd' }), db.values({ limit: 3, reverse: true })];
    await Promise.all([small.next(), limited.next()]);
    await setAll('1');
    await sleep(clock, 40_000);
    small.seek('a');
    assert.equal([...(await small.all()), ...(await limited.all())].join(''), '00000');
    assert.equal(requests() - before, 2);
  }));

test('a seek out of a limited page fails if that page has changed', (t) =>
  withLevel(t, {}, async (db, setAll) => {
    const [unchanged, changed] = [db.values({ limit: 2 }), db.values({ limit: 2 })];
    await Promise.all([unchanged.next(), changed.next()]);
    for (const values of [unchanged, changed]) values.seek('z');
    assert.equal(await unchanged.next(), '0');
    await setAll('1');
    await assert.rejects(changed.next(), GONE);
  }));

for (const options of [{}, { snapshots: true }]) {
  const mode = JSON.stringify(options);

  test(`an iterator keeps its snapshot only while it is read, with ${mode}`, (t) =>
    withLevel(t, options, async (db) => {
      const [slow, unread] = [db.keys(), db.keys()];
      await unread.next();
      for (const key of 'abc') {
        assert.equal(await slow.next(), key);
        await sleep(clock, 15_000);
      }
      assert.equal(openSnapshots(), 1);
      await assert.rejects(unread.next(), GONE);
      assert.equal((await slow.all()).join(''), 'defghiz');
    }));

  for (const entries of [1, 6, 99]) {
    test(`iterators that are left open after ${entries} entries block none, with ${mode}`, (t) =>
      withLevel(t, options, async (db) => {
        for (let count = 0; count < 70; count += 1) await db.keys().nextv(entries);
      }));
  }
}

test('more iterators than a node has snapshots can be read in turns, or at once', (t) =>
  withLevel(t, {}, async (db) => {
    const iterators = Array.from({ length: 70 }, () => db.keys());
    for (const keys of iterators) await keys.next();
    assert.ok(openSnapshots() <= 32);
    for (const rest of await Promise.all(iterators.map((keys) => keys.all())))
      assert.deepEqual(rest, KEYS.slice(1));
  }));

test('random bounds, limits and seeks return what a sorted list has', (t) =>
  withLevel(t, {}, async (db) => {
    const random = new SeededRandom(1);
    const anyKey = () => 'abcdefghijz'[random.below(11)] ?? '';
    for (let round = 0; round < 100; round += 1) {
      const [gte = '', lt = ''] = [anyKey(), anyKey()].sort();
      const [reverse, limit] = [random.below(2) === 0, random.below(12)];
      const all = KEYS.filter((key) => key >= gte && key < lt);
      if (reverse) all.reverse();
      const keys = db.keys({ gte, lt, reverse, limit });
      let rest = [...all];
      for (let step = 0; step < 4; step += 1) {
        const target = anyKey();
        if (random.below(2) === 0 && target >= gte && target < lt) {
          keys.seek(target);
          rest = all.filter((key) => (reverse ? key <= target : key >= target));
        }
        const size = 1 + random.below(4);
        const expected = rest.splice(0, Math.min(size, limit - keys.count));
        assert.deepEqual(await keys.nextv(size), expected, `round ${round}`);
      }
      await keys.close();
    }
  }));

test('a client that is closed before its iterators leaves no timer', async () => {
  const db = new MatrixLevel('open', { client: kv });
  await cluster.settle(db.batch(KEYS.map((key) => ({ type: 'put', key, value: '' }))));
  await cluster.settle(db.keys().next());
  await cluster.settle(kv.close());
  await cluster.run(11_000);
  assert.equal(timers.size, 0);
});
