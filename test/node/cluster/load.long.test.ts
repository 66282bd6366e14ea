// Splits and balancing by load, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { BEFORE_ALL_EVENTS, EVENTS_MAX } from '../../../src/node/prophet/events/event-log.ts';
import { startFeatures, textOf } from './feature-cluster.ts';

const WINDOW_MS = 1000;
const STEP_MS = 50;
/** 1,000 requests per second. */
const REQUESTS_PER_STEP = 50;

/** Shares of the time. All requests first go to n1, and the other nodes use no CPU time. */
async function start({ running = 1, hostIdle = 1, active = 1 } = {}) {
  const config = { splitLoad: 100, loadWindowMs: WINDOW_MS };
  const cpuOf = (name: string, nowMs: number) => ({
    hostIdleMs: hostIdle * nowMs,
    ...(name === 'n1' && { activeMs: active * nowMs, threadMs: running * nowMs }),
  });
  const features = await startFeatures(config, { cpuOf });
  const { cluster, begin, call } = features;
  const shards = () =>
    call((_, context) => cluster.member('n1').node.admin.shards({ isLocal: false }, context), 'n1');
  let sent = 0;
  /** Requests the keys that `keyOf` gives for each request's number. No request may fail. */
  const read = async (
    windows: number,
    keyOf: (request: number) => number,
    { isPut = false, isMoved = true } = {},
  ) => {
    if (isMoved) await features.lead('n1', 'c');
    const calls: Promise<unknown>[] = [];
    for (let at = 0; at < windows * WINDOW_MS; at += STEP_MS) {
      for (const end = sent + REQUESTS_PER_STEP; sent < end; sent += 1) {
        const key = utf8(`c${`${keyOf(sent)}`.padStart(6, '0')}`);
        calls.push(
          begin<unknown>((kv, context) =>
            isPut ? kv.put({ key, value: key }, context) : kv.get(key, context),
          ),
        );
      }
      await cluster.run(STEP_MS);
    }
    await cluster.settle(Promise.all(calls));
  };
  const random = new SeededRandom(1);
  return { ...features, shards, read, uniform: () => random.below(1000) };
}

test('a hot shard splits, its parts spread over the stores, and then nothing moves', async () => {
  const { cluster, call, shards, read, uniform } = await start();
  await read(14, uniform);
  const { admin } = cluster.member('n1').node;
  const query = { limit: EVENTS_MAX, after: BEFORE_ALL_EVENTS };
  const { events } = await call((_, context) => admin.events(query, context), 'n1');
  const reasons = events.flatMap(({ type, reason }) => (type === 'shard-split' ? [reason] : []));
  assert.match(
    reasons.join(),
    /^(An administrator [^,]*,){2}(Its \d+ requests per second [^,]*,?){2}$/,
  );
  const settled = await shards();
  const loads = [1, 2, 3].map((storeId) =>
    settled
      .filter(({ leaderStoreId }) => leaderStoreId === storeId)
      .reduce((sum, { load }) => sum + (load?.reads ?? 0), 0),
  );
  assert.ok(Math.max(...loads) < 400, `${loads}`);
  // Three busy stores need three parts.
  assert.equal(settled.filter(({ load }) => load !== undefined).length, 3);
  await read(6, uniform, { isMoved: false });
  const placementOf = ({ id, leaderStoreId }: (typeof settled)[number]) => [id, leaderStoreId];
  assert.deepEqual((await shards()).map(placementOf), settled.map(placementOf));
});

test('a shard does not split on a node that is mostly idle', async () => {
  const { shards, read, uniform } = await start({ running: 0.4, active: 0.4 });
  await read(8, uniform);
  assert.equal((await shards()).length, 3);
});

for (const [obstacle, when, cpu, isPut] of [
  ['not-saturated', 'its node mostly waits for a core', { running: 0.4 }, false],
  ['no-idle-cpu', 'the hosts of the other nodes are busy', { hostIdle: 0.3 }, false],
  ['replicated-writes', 'every node applies its writes', {}, true],
] as const) {
  test(`a hot shard does not split while ${when}, and says so`, async () => {
    const { shards, read, uniform } = await start(cpu);
    await read(8, uniform, { isPut });
    const found = (await shards()).map(({ load }) => [load?.splitObstacle, load?.isUnsplittable]);
    assert.deepEqual(found.slice(2), [[obstacle, false]]);
  });
}

test('short bursts cause no split', async () => {
  const { cluster, shards, read, uniform } = await start();
  for (let burst = 0; burst < 6; burst += 1) {
    await read(1, uniform);
    await cluster.run(2.3 * WINDOW_MS);
  }
  assert.equal((await shards()).length, 3);
});

for (const [name, keyOf, findings] of [
  ['one hot key', () => 7, ['hot-key', 'c000007']],
  ['ascending keys', (request: number) => request, ['moving-keys', '']],
] as const) {
  test(`a shard with ${name} does not split, and is reported until the load stops`, async () => {
    const { cluster, shards, read } = await start();
    await read(8, keyOf);
    const flags = async () => (await shards()).map(({ load }) => load?.isUnsplittable === true);
    assert.deepEqual(await flags(), [false, false, true]);
    const { load } = (await shards())[2] ?? {};
    assert.deepEqual(load && [load.splitObstacle, textOf(load.hotKey)], findings);
    await cluster.run(15_000);
    assert.deepEqual(await flags(), [false, false, false]);
  });
}

test('neither a shard boundary nor a hot key shows the secret of a lease', async () => {
  for (const [names, expected] of [
    [['c1'], ['', 'b', 'c', 'hot key c1']],
    [
      ['c1', 'c2'],
      ['', 'b', 'c', 'c2'],
    ],
  ] as const) {
    const { cluster, begin, call, lead, shards } = await start();
    const grant = (name: string) => ({ name: utf8(name), ttlMs: 60_000, hasSecret: true });
    const ids = [];
    for (const name of names)
      ids.push((await call((kv, limit) => kv.grant(grant(name), limit))).id);
    await lead('n1', 'c');
    for (let at = 0; at < 8 * WINDOW_MS; at += STEP_MS) {
      for (const id of ids) {
        for (let count = 0; count < 8; count += 1)
          void begin((kv, limit) => kv.showLease(id, limit));
        void begin((kv, limit) => kv.renew(id, limit));
      }
      await cluster.run(STEP_MS);
    }
    const found = await shards();
    const hot = found.flatMap(({ load }) => (load?.hotKey.length ? [textOf(load.hotKey)] : []));
    const shown = [
      ...found.map(({ start }) => textOf(start)),
      ...hot.map((key) => `hot key ${key}`),
    ];
    assert.deepEqual(shown.slice(0, 4), expected);
  }
});
