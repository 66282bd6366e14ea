import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BATCH_WRITES_MAX } from '../../../../lib/api/kv/batches.ts';
import type { BatchedResult, KeyWrite, Precondition } from '../../../../lib/api/kv/kv-types.ts';
import { utf8 } from '../../../../lib/kernel/bytes.ts';
import { dataKey } from '../../../core/storage/keys.ts';
import { SESSION_BYTES_MAX } from '../../machine/session-results.ts';
import { batchOf, MachineRig, putOf, stampOf, WHOLE_SHARD } from '../testing/machine-harness.ts';
import { decodeValue } from './record.ts';
import type { CommandResult } from './results.ts';

function put(key: string, value: string, precondition?: Precondition): KeyWrite {
  const condition = precondition === undefined ? {} : { precondition };
  return { type: 'put', key: utf8(key), value: utf8(value), ...condition };
}

function remove(key: string, precondition?: Precondition): KeyWrite {
  return {
    type: 'delete',
    key: utf8(key),
    ...(precondition === undefined ? {} : { precondition }),
  };
}

function written(applied: boolean, ...results: readonly BatchedResult[]): CommandResult {
  return { type: 'batch-written', applied, results };
}

function one(conditionHeld: boolean, existed: boolean, version: number): BatchedResult {
  return { conditionHeld, existed, version };
}

/** As `key=value@version`, in the order of the keys that are asked for. */
function stored(rig: MachineRig, ...keys: readonly string[]): string[] {
  return keys.flatMap((key) => {
    const at = dataKey(utf8(key));
    const record = rig.engine.get(at);
    if (record === undefined) return [];
    const { value, version } = decodeValue(at, record);
    return `${key}=${Buffer.from(value).toString()}@${version}`;
  });
}

test('a batch writes all its keys as one version, and counts each', async () => {
  const rig = new MachineRig();
  await rig.one(putOf('b', 'old', { session: stampOf(1, 1) }));
  const batch = batchOf(stampOf(1, 2), put('a', '1'), remove('b'), put('c', '333'), remove('d'));
  assert.deepEqual(
    await rig.one(batch),
    written(
      true,
      one(true, false, 2),
      one(true, true, 2),
      one(true, false, 2),
      one(true, false, 2),
    ),
  );
  assert.deepEqual(stored(rig, 'a', 'b', 'c', 'd'), ['a=1@2', 'c=333@2']);
  assert.deepEqual(rig.machine.counters, { lastVersion: 2, sizeBytes: 6, keys: 2 });
});

test('a batch with one failed precondition writes nothing, and returns the state of its keys', async () => {
  const rig = new MachineRig();
  await rig.one(batchOf(stampOf(1, 1), put('a', '1'), put('b', '1')));
  const before = rig.machine.counters;
  const refused = batchOf(
    stampOf(1, 2),
    put('a', '2', { type: 'version', version: 1 }),
    put('b', '2', { type: 'absent' }),
    put('c', '2'),
  );
  assert.deepEqual(
    await rig.one(refused),
    written(false, one(true, true, 1), one(false, true, 1), one(true, false, 0)),
  );
  assert.deepEqual(stored(rig, 'a', 'b', 'c'), ['a=1@1', 'b=1@1']);
  assert.deepEqual(rig.machine.counters, before);
});

test('lesson 4: a retried batch returns its first result, and is not applied twice', async () => {
  const rig = new MachineRig();
  const batch = batchOf(stampOf(9, 1), put('a', '1', { type: 'absent' }), put('b', '1'));
  const refused = batchOf(stampOf(9, 2), put('a', '9'), put('c', '9', { type: 'present' }));
  const first = await rig.turn(batch, refused);
  await rig.one(batchOf(stampOf(1, 1), put('a', '2'), remove('b'), put('c', '2')));
  assert.deepEqual(await rig.turn(batch, refused), first);
  const reopened = await rig.reopened();
  assert.deepEqual(await reopened.turn(batch, refused), first);
  assert.deepEqual(stored(reopened, 'a', 'b', 'c'), ['a=2@2', 'c=2@2']);
});

test('a batch with one key outside the range is rejected entirely, and not recorded', async () => {
  const rig = new MachineRig({ meta: { ...WHOLE_SHARD, end: utf8('m') } });
  const batch = batchOf(stampOf(9, 1), put('a', '1'), put('m', '1'));
  assert.deepEqual(await rig.one(batch), { type: 'keys-apart' });
  const other = batchOf(stampOf(9, 1), put('m', '1'), put('a', '1'));
  assert.deepEqual(await rig.one(other), { type: 'epoch-not-match' });
  assert.deepEqual(await rig.one({ ...batch, generation: 0 }), { type: 'epoch-not-match' });
  assert.deepEqual(stored(rig, 'a', 'm'), []);
  assert.deepEqual(
    await rig.one(batchOf(stampOf(9, 1), put('a', '2'))),
    written(true, one(true, false, 1)),
  );
});

test('lesson 4: a retried batch returns its result after a split separated its keys', async () => {
  const rig = new MachineRig();
  const batch = batchOf(stampOf(9, 1), put('a', '1'), put('m', '1'));
  const first = await rig.one(batch);
  rig.meta = { ...rig.meta, end: utf8('m'), epoch: { generation: 2, confVersion: 1 } };
  assert.deepEqual(await rig.one(batch), { type: 'epoch-not-match' });
  assert.deepEqual(await rig.one({ ...batch, generation: 2 }), first);
  const later = batchOf(stampOf(9, 2), ...batch.writes);
  assert.deepEqual(await rig.one({ ...later, generation: 2 }), { type: 'keys-apart' });
});

test('a batch that writes a key twice is rejected, and changes nothing', async () => {
  const rig = new MachineRig();
  const batch = batchOf(stampOf(1, 1), put('a', '1'), put('a', '2'));
  assert.deepEqual(await rig.one(batch), { type: 'bad-command' });
  assert.deepEqual(rig.machine.counters, { lastVersion: 0, sizeBytes: 0, keys: 0 });
});

test('a session at its byte limit rejects writes until its client acknowledges results', async () => {
  const rig = new MachineRig();
  const writes = Array.from({ length: BATCH_WRITES_MAX }, (_, n) =>
    put(`key ${n}`, '', { type: 'present' }),
  );
  const refused = (sequence: number, acknowledgedBelow = 0): Promise<CommandResult> =>
    rig.one(batchOf(stampOf(1, sequence, acknowledgedBelow), ...writes));
  let sequence = 1;
  while ((await refused(sequence)).type === 'batch-written') sequence += 1;
  assert.ok(sequence >= SESSION_BYTES_MAX / (BATCH_WRITES_MAX * 10));
  assert.deepEqual(await refused(sequence), { type: 'session-full' });
  assert.deepEqual(await (await rig.reopened()).one(batchOf(stampOf(1, sequence), ...writes)), {
    type: 'session-full',
  });
  assert.equal((await refused(sequence, 2)).type, 'batch-written');
});
