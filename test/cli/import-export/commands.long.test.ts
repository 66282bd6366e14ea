// `mkv export` and `mkv import` against a node's real listeners.

import assert from 'node:assert/strict';
import {
  appendFile,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { type Result, type RunOptions, runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { EMPTY, mapKeyBytes, toMapKey } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { type MemoryNode, startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { until } from '../../harness/until.ts';

const CONTEXT = { deadline: Number.POSITIVE_INFINITY };
/** One character for each byte. */
const AWKWARD = {
  '\x00': '',
  bom: '\xef\xbb\xbfx',
  'lines\n': '\r\n\xe2\x80\xa8"\\',
  surrogate: '\xed\xa0\x80',
  '\xef\xbb\xbfkey': '\xf0\x9f\x94\x91',
  '\xff\xff': 'text',
};

let node: MemoryNode;
let directory: string;
let file: string;

beforeEach(async () => {
  node = await startMemoryNode();
  directory = await mkdtemp(join(tmpdir(), 'mkv-import-'));
  file = join(directory, 'keys.jsonl');
});
afterEach(async () => {
  await node.close();
  await rm(directory, { recursive: true });
});

function mkv(args: readonly string[], input: RunOptions['input'] = ''): Promise<Result> {
  return runMkv(args, { input, environment: { MKV_ENDPOINT: `127.0.0.1:${node.port}` } });
}

async function fill(content: Readonly<Record<string, string>>): Promise<void> {
  for (const [key, value] of Object.entries(content)) {
    await node.kv.put({ key: mapKeyBytes(key), value: mapKeyBytes(value) }, CONTEXT);
  }
}

async function stored(): Promise<Record<string, string>> {
  const all = { start: EMPTY, end: EMPTY, limit: 10_000, reverse: false, keysOnly: false };
  const { items } = await node.kv.scan(all, CONTEXT);
  return Object.fromEntries(items.map(({ key, value }) => [toMapKey(key), toMapKey(value)]));
}

function linesOf(...keys: readonly string[]): string {
  return keys.map((key) => `${JSON.stringify({ key, value: 'new' })}\n`).join('');
}

/** Lets a scan return its first page, and fails the second. */
async function withSecondPageFailing(run: () => Promise<Result>): Promise<Result> {
  const scan = node.kv.scan.bind(node.kv);
  let pages = 0;
  node.kv.scan = (request, context) => {
    pages += 1;
    if (pages === 2) throw new MatrixError('UNAVAILABLE', 'No quorum', { retry: 'no' });
    return scan(request, context);
  };
  return run();
}

test('an export, a scan and the pages of the HTTP API import byte for byte', async () => {
  await fill(AWKWARD);
  const url = `http://127.0.0.1:${node.port}/v1/kv?limit=4`;
  const first = await (await fetch(url)).text();
  const second = await (await fetch(`${url}&continue=${JSON.parse(first).next}`)).text();
  assert.match((await mkv(['export', file])).out, /^Exported 6 keys \(\d+ B\) to /);
  const outputs = [
    await readFile(file),
    Buffer.from((await mkv(['export'])).out, 'latin1'),
    Buffer.from((await mkv(['scan', '-o', 'json'])).out, 'latin1'),
    Buffer.from(first + second),
  ];
  for (const output of outputs) {
    assert.equal((await mkv(['delete', '--all'])).out, 'OK, deleted 6 keys\n');
    const expected = { code: 0, out: 'Imported 6 keys\n', notes: '' };
    assert.deepEqual(await mkv(['import'], [output]), expected);
    assert.deepEqual(await stored(), AWKWARD);
  }
});

test('export replaces a file only with --force, and never a link', async () => {
  await fill({ a: 'new', b: 'new' });
  await writeFile(file, 'precious');
  await symlink(file, `${file}.link`);
  assert.equal((await mkv(['export', file])).code, 2);
  assert.equal((await mkv(['export', file, '--resume'])).code, 2);
  assert.equal((await mkv(['export', `${file}.link`, '--force'])).code, 2);
  assert.equal(await readFile(file, 'utf8'), 'precious');
  const { out } = await mkv(['export', file, '--force', '--prefix', 'b', '-o', 'json']);
  assert.deepEqual(JSON.parse(out), { file, keys: 1, bytes: linesOf('b').length });
  assert.equal(await readFile(file, 'utf8'), linesOf('b'));
  assert.equal((await stat(file)).mode & 0o077, 0);
});

test('a failed export cannot pass for a complete one, and resumes with the same prefix', async () => {
  const keys = Array.from({ length: 1200 }, (_, index) => `k${1000 + index}`);
  await fill(Object.fromEntries([...keys, 'z'].map((key) => [key, 'new'])));
  const args = ['export', file, '--prefix', 'k', '--no-snapshot'];
  const failed = await withSecondPageFailing(() => mkv(args));
  assert.equal(failed.code, 3);
  assert.match(failed.notes, /partial is incomplete. To continue, run the command with --resume/);
  const [name = '', ...others] = (await readdir(directory)).sort();
  assert.match(name, /^keys\.jsonl\.\w{8}\.partial$/);
  assert.deepEqual(others, [`${name}.origin`]);
  const checked = await mkv(['import', join(directory, name), '--dry-run']);
  assert.match(checked.notes, /Line 1000 is invalid: .* the export is incomplete/);
  assert.equal((await mkv(args)).code, 2);
  assert.equal((await mkv(['export', file, '--resume'])).code, 2);
  const mixed = await mkv(['export', file, '--prefix', 'k', '--resume']);
  assert.match(mixed.notes, /several points in time: continue it with --no-snapshot/);
  assert.match((await mkv([...args, '--resume'])).out, /^Exported 1200 keys/);
  assert.equal(await readFile(file, 'utf8'), linesOf(...keys));
  assert.deepEqual(await readdir(directory), ['keys.jsonl']);

  const piped = await withSecondPageFailing(() => mkv(['export', '--no-snapshot']));
  node.kv.failure = new MatrixError('UNAVAILABLE', 'No quorum', { retry: 'no' });
  for (const { code, out, notes } of [piped, await mkv(['export'])]) {
    assert.equal(code, 3);
    assert.doesNotMatch(notes, /node is running/);
    assert.match((await mkv(['import', '--dry-run'], out)).notes, /the export is incomplete/);
  }
});

/** Leaves an incomplete export of the node with these lines. */
async function leavePartial(lines: string): Promise<void> {
  node.kv.failure = new MatrixError('UNAVAILABLE', 'No quorum', { retry: 'no' });
  await mkv(['export', file, '--no-snapshot']);
  node.kv.failure = undefined;
  await appendFile(`${file}.partial`, lines);
}

test('export names --no-snapshot if the cluster has no snapshot for it', async (t) => {
  const tooWide = new MatrixError('TOO_LARGE', 'The range is too wide');
  t.mock.method(node.kv, 'openSnapshot', () => Promise.reject(tooWide));
  await fill(Object.fromEntries(Array.from({ length: 1200 }, (_, index) => [`k${index}`, 'new'])));
  assert.match((await mkv(['export', file])).notes, /too wide.* pass --no-snapshot/);
  assert.equal((await mkv(['export', file, '--no-snapshot'])).code, 0);
});

test('a failed export recommends the command that keeps one point in time', async () => {
  await fill(Object.fromEntries(Array.from({ length: 1200 }, (_, index) => [`k${index}`, 'new'])));
  const { notes } = await withSecondPageFailing(() => mkv(['export', file]));
  assert.match(
    notes,
    /incomplete. Run the command again\. .*--no-snapshot.* several points in time/,
  );
  assert.match((await mkv(['export', file])).out, /^Exported 1200 keys/);
});

test('export does not resume a file of unknown origin', async () => {
  await writeFile(`${file}.partial`, linesOf('a'));
  const { notes } = await mkv(['export', file, '--resume', '--no-snapshot']);
  assert.match(notes, /may be from another cluster/);
});

test('export does not resume a corrupt file, and --force starts again', async () => {
  await fill({ a: 'new' });
  await leavePartial(linesOf('b', 'a'));
  assert.match(
    (await mkv(['export', file, '--resume', '--no-snapshot'])).notes,
    /Line 2 of .* out of order/,
  );
  assert.equal((await mkv(['export', file, '--force'])).code, 0);
  assert.equal(await readFile(file, 'utf8'), linesOf('a'));
});

test('export does not touch the file of a running export', async () => {
  await fill({ a: 'new' });
  const scan = node.kv.scan.bind(node.kv);
  const [scanning, proceed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  node.kv.scan = async (request, context) => {
    node.kv.scan = scan;
    scanning.resolve();
    await proceed.promise;
    return await scan(request, context);
  };
  const first = mkv(['export', file, '--timeout', '60s']);
  await Promise.race([scanning.promise, first]);
  const others = [await mkv(['export', file, '--force']), await mkv(['export', file, '--resume'])];
  proceed.resolve();
  assert.equal((await first).code, 0);
  for (const { notes } of others) assert.match(notes, /Another export is writing/);
  assert.equal(await readFile(file, 'utf8'), linesOf('a'));
  assert.deepEqual(await readdir(directory), ['keys.jsonl']);
});

test('export resumes after a kill, which leaves its lock file behind', async () => {
  await fill({ a: 'new', b: 'new' });
  await leavePartial(linesOf('a'));
  await writeFile(`${file}.partial.lock`, '');
  assert.equal((await mkv(['export', file, '--resume', '--no-snapshot'])).code, 0);
  assert.equal(await readFile(file, 'utf8'), linesOf('a', 'b'));
  assert.deepEqual(await readdir(directory), ['keys.jsonl']);
});

test('import stops at a bad line, says what is written, and resumes', async () => {
  assert.deepEqual(await mkv(['import'], linesOf('b', 'a', '', 'c')), {
    code: 2,
    out: '',
    notes:
      'mkv: Line 3 is invalid: its key is empty. Everything through line 2 is written (2 keys), ' +
      'and nothing after it. To continue, correct that line and run the command with --resume-after 2.',
  });
  assert.deepEqual(await stored(), { a: 'new', b: 'new' });
  await fill({ a: 'changed' });
  const resumed = await mkv(['import', '--resume-after', '2'], linesOf('b', 'a', 'd', 'c'));
  assert.equal(resumed.out, 'Imported 2 keys\n');
  assert.deepEqual(await stored(), { a: 'changed', b: 'new', c: 'new', d: 'new' });
});

test('a position past the end of the input is not reported as written', async () => {
  const { notes } = await mkv(['import', '--resume-after', '99'], linesOf('a'));
  assert.match(notes, /it ends at line 1, .* Nothing was written/);
});

test('export and import leave compression to gzip, and say so', async () => {
  assert.match((await mkv(['export', `${file}.GZ`])).notes, /mkv export \| gzip/);
  assert.deepEqual(await readdir(directory), []);
  assert.match((await mkv(['import'], [gzipSync(linesOf('a'))])).notes, /compressed with gzip/);
});

test('import names the line that the cluster rejects, and the lines in doubt', async () => {
  const large = JSON.stringify({ key: 'b', value: 'x'.repeat(2 ** 20 + 1) });
  const rejected = await mkv(['import', '-o', 'json'], `${linesOf('a')}${large}\n${linesOf('c')}`);
  assert.match(rejected.notes, /The cluster rejected line 2: .*through line 1 .*nothing after it/);
  assert.partialDeepStrictEqual(JSON.parse(rejected.out), { written: 1, resumeAfter: 1 });
  node.kv.failure = new MatrixError('TIMEOUT', 'No quorum', { retry: 'no' });
  const unknown = await mkv(['import'], linesOf('d', 'e'));
  assert.equal(unknown.code, 4);
  assert.match(unknown.notes, /The keys from line 1 through 2 may be written/);
});

test('an interrupted import writes what it has read, and prints the position', async (t) => {
  const input = new PassThrough();
  t.after(() => input.destroy());
  const running = mkv(['import'], input);
  input.write(linesOf('a', 'b'));
  const wait = { what: 'the input is read', withinMs: 30_000 };
  await until(wait, () => (input.readableDidRead ? '' : 'it is unread'));
  process.emit('SIGHUP');
  const { code, notes } = await running;
  assert.equal(code, 5);
  assert.match(notes, /was interrupted.*--resume-after 2/);
  assert.deepEqual(await stored(), { a: 'new', b: 'new' });
});

test('an interrupted delete of a range says that it may have deleted keys', async () => {
  await fill({ a: 'old' });
  const proceed = Promise.withResolvers<void>();
  const scan = node.kv.scan.bind(node.kv);
  node.kv.scan = async (request, context) => {
    node.kv.scan = scan;
    process.emit('SIGHUP');
    await proceed.promise;
    return await scan(request, context);
  };
  const { code, notes } = await mkv(['delete', '--all']).finally(proceed.resolve);
  assert.equal(code, 5);
  assert.match(notes, /Interrupted. Some keys may be deleted already/);
  assert.deepEqual(await stored(), { a: 'old' });
});

test('import selects by prefix, keeps existing keys, and writes nothing in a dry run', async () => {
  await fill({ a1: 'old' });
  const input = linesOf('a1', 'a2', 'b');
  const dry = await mkv(['import', '--prefix', 'a', '--dry-run'], input);
  assert.equal(dry.out, 'The input is valid: 2 keys to import, 1 skipped\n');
  assert.deepEqual(await stored(), { a1: 'old' });
  const { out } = await mkv(['import', '--prefix', 'a', '--keep-existing', '-o', 'json'], input);
  assert.deepEqual(JSON.parse(out), { dryRun: false, written: 1, kept: 1, skipped: 1 });
  assert.deepEqual(await stored(), { a1: 'old', a2: 'new' });
});

test('import skips the leased keys of every format, and warns about flags', async () => {
  const sample = (name: string): string =>
    fileURLToPath(new URL(`samples/${name}.txt`, import.meta.url));
  const notes = 'Warning: Skipped 1 leased key, because a file cannot hold a lease';
  for (const flags of [[], ['--skip-leased']]) {
    const result = await mkv(['import', sample('etcd'), ...flags]);
    assert.deepEqual(result, { code: 0, out: 'Imported 6 keys, 1 skipped\n', notes });
  }
  for (const input of [
    '{"kvs":[{"key":"bG9jaw==","value":"eA==","lease":"-7"}]}',
    '{"key":"lock","value":"x","modRevision":2,"leaseId":"7b"}\n',
    '[{"key":"lock","value":"x","version":1,"leased":true}]',
    '[{"key":"lock","flags":3304740253564472344,"value":""}]',
    '[{"key":"lock","flags":16210313421097356768,"value":""}]',
  ])
    assert.equal((await mkv(['import'], input)).notes, notes, input);
  assert.equal((await stored())['lock'], undefined);
  assert.match((await mkv(['import', sample('consul')])).notes, /^Warning: 1 key had flags/);
});
