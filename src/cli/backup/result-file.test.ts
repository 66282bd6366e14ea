import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CliError } from '../exit-codes.ts';
import { withResultFile } from './result-file.ts';

test('the result file distinguishes a skipped restore from a completed one', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-result-'));
  t.after(() => rm(directory, { recursive: true }));
  const file = join(directory, 'result');
  const backup = { name: 'a', backupId: 'b', takenAt: 0, keys: 1, sizeBytes: 2 };
  await withResultFile(file, async () => ({ backup, outcome: 'already-restored' }));
  assert.equal(JSON.parse(await readFile(file, 'utf8')).outcome, 'already-restored');
});

test('the result file has the code of a failure, which tells whether a retry can help', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-result-'));
  t.after(() => rm(directory, { recursive: true }));
  const file = join(directory, 'result');
  const error = new CliError('failed', 'Corrupt', 'BACKUP_CORRUPT');
  await assert.rejects(withResultFile(file, () => Promise.reject(error)));
  const expected = { error: 'Corrupt', code: 'BACKUP_CORRUPT' };
  assert.deepEqual(JSON.parse(await readFile(file, 'utf8')), expected);
});
