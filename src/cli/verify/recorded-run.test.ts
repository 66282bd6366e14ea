import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { checkFile } from './recorded-run.ts';

const PUT = {
  process: 1,
  key: 'ключ',
  operation: 'put',
  arguments: { value: 'Zürich' },
  result: { applied: true, existed: false, version: 1 },
  start: 1,
  end: 2,
  outcome: 'ok',
};
const GET = {
  process: 1,
  key: 'ключ',
  operation: 'get',
  arguments: {},
  result: { found: true, value: 'Zürich', version: 1 },
  start: 3,
  end: 4,
  outcome: 'ok',
};
/** Longer than what is read at once, so that characters are cut. */
const LINES = [
  { format: 'matrixkv-history', version: 1 },
  PUT,
  ...Array.from({ length: 1000 }, () => GET),
];
const TEXT = LINES.map((line) => `${JSON.stringify(line)}\r\n`).join('');

let path = '';
before(async () => {
  path = join(await mkdtemp(join(tmpdir(), 'matrixkv-test-')), 'history.jsonl');
});
after(() => rm(join(path, '..'), { recursive: true }));

test('a history may have a BOM, and characters that span the pieces of its file', async () => {
  await writeFile(path, `\ufeff${TEXT}`);
  const { operations, verdict } = await checkFile(path);
  assert.equal(operations.length, 1001);
  assert.equal(verdict.type, 'linearizable');
  assert.deepEqual([...new Set(operations.map(({ key }) => key))], ['ключ']);
});

test('a history in another encoding is rejected with the cause', async () => {
  await writeFile(path, TEXT.replaceAll('ключ', 'key'), 'latin1');
  await assert.rejects(checkFile(path), /^CliError: Cannot read .*not valid UTF-8/);
});
