import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeEntries } from '../../../../lib/backup/api/entries.ts';
import { EMPTY, toHex, utf8 } from '../../../../lib/kernel/bytes.ts';
import { SeededRandom } from '../../../../lib/kernel/random.ts';
import { openRecord } from '../../../core/storage/checksum.ts';
import { machineStateKey } from '../../../core/storage/keys.ts';
import {
  batchOf,
  contentOf,
  deleteOf,
  MachineRig,
  putOf,
  stampOf,
  WHOLE_SHARD,
} from '../testing/machine-harness.ts';
import { encodeRestoreCommand } from './restore/restore-commands.ts';

const HEADER = { generation: 1, backupId: 'b' };
const BEGIN = encodeRestoreCommand({ ...HEADER, action: 'begin', versionFloor: 100 });
const FINISH = encodeRestoreCommand({ ...HEADER, action: 'finish' });
const ABORT = encodeRestoreCommand({ ...HEADER, action: 'abort' });

function loadOf(keys: readonly string[], changes: Partial<typeof HEADER> = {}): Uint8Array {
  const entries = encodeEntries(keys.map((key) => ({ key: utf8(key), value: utf8('v') })));
  return encodeRestoreCommand({ ...HEADER, ...changes, action: 'load', entries });
}

test('a shard that was never restored keeps the state record of older releases', async () => {
  const rig = new MachineRig();
  await rig.turn(putOf('a', '1', { session: stampOf(1, 1) }), BEGIN, loadOf(['b']), FINISH, ABORT);
  const key = machineStateKey(1);
  const { version, payload } = openRecord(key, rig.engine.get(key) ?? EMPTY);
  const counters = ['1', '2', '1'].map((digit) => digit.padStart(16, '0')).join('');
  assert.deepEqual([version, toHex(payload)], [1, `${counters}00000010${'00'.repeat(16)}`]);
});

test('a restoring shard rejects the writes that follow begin in the log', async () => {
  const rig = new MachineRig();
  // A failed condition writes nothing, but loads the session that the fast path needs.
  await rig.one(deleteOf('a', { session: stampOf(1, 1), precondition: { type: 'present' } }));
  const put = putOf('a', '1', { session: stampOf(1, 2) });
  const batch = batchOf(stampOf(1, 3), { type: 'delete', key: utf8('a') });
  const results = await rig.turn(BEGIN, put, batch, deleteOf('a', { session: stampOf(2, 1) }));
  assert.deepEqual(
    results.map(({ type }) => type),
    ['restore-done', 'restoring', 'restoring', 'restoring'],
  );
  const reopened = await rig.reopened();
  assert.deepEqual(await reopened.one(put), { type: 'restoring' });
  await reopened.one(FINISH);
  assert.deepEqual(await reopened.one(put), {
    type: 'written',
    applied: true,
    existed: false,
    version: 101,
  });
});

test('a load is ignored before begin, after finish, after abort and for another backup', async () => {
  for (const before of [[], [BEGIN, FINISH], [BEGIN, ABORT, BEGIN], [ABORT, BEGIN]]) {
    const rig = new MachineRig();
    await rig.turn(...before, loadOf(['a']));
    assert.equal(rig.machine.counters.keys, 0);
  }
  const rig = new MachineRig();
  await rig.turn(BEGIN, loadOf(['a'], { backupId: 'other' }));
  assert.equal(rig.machine.counters.keys, 0);
});

test('abort does not open a shard that holds a part of a backup', async () => {
  const rig = new MachineRig();
  await rig.turn(BEGIN, loadOf(['a']), ABORT);
  assert.deepEqual(rig.machine.phase, { phase: 'loading', backupId: 'b' });
});

test('a load is rejected entirely if it is malformed, stale or outside the range', async () => {
  const rig = new MachineRig({ meta: { ...WHOLE_SHARD, start: utf8('b'), end: utf8('m') } });
  await rig.one(BEGIN);
  for (const keys of [[], ['a', 'c'], ['c', 'm'], ['c', 'z', 'd'], ['c', 'c']]) {
    assert.deepEqual(await rig.one(loadOf(keys)), { type: 'bad-command' });
  }
  assert.deepEqual(await rig.one(loadOf(['c'], { generation: 2 })), { type: 'epoch-not-match' });
  assert.deepEqual(rig.machine.counters, { lastVersion: 100, sizeBytes: 0, keys: 0 });
});

test('overlapping loads give the same exact counters with and without restarts', async () => {
  const random = new SeededRandom(1);
  for (let run = 0; run < 20; run += 1) {
    const steady = new MachineRig();
    let restarted = new MachineRig();
    const loaded = new Set<string>();
    for (const rig of [steady, restarted]) await rig.one(BEGIN);
    for (let load = 0; load < 12; load += 1) {
      const [first, step] = [100 + random.below(40), 1 + random.below(3)];
      const keys = Array.from({ length: 1 + random.below(4) }, (_, at) => `${first + at * step}`);
      for (const key of keys) loaded.add(key);
      if (random.below(4) === 0) restarted = await restarted.reopened();
      for (const rig of [steady, restarted]) await rig.one(loadOf(keys));
    }
    const expected = { lastVersion: 112, keys: loaded.size, sizeBytes: 4 * loaded.size };
    assert.deepEqual(steady.machine.counters, expected);
    assert.deepEqual(await contentOf(restarted.engine), await contentOf(steady.engine));
  }
});
