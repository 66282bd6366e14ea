import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../../../lib/kernel/bytes.ts';
import { SeededRandom } from '../../../../../lib/kernel/random.ts';
import { contentOf, MachineRig, putOf, stampOf } from '../../testing/machine-harness.ts';
import { HistoryIndex } from './history-index.ts';

const ALL = { range: { start: EMPTY, end: EMPTY }, upTo: Number.POSITIVE_INFINITY };

async function watched(bytesMax: number, values: readonly string[]) {
  const rig = new MachineRig();
  await rig.one({ type: 'keep-history', generation: 1, key: EMPTY, bytesMax });
  for (const [at, value] of values.entries()) {
    await rig.one(putOf('k', value, { session: stampOf(1, at + 1, at) }));
  }
  return rig;
}

test('a read finds every position, also after a restart', async () => {
  const { machine, engine } = await (await watched(1e6, Array(40).fill('x'))).reopened();
  for (let after = 0; after <= 40; after += 1) {
    const { records, position } = machine.history.read({ ...ALL, after, bytesMax: 1e6 }, engine);
    assert.deepEqual(
      [records.length, records[0]?.position ?? 41, position],
      [40 - after, after + 1, 40],
    );
  }
});

test('a strict read ends before a record that exceeds its size', async () => {
  const { machine, engine } = await watched(1e6, ['x', 'x'.repeat(1000), 'x']);
  const read = (isStrict: boolean) =>
    machine.history.read({ ...ALL, after: 0, bytesMax: 100, isStrict }, engine);
  assert.deepEqual([read(true).position, read(false).position], [1, 2]);
});

test('one large record evicts as many small ones as the size limit requires', async () => {
  const rig = await watched(400_000, [...Array(1500).fill('x'), 'x'.repeat(390_000)]);
  const { bytes, first, next, floor } = rig.machine.history.state;
  assert.ok(bytes <= 400_000 && floor > 1400 && !rig.machine.history.covers(floor - 1));
  const stored = (await contentOf(rig.engine)).filter((record) => record.startsWith('13'));
  assert.equal(stored.length, next - first);
});

test('with an index, watchers get the same changes and read few of the others', async (t) => {
  const random = new SeededRandom(1);
  const keyOf = (number: number) => String(number).padStart(3, '0');
  const rig = await watched(1e7, []);
  for (let at = 0; at < 3000; at += 1)
    await rig.one(putOf(keyOf(random.below(500)), 'x', { session: stampOf(1, at + 1, at) }));
  const { machine, engine } = await rig.reopened();
  const index = new HistoryIndex(() => true);
  const readAll = (query: Parameters<typeof machine.history.read>[0]) => {
    const all = { records: [] as object[], position: query.after, turnover: 0 };
    while (all.position < query.upTo) {
      const page = machine.history.read({ ...query, after: all.position }, engine);
      all.records.push(...page.records);
      [all.position, all.turnover] = [page.position, all.turnover + page.turnover];
    }
    return { ...all, turnover: all.turnover.toFixed(6) };
  };
  const queryOf = (first: number, keys: number, after: number, upTo: number) => {
    const end = first + keys >= 500 ? EMPTY : utf8(keyOf(first + keys));
    return { range: { start: utf8(keyOf(first)), end }, after, upTo, bytesMax: 2000 };
  };
  for (let round = 0; round < 30; round += 1) {
    const after = random.below(3000);
    const upTo = round % 3 === 0 ? after + random.below(3000 - after) : 3000;
    const query = queryOf(random.below(500), 1 + random.below(round % 4 ? 5 : 500), after, upTo);
    assert.deepEqual(readAll({ ...query, index }), readAll(query));
  }
  readAll({ ...queryOf(7, 1, 0, 3000), index });
  const get = t.mock.method(engine, 'get');
  const { records } = readAll({ ...queryOf(8, 1, 0, 3000), index });
  assert.ok(records.length > 0 && get.mock.callCount() < 600, `${get.mock.callCount()} reads`);
});
