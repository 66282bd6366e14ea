// The rarest of survivors: one missed a split, and what the split made lives on another one only.
// Both hold the same keys, of different age. Written by hand, as chance hardly ever makes it.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { rangeContains, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { NO_FACTS } from '../../../src/lib/kernel/cluster/membership.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { putEntries } from '../../../src/node/core/shard/log-store.ts';
import { replicaOn, type ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import { putTombstone, readMeta } from '../../../src/node/core/shard/shard-records.ts';
import { writeFirstState } from '../../../src/node/core/shard/split-apply.ts';
import {
  dataKey,
  garbageKey,
  identKey,
  metaCopyKey,
  metaKey,
} from '../../../src/node/core/storage/keys.ts';
import { OverlayBatch } from '../../../src/node/core/storage/overlay-batch.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { encodeCommand as encodeKvCommand } from '../../../src/node/features/kv/state/commands.ts';
import { KvMachine } from '../../../src/node/features/kv/state/kv-machine.ts';
import { decodeValue, encodeValue } from '../../../src/node/features/kv/state/record.ts';
import { encodeShardCommand } from '../../../src/node/features/kv/state/shard-command.ts';
import { clientId, putOf, stampOf } from '../../../src/node/features/kv/testing/machine-harness.ts';
import { encodeIdent } from '../../../src/node/integrity/disk-identity/ident.ts';
import { encodeCommand } from '../../../src/node/prophet/state/commands.ts';
import { ProphetMachine } from '../../../src/node/prophet/state/prophet-machine.ts';
import { applyPlan } from '../../../src/recover/apply.ts';
import { collectReport } from '../../../src/recover/collect.ts';
import { describePlan } from '../../../src/recover/describe-plan.ts';
import { makePlan } from '../../../src/recover/plan.ts';
import { shardMeta } from '../../node/replication/hand-made.ts';
import { restart } from './restarted-cluster.ts';

const NOW = Date.UTC(2026, 11, 1);
const KEYS = ['a', 'g', 'h', 'm', 'z'];

test('a range that is newer elsewhere is removed from the survivor that missed a split', async () => {
  const wide = shardMeta(20, ['21@1', '22@3', '23@4']);
  const part = shardMeta(30, ['31@2', '32@3', '33@4'], { start: 'g', end: 'm', generation: 3 });
  const disks = new Map([
    ['one', await diskOf({ name: 'one', storeId: 1, meta: wide, value: 'old' })],
    ['two', await diskOf({ name: 'two', storeId: 2, meta: part, value: 'new' })],
  ]);
  const reports = await Promise.all([...disks.values()].map((engine) => collectReport(engine)));
  const plan = makePlan(reports, { lost: ['3', '4'], acceptsEmpty: false, now: NOW });
  for (const engine of disks.values()) await applyPlan(engine, { plan, now: NOW });
  await restart(disks, plan, async (kv, context) => {
    const values: string[] = [];
    for (const key of KEYS) {
      const found = await kv.get(utf8(key), context);
      values.push(found.found ? view(found.value).toString() : '-');
    }
    assert.deepEqual(values, ['old', 'new', 'new', 'old', 'old']);
    const key = utf8('late');
    // Whatever versions the lost writes had, this one is later.
    assert.ok((await kv.put({ key, value: key }, context)).version > plan.firstVersion);
  });
});

test('the plan warns of lost writes in keys from before a split, whatever quorum the parent has', async () => {
  const members = ['21@1', '22@2', '23@3'];
  const rest = shardMeta(20, members, { start: 'g', generation: 3 });
  const disks = [
    await diskOf({ name: 'two', storeId: 2, meta: rest, value: 'new' }),
    await diskOf({ name: 'one', storeId: 1, meta: shardMeta(20, members), value: 'old' }),
  ];
  const reports = await Promise.all(disks.map((engine) => collectReport(engine)));
  const plan = makePlan(reports, {
    lost: ['3'],
    acceptsEmpty: false,
    now: NOW,
    copyMark: '0123abcd',
  });
  assert.match(describePlan(plan), /\(first key\).* one +0 of 3 +possible/);
});

for (const state of ['missed', 'has not applied']) {
  test(`a survivor that ${state} a split keeps the keys that no other survivor has`, async () => {
    const members = ['21@1', '22@2', '23@3', '24@4'];
    const rest = shardMeta(20, members, { start: 'g', generation: 3 });
    const disks = new Map([
      ['two', await diskOf({ name: 'two', storeId: 2, meta: rest, value: 'new' })],
      [
        'one',
        await diskOf({ name: 'one', storeId: 1, meta: shardMeta(20, members), value: 'old' }),
      ],
    ]);
    if (state === 'has not applied') await logSplit(disks);
    const reports = await Promise.all([...disks.values()].map((engine) => collectReport(engine)));
    const plan = makePlan(reports, { lost: ['3', '4'], acceptsEmpty: false, now: NOW });
    for (const engine of disks.values()) await applyPlan(engine, { plan, now: NOW });
    await restart(disks, plan, async (kv, context) => {
      const found = await Promise.all(['a', 'g'].map((key) => kv.get(utf8(key), context)));
      assert.deepEqual(
        found.map((one) => one.found && view(one.value).toString()),
        ['old', 'new'],
      );
    });
  });
}

for (const survivor of ['an older', 'the only']) {
  test(`${survivor} survivor keeps the keys that a child with a quorum has split off`, async () => {
    const members = ['21@1', '22@2', '23@3', '24@4'];
    const rest = shardMeta(20, members, { start: 'g', generation: 3 });
    const child = shardMeta(30, ['35@5'], { start: 'c', end: 'g', generation: 4, confVersion: 6 });
    const one = await diskOf({
      name: 'one',
      storeId: 1,
      meta: shardMeta(20, members),
      value: 'old',
    });
    const two = await diskOf({ name: 'two', storeId: 2, meta: rest, value: 'new' });
    const five = await diskOf({ name: 'five', storeId: 5, meta: child, value: 'new' });
    const disks = new Map(Object.entries(survivor === 'the only' ? { one } : { two, one }));
    const lost = disks.has('two') ? ['3', '4'] : ['2', '3', '4'];
    await logSplit(disks);
    disks.set('five', five);
    const reports = await Promise.all([...disks.values()].map((engine) => collectReport(engine)));
    const plan = makePlan(reports, { lost, acceptsEmpty: true, now: NOW });
    assert.equal(plan.empties.length, 0);
    assert.match(describePlan(plan), /\(first key\) to "c" +one +0 of 4 +possible/);
    const untouched = readMeta(five, 30);
    for (const engine of disks.values()) await applyPlan(engine, { plan, now: NOW });
    assert.deepEqual(readMeta(five, 30), untouched);
    // A newer configuration would prove to the child's members that they were removed.
    assert.equal(readMeta(one, 30)?.meta.epoch.confVersion, 1);
    await restart(disks, plan, async (kv, context) => {
      const found = await kv.get(utf8('a'), context);
      assert.equal(found.found && view(found.value).toString(), 'old');
      await kv.put({ key: utf8('d'), value: utf8('new') }, context);
    });
  });
}

// Shard 30 keeps its quorum, and has split off shard 40, of which no replica exists yet. Its two
// lagging members would create that shard, with a quorum, over whatever the plan puts there.
for (const older of ['the split of the parent', 'the whole parent', 'no copy']) {
  for (const state of ['missed', 'have not applied']) {
    test(`members that ${state} a split create no second shard next to ${older}`, async () => {
      const members = ['35@5', '36@6', '37@7'];
      const before = shardMeta(30, members, { end: 'g', generation: 3 });
      const after = shardMeta(30, members, { start: 'c', end: 'g', generation: 4 });
      const range = older === 'no copy' ? { start: 'g', generation: 3 } : {};
      const parent = shardMeta(20, ['21@1', '22@2', '23@3', '24@4'], range);
      const one = await diskOf({ name: 'one', storeId: 1, meta: parent, value: 'old' });
      const disks = new Map([['one', one]]);
      if (older === 'the split of the parent') await logSplit(disks);
      const part = { end: utf8('c'), shardId: 40, replicaIds: [45, 46, 47], sizeBytes: 4, keys: 1 };
      const data = encodeKvCommand({ type: 'split', epoch: before.epoch, parts: [part] });
      for (const storeId of [6, 5, 7]) {
        const [name, meta] = [`n${storeId}`, storeId === 5 ? after : before];
        const keys = storeId === 5 ? [] : ['a'];
        const engine = await diskOf({ name, storeId, meta, value: 'new', keys });
        disks.set(name, engine);
        if (storeId !== 5 && state === 'missed') continue;
        const batch = new OverlayBatch(engine);
        const entries = [{ term: 5, index: 6, kind: 'normal', data }] as const;
        putEntries(batch, 30, { entries, lastOnDisk: 5 });
        await engine.write(batch.operations());
      }
      const collect = () => Promise.all([...disks.values()].map((one) => collectReport(one)));
      const request = { lost: ['2', '3', '4'], acceptsEmpty: true, now: NOW };
      const plan = makePlan(await collect(), request);
      for (const engine of disks.values()) await applyPlan(engine, { plan, now: NOW });
      let expected = 'new';
      await restart(disks, plan, async (kv, context) => {
        const found = await kv.get(utf8('a'), context);
        assert.equal(found.found && view(found.value).toString(), expected);
        expected = `${expected}+`;
        await kv.put({ key: utf8('a'), value: utf8(expected) }, context);
        await kv.put({ key: utf8('d'), value: utf8('new') }, context);
      });
      const metas = (await collect()).flatMap(({ replicas }) => replicas.map(({ meta }) => meta));
      const holders = metas.filter(
        (meta) => meta.id !== PROPHET_SHARD && rangeContains(meta, utf8('a')),
      );
      assert.equal(new Set(holders.map(({ id }) => id)).size, 1);
      assert.match(describePlan(plan), /\(first key\) to "c" .* possible/);
      assert.match(describePlan(plan), /^30 +"c" to "g" .* 3 of 3 +none/m);
    });
  }
}

/** Appends the split of shard 20 at g to every log. Only a replica from before it can apply it. */
async function logSplit(disks: ReadonlyMap<string, MemoryEngine>): Promise<void> {
  const part = { end: utf8('g'), shardId: 30, replicaIds: [31, 32, 33, 34], sizeBytes: 4, keys: 1 };
  const data = encodeKvCommand({ type: 'split', epoch: shardMeta(20, []).epoch, parts: [part] });
  for (const engine of disks.values()) {
    const batch = new OverlayBatch(engine);
    putEntries(batch, 20, {
      entries: [{ term: 5, index: 6, kind: 'normal', data }],
      lastOnDisk: 5,
    });
    await engine.write(batch.operations());
  }
}

for (const state of [
  'lags',
  'is being deleted',
  'has no metadata',
  'is being deleted and has no metadata',
]) {
  test(`a merge and the writes after it survive if the local source ${state}`, async () => {
    const left = shardMeta(20, ['21@1', '22@3', '23@4'], { end: 'm', generation: 7 });
    const right = shardMeta(30, ['31@1', '32@3', '33@4'], { start: 'm', generation: 2 });
    const engine = await diskOf({ name: 'one', storeId: 1, meta: right, value: 'old' });
    const batch = new OverlayBatch(engine);
    writeFirstState(batch, left, 21);
    if (state.startsWith('is being deleted')) putTombstone(batch, { meta: left, replicaId: 21 });
    if (state.endsWith('has no metadata'))
      for (const keyOf of [metaKey, metaCopyKey]) batch.put(keyOf(20), utf8('corrupt'));
    logMerge(batch, left);
    await engine.write(batch.operations());
    const plan = makePlan([await collectReport(engine)], {
      lost: ['3', '4'],
      acceptsEmpty: false,
      now: NOW,
    });
    await applyPlan(engine, { plan, now: NOW });
    if (state.endsWith('has no metadata')) {
      // `restart` fails on the error that a quarantine logs.
      await engine.write([metaKey(20), metaCopyKey(20)].map((key) => ({ type: 'delete', key })));
    }
    await restart(new Map([['one', engine]]), plan, async (kv, context) => {
      const all = { start: left.start, end: right.end, limit: 9, reverse: false, keysOnly: false };
      const { items } = await kv.scan(all, context);
      assert.deepEqual(
        items.map(({ key, value }) => `${view(key)}=${view(value)}`),
        ['g=new', 'm=old', 'z=new'],
      );
    });
  });
}

/** Appends to shard 30 the merge of `left`, and writes to g and z. */
function logMerge(batch: OverlayBatch, left: ShardMeta): void {
  const source = {
    shardId: 20,
    start: left.start,
    generation: 7,
    startGeneration: 0,
    lastVersion: 12,
    historyBytesMax: 0,
    sessions: { floor: clientId(0), sessions: [] },
    keys: [],
  };
  const entries = [
    { type: 'merge', generation: 2, key: left.end, source } as const,
    putOf('g', 'new', {
      session: stampOf(1, 1),
      generation: 8,
      precondition: { type: 'absent' },
    }),
    putOf('z', 'new', { session: stampOf(1, 2), generation: 8 }),
  ].map((command, at) => ({
    term: 5,
    index: 6 + at,
    kind: 'normal' as const,
    data: encodeShardCommand(command),
  }));
  putEntries(batch, 30, { entries, lastOnDisk: 5 });
}

for (const marker of ['intact', 'corrupt']) {
  test(`a merge ignores an unrelated removed replica without metadata (${marker} marker)`, async () => {
    const right = shardMeta(30, ['31@1', '32@3', '33@4'], { start: 'm', generation: 2 });
    const engine = await diskOf({ name: 'one', storeId: 1, meta: right, value: 'old' });
    const batch = new OverlayBatch(engine);
    writeFirstState(batch, shardMeta(50, ['51@1'], { end: 'c' }), 51);
    const moved = shardMeta(40, ['41@2'], { start: 'c', end: 'e' });
    putTombstone(batch, { meta: moved, replicaId: 42 });
    for (const keyOf of [metaKey, metaCopyKey]) batch.put(keyOf(40), utf8('corrupt'));
    if (marker === 'corrupt') batch.put(garbageKey(40), utf8('corrupt'));
    logMerge(batch, shardMeta(20, [], { start: 'e', end: 'm' }));
    await engine.write(batch.operations());
    const two = await diskOf({ name: 'two', storeId: 2, meta: moved, value: 'old' });
    const reports = [await collectReport(engine), await collectReport(two)];
    const plan = makePlan(reports, { lost: ['3', '4'], acceptsEmpty: true, now: NOW });
    await applyPlan(engine, { plan, now: NOW });
    const values = KEYS.map((text) => {
      const key = dataKey(utf8(text));
      const stored = engine.get(key);
      return stored && view(decodeValue(key, stored).value).toString();
    });
    assert.deepEqual(values, ['old', 'new', undefined, 'old', 'new']);
  });
}

test('the plan warns of a log that it drops from a blocked merge on, even with a quorum', async () => {
  const right = shardMeta(30, ['31@1'], { start: 'm', generation: 2 });
  const engine = await diskOf({ name: 'one', storeId: 1, meta: right, value: 'old' });
  const batch = new OverlayBatch(engine);
  const newer = shardMeta(40, ['41@1'], { end: 'm', generation: 9 });
  writeFirstState(batch, newer, 41);
  new KvMachine(40, () => newer).splitOff(newer, { lastVersion: 9, sizeBytes: 12, keys: 3 }, batch);
  logMerge(batch, shardMeta(20, [], { end: 'm' }));
  await engine.write(batch.operations());
  const request = { lost: [], acceptsEmpty: false, now: NOW, copyMark: '0123abcd' };
  const text = describePlan(makePlan([await collectReport(engine)], request));
  assert.match(text, /^30 .* 1 of 1 +ALL AFTER A MERGE/m);
  assert.match(text, /^40 .* 1 of 1 +none/m);
  assert.match(text, /APPLIED IN PART/);
});

test('a plan applies to a disk that has lost the metadata of a restarted shard', async () => {
  const meta = shardMeta(20, ['21@1', '22@2', '23@3']);
  const one = await diskOf({ name: 'one', storeId: 1, meta, value: 'old' });
  const two = await diskOf({ name: 'two', storeId: 2, meta, value: 'old' });
  await two.write(
    [metaKey(20), metaCopyKey(20)].map((key) => ({ type: 'put', key, value: utf8('corrupt') })),
  );
  const reports = [await collectReport(one), await collectReport(two)];
  const plan = makePlan(reports, { lost: ['3'], acceptsEmpty: false, now: NOW });
  assert.equal(await applyPlan(two, { plan, now: NOW }), 'applied');
});

/** A store with one replica and its keys; the first one also has a third of Prophet. */
async function diskOf(store: {
  readonly name: string;
  readonly storeId: number;
  readonly meta: ShardMeta;
  readonly value: string;
  readonly keys?: readonly string[];
}): Promise<MemoryEngine> {
  const { name, storeId, meta, value } = store;
  const engine = new MemoryEngine();
  const batch = new OverlayBatch(engine);
  const ident = {
    clusterId: 'simulated',
    name,
    storeId,
    nonce: utf8(name),
    facts: NO_FACTS,
    incarnation: 1,
    earlier: [],
  };
  batch.put(identKey(), encodeIdent(ident));
  writeFirstState(batch, meta, must(replicaOn(meta, storeId), 'It is a member').replicaId);
  const keys = store.keys ?? KEYS.filter((key) => storeId === 1 || (key >= 'g' && key < 'm'));
  const counters = { lastVersion: 9, sizeBytes: keys.length * 4, keys: keys.length };
  new KvMachine(meta.id, () => meta).splitOff(meta, counters, batch);
  for (const text of keys) {
    const key = dataKey(utf8(text));
    batch.put(key, encodeValue(key, { version: 9, value: utf8(value) }));
  }
  if (storeId === 1) writeProphet(batch);
  await engine.write(batch.operations());
  return engine;
}

function writeProphet(batch: OverlayBatch): void {
  writeFirstState(batch, shardMeta(PROPHET_SHARD, ['1@0', '2@0', '3@0']), 1);
  const command = { type: 'put-config', clusterId: 'simulated', maxReplicas: 3 } as const;
  new ProphetMachine().apply({ term: 5, index: 5 }, encodeCommand(command), batch);
}
