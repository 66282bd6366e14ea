// `mkv keyspace copy --follow` beside random writers, with failing and late calls. A move that
// succeeds must have left the source's keys and leases. A keyspace plays the etcd.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { moveFromEtcd, moveToEtcd } from '../../../src/cli/keyspace/copy/move/moves.ts';
import type { Writers } from '../../../src/cli/keyspace/copy/move/run-move.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { chance, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { EtcdError } from '../../../src/node/features/etcd/etcd-error.ts';
import { textOf } from '../../node/cluster/feature-cluster.ts';
import { ALL, startKeyspaces } from '../../node/cluster/keyspace-cluster.ts';
import { type Hook, hookedService, simulatedEtcd } from './simulated-etcd.ts';

type Direction = 'from' | 'to';

const rig = await startKeyspaces();
const { cluster, begin } = rig;
const { node, clock } = cluster.member('n4');
const { keyspaces } = node.etcd;
const limit = () => ({ deadline: clock.now() + 30_000 });
const random = new SeededRandom(75);
const pick = <Item>(...items: Item[]): Item => must(items[random.below(items.length)], '');
const run = cluster.settle.bind(cluster);
const SOURCE = { keyspace: 'source' };
const TARGET = { keyspace: 'target' };

const put = (key: string, lease = 0n, side = SOURCE) =>
  begin(KV.methods.put, { key: utf8(key), value: utf8(`${random.below(1e6)}`), lease }, side);
const grant = (ID: bigint, TTL: number) => begin(Lease.methods.leaseGrant, { ID, TTL }, SOURCE);
const setReadOnly = () => keyspaces.configure({ name: 'source', readOnly: true }, limit());
const statusOf = (name: string) => keyspaces.status(name, limit());

async function writeAtRandom(): Promise<void> {
  const [key, ID] = [`key/${10 + random.below(90)}`, BigInt(1 + random.below(5))];
  const compact = async () =>
    begin(KV.methods.compact, { revision: (await statusOf('source')).revision }, SOURCE);
  const write = pick<() => Promise<unknown>>(
    () => put(key),
    () => put(key),
    () => put(key, ID),
    () => put(key, ID),
    () => begin(KV.methods.deleteRange, { key: utf8(key), rangeEnd: utf8(`${key}9`) }, SOURCE),
    () => grant(ID, pick(2, 60, 600)),
    () => (chance(random, 1, 3) ? begin(Lease.methods.leaseRevoke, { ID }, SOURCE) : compact()),
  );
  await write().catch((error: unknown) => assert.ok(error instanceof EtcdError, error as Error));
}

/** The etcd of a move to it starts `lead` revisions above the source. */
async function prepare(direction: Direction, lead = 1e9): Promise<void> {
  const existing = await keyspaces.list(limit());
  await Promise.all(existing.map(({ name }) => keyspaces.delete(name, limit())));
  await keyspaces.create({ name: 'source' }, limit());
  if (direction === 'to') {
    const from = { source: 'a snapshot', revision: (await statusOf('source')).revision + lead };
    await keyspaces.create({ name: 'target', from }, limit());
    await keyspaces.open({ name: 'target', ...from }, limit());
  }
  // More than the first two pages.
  await Promise.all(Array.from({ length: 90 }, (_, at) => put(`key/${10 + at}`)));
}

function startMove(
  direction: Direction,
  { hook = ((call) => call()) as Hook, quietMs = 1e9, prefix = undefined as string | undefined },
) {
  const writers: Writers = { areStopped: false, quietMs };
  const notes: string[] = [];
  const state = { readies: 0, isOver: false };
  const etcdOf = (name: string) => simulatedEtcd(rig, { keyspace: () => name, hook, prefix });
  const [name, etcd] =
    direction === 'from' ? ['target', etcdOf('source')] : ['source', etcdOf('target')];
  const job = {
    ...{ name, etcd, clock, random, writers, onProgress() {}, onStage() {}, warn() {} },
    keyspaces: { service: hookedService(rig, hook), limit },
    connect: async () => etcdOf('source'),
    onReady: () => {
      state.readies += 1;
    },
    note: (text: string) => void notes.push(text),
  };
  const ended = (direction === 'from' ? moveFromEtcd(job, {}) : moveToEtcd(job)).finally(() => {
    state.isOver = true;
  });
  ended.catch(() => {});
  const untilReady = async (count = 1) => {
    while (state.readies < count && !state.isOver) await sleep(clock, 10);
  };
  return { writers, notes, state, ended, untilReady };
}

async function contentOf(name: string, direction: Direction) {
  const { kvs } = await begin(KV.methods.range, ALL, { keyspace: name });
  const keys = kvs.map(({ key, value, lease, ...numbers }) => {
    const kept = direction === 'from' ? Object.values(numbers) : [];
    return `${textOf(key)}=${textOf(value)} @${lease} ${kept}`;
  });
  const leases = await keyspaces.leases(name, limit());
  return { keys, leases: leases.map(({ id, ttlSeconds }) => `${id} ${ttlSeconds}`).sort() };
}

async function assertMoved(direction: Direction): Promise<void> {
  assert.deepEqual(await contentOf('target', direction), await contentOf('source', direction));
}

/** A failed call has no effect, takes effect, or does so only after the move has gone on. */
function failNow(call: () => Promise<unknown>, method: string): Promise<never> {
  const delayMs = /amend|Txn/.test(method) ? pick(0, 1500, 3000) : 0;
  if (chance(random, 2, 3)) void sleep(clock, delayMs).then(() => call().catch(() => {}));
  return Promise.reject(new MatrixError('UNAVAILABLE', 'Interrupted'));
}

for (const direction of ['from', 'to'] as const) {
  test(`a move ${direction} an etcd ends with the source's keys and leases`, async () => {
    const scenario = async (): Promise<void> => {
      await prepare(direction);
      // The calls that set the move up are not repeated.
      let [calls, failures] = [0, random.below(4)];
      const hook: Hook = (call, method) => {
        calls += 1;
        if (calls < 10 || failures === 0 || !chance(random, 1, 25)) return call();
        failures -= 1;
        return failNow(call, method);
      };
      const move = startMove(direction, { hook });
      for (let write = 0; write < 120; write += 1) {
        await writeAtRandom();
        if (move.state.readies > 0 || move.notes.length > 1) await sleep(clock, random.below(60));
      }
      failures = 0;
      await setReadOnly();
      const { revision } = await move.ended;
      await assertMoved(direction);
      assert.equal(revision, (await statusOf('source')).revision);
      if (direction === 'from')
        assert.ok((await statusOf('target')).compactedRevision > revision + 2 ** 17);
    };
    for (let round = 0; round < 4; round += 1) await run(scenario());
  });

  test(`a move ${direction} an etcd outlasts a pause, and a confirmation that is too early`, () =>
    run(
      (async () => {
        await prepare(direction);
        await grant(1n, 2);
        await put('held', 1n);
        const move = startMove(direction, {});
        for (let renewal = 0; renewal < 10; renewal += 1) {
          const renewals = rig.stream(Lease.methods.leaseKeepAlive, SOURCE);
          renewals.send({ ID: 1n });
          await sleep(clock, 1000);
          renewals.abort();
        }
        assert.deepEqual(move.state, { readies: 1, isOver: false });
        if (direction === 'from')
          await assert.rejects(begin(KV.methods.range, ALL, TARGET), /is closed/);
        move.writers.areStopped = true;
        await sleep(clock, 500);
        await begin(KV.methods.deleteRange, { key: utf8('key/10') }, SOURCE);
        await move.untilReady(2);
        assert.deepEqual([move.state.isOver, move.writers.areStopped], [false, false]);
        await sleep(clock, 3000);
        move.writers.areStopped = true;
        await move.ended;
        await assertMoved(direction);
      })(),
    ));

  test(`a move ${direction} an etcd reports a write that comes after its end`, async () => {
    await run(prepare(direction));
    let isLast = false;
    const hook: Hook = async (call, method) => {
      if (isLast && /open|Txn/.test(method)) await put('late');
      return await call();
    };
    const move = startMove(direction, { hook, quietMs: 1000 });
    await run(move.untilReady());
    isLast = true;
    await assert.rejects(run(move.ended), /was written after revision/);
  });

  test(`the comparison of a move ${direction} an etcd finds a lost write`, async () => {
    await run(prepare(direction));
    const hook: Hook = async (call, method) => {
      const result = Object(await call());
      const isTarget = direction === 'from' ? method === 'readLoaded' : result.kvs?.length > 0;
      if (!isTarget) return result;
      const keys = direction === 'from' ? result.keys : result.kvs;
      // Each read returns another value.
      if (textOf(keys[0]?.key ?? utf8('')) === 'key/10') keys[0].value = utf8(`${clock.now()}`);
      return result;
    };
    await assert.rejects(run(startMove(direction, { hook }).ended), /1 key differed/);
  });
}

test('a move of a prefix takes nothing of the other customers, and ends while they write', async () => {
  await run(prepare('from').then(() => Promise.all([grant(8n, 600), grant(9n, 600)])));
  const methods = new Set<string>();
  const hook: Hook = (call, method) => {
    methods.add(method);
    return call();
  };
  await run(put('k/first', 8n).then(() => put('k/deleted')));
  const move = startMove('from', { hook, prefix: 'k/' });
  const others = (async () => {
    for (; !move.state.isOver; await sleep(clock, 50)) await writeAtRandom();
  })();
  await run(move.untilReady().then(() => put('k/second', 9n)));
  await run(begin(KV.methods.deleteRange, { key: utf8('k/deleted') }, SOURCE));
  await run(move.untilReady().then(() => sleep(clock, 5000)));
  move.writers.areStopped = true;
  await run(sleep(clock, 10_000));
  const { isOver } = move.state;
  move.state.isOver = true;
  assert.ok(isOver, 'The writes of the others do not count');
  const { revision } = await run(others.then(() => move.ended));
  const { keys } = await run(contentOf('source', 'from'));
  assert.deepEqual(await run(contentOf('target', 'from')), {
    keys: keys.filter((one) => one.startsWith('k/')),
    leases: ['8 600', '9 600'],
  });
  assert.ok((await run(statusOf('target'))).compactedRevision > revision + 2 ** 17);
  assert.ok(!methods.has('DeleteRange'));
});

test('a confirmation does not outlast an outage, after which the writers may run again', async () => {
  await run(prepare('from'));
  let isDown = false;
  const hook: Hook = (call) =>
    isDown ? Promise.reject(new MatrixError('UNAVAILABLE', 'Interrupted')) : call();
  const move = startMove('from', { hook });
  await run(move.untilReady());
  [move.writers.areStopped, isDown] = [true, true];
  await run(sleep(clock, 2000));
  assert.match(move.notes.join(), /keep the writers running/);
  isDown = false;
  await run(move.untilReady(2).then(() => sleep(clock, 3000)));
  assert.equal(move.state.isOver, false);
  await run(setReadOnly().then(() => move.ended));
});

test('a late delete counts as a write, even if it includes a key whose lease then ends', async () => {
  await run(prepare('from').then(() => grant(1n, 600)));
  await run(put('last', 1n));
  const hook: Hook = async (call, method) => {
    if (method !== 'open') return await call();
    await begin(KV.methods.deleteRange, { key: utf8('key/99'), rangeEnd: utf8('z') }, SOURCE);
    await begin(Lease.methods.leaseRevoke, { ID: 1n }, SOURCE);
    return await call();
  };
  const { ended } = startMove('from', { hook, quietMs: 1000 });
  await assert.rejects(run(ended), /was written after revision/);
});

test('a move fails if it cannot rule out a write after its end', async () => {
  let isGone = false;
  const hook: Hook = (call, method) => {
    if (isGone && method === 'Range') return Promise.reject(new MatrixError('UNAVAILABLE', 'Gone'));
    isGone ||= method === 'open';
    return call();
  };
  await run(prepare('from'));
  await assert.rejects(run(startMove('from', { hook, quietMs: 1000 }).ended), /cannot rule out/);
  isGone = false;
  await run(prepare('from').then(setReadOnly));
  await run(startMove('from', { hook }).ended);
});

test('a move waits for a source that has too many requests', async () => {
  await run(prepare('from'));
  let rejections = 0;
  const hook: Hook = (call, method) => {
    if (method !== 'Range' || rejections === 0) return call();
    rejections -= 1;
    // gRPC has one code for this and for a message that is too large.
    return Promise.reject(new MatrixError('TOO_LARGE', 'etcdserver: too many requests'));
  };
  const move = startMove('from', { hook });
  await run(move.untilReady());
  rejections = 2;
  await run(move.untilReady(2).then(setReadOnly));
  await run(move.ended.then(() => assertMoved('from')));
});

test('leases that expire do not count as writes', async () => {
  await run(prepare('from'));
  for (let id = 1; id <= 12; id += 1)
    await run(grant(BigInt(id), 1 + id).then(() => put(`held/${id}`, BigInt(id))));
  // Longer than the first TTL and the grace period after a leader transfer.
  const { leases } = await run(startMove('from', { quietMs: 7000 }).ended);
  assert.ok(leases > 0 && leases < 12, `${leases} leases`);
});

test('a keyspace ignores an amendment that comes late, and rejects one after a gap', async () => {
  await run(prepare('from'));
  const load = { name: 'target', source: 'the test' };
  await run(keyspaces.create({ name: 'target', from: { ...load, revision: 1 } }, limit()));
  const amend = (sequence: number, version: number) => {
    const numbers = { createRevision: 1, modRevision: 100 * sequence, version };
    const keys = [{ key: utf8('k'), value: utf8(''), lease: 0n, ...numbers }];
    const revision = numbers.modRevision;
    return run(keyspaces.amend({ ...load, sequence, revision, keys, leases: [] }, limit()));
  };
  const read = (source = load.source) =>
    run(keyspaces.readLoaded({ ...load, source, lastKey: utf8('') }, limit()));
  await amend(1, 1);
  await amend(2, 0);
  await amend(1, 1);
  assert.deepEqual((await read()).keys, []);
  await assert.rejects(amend(4, 1), /has lost an earlier part/);
  await assert.rejects(read('another'), /not loading from this source/);
  await run(keyspaces.open(load, limit()));
  await assert.rejects(amend(3, 1), /not loading from this source/);
});

test('a move stops if its source goes back', async () => {
  await run(prepare('from'));
  let isRestored = false;
  const hook: Hook = async (call, method) => {
    const result = Object(await call());
    return isRestored && method === 'Range'
      ? { ...result, header: { clusterId: 1n, revision: 1 } }
      : result;
  };
  const move = startMove('from', { hook });
  await run(move.untilReady());
  isRestored = true;
  await assert.rejects(run(move.ended), /restored or replaced/);
  assert.equal((await run(statusOf('target'))).phase, 'loading');
});

test('a move to an etcd rejects foreign keys, notices a client, and yields to its successor', async () => {
  await run(prepare('to').then(() => put('foreign', 0n, TARGET)));
  await assert.rejects(run(startMove('to', {}).ended), /neither empty nor an unfinished move/);
  await run(begin(KV.methods.deleteRange, ALL, TARGET));
  const first = startMove('to', {});
  await run(first.untilReady());
  await run(put('foreign', 0n, TARGET).then(() => put('key/10')));
  await assert.rejects(run(first.ended), /was written by a client/);
  const second = startMove('to', {});
  await run(second.untilReady());
  const third = startMove('to', {});
  await run(third.untilReady().then(() => put('key/11')));
  await assert.rejects(run(second.ended), /taken over by another move/);
  await run(setReadOnly());
  await run(third.ended);
  await run(assertMoved('to'));
});
