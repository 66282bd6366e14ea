import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../../../../lib/kernel/bytes.ts';
import { contentOf, MachineRig, putOf, stampOf } from '../../testing/machine-harness.ts';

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
