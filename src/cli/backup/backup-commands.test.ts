// What the commands do without a cluster. test/cli/backup runs them against real processes.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runMkv } from '../testing/run-mkv.ts';
import { readKeyFile } from './key-file.ts';

const directory = await mkdtemp(join(tmpdir(), 'matrixkv-backup-'));
after(() => rm(directory, { recursive: true }));

const SECRET = createHash('sha512').update('key').digest();

async function keyIdOf(content: string | Uint8Array): Promise<string> {
  await writeFile(join(directory, 'key'), content);
  return (await readKeyFile(join(directory, 'key'))).id;
}

function mkv(...args: string[]): ReturnType<typeof runMkv> {
  return runMkv(args, { environment: {} });
}

test('a key file gives the same key however an editor saves it', async () => {
  const expected = await keyIdOf(SECRET);
  const base64 = SECRET.toString('base64');
  const wrapped = `${base64.slice(0, 64)}\r\n${base64.slice(64)}`;
  for (const key of [base64, wrapped, SECRET.toString('hex').toUpperCase()]) {
    for (const text of [key, `${key}\n`, `\ufeff${key}\r\n\r\n`, ` ${key}\u00a0`]) {
      const utf16 = (): Buffer => Buffer.from(text, 'utf16le');
      for (const content of [Buffer.from(text), utf16(), utf16().swap16()]) {
        assert.equal(await keyIdOf(content), expected, content.toString('hex'));
      }
    }
  }
});

test('a raw key may start like a byte-order mark', async () => {
  const raw = Buffer.concat([Buffer.from([0xff, 0xfe]), SECRET]);
  assert.equal(await keyIdOf(raw), await keyIdOf(raw.toString('hex')));
});

test('a short key, a passphrase and a large file are rejected', async () => {
  const short = SECRET.subarray(0, 16).toString('base64');
  const cases: [string | Uint8Array, RegExp][] = [
    ['', /has 0 bytes/],
    [short, /has 16 bytes/],
    [Buffer.from(`\ufeff${short}\r\n`, 'utf16le'), /has 16 bytes/],
    ['correct horse battery staple and more', /neither base64 nor hex/],
    [`“${SECRET.toString('base64')}”`, /neither base64 nor hex/],
    [Buffer.alloc(5_000, 1), /too large/],
  ];
  for (const [content, message] of cases) {
    await assert.rejects(keyIdOf(content), { exitCode: 2, message });
  }
});

test('a key in place of the file name is not echoed', async () => {
  const { code, notes } = await mkv(
    'backup',
    'verify',
    directory,
    '--key-file',
    SECRET.toString('hex'),
  );
  assert.deepEqual([code, notes.includes(SECRET.toString('hex'))], [2, false]);
});

test('wrong options are usage errors', async () => {
  const cases: [string[], RegExp][] = [
    [['backup', 'create', directory, '--rate', '50'], /such as 50MB/],
    [['backup', 'create', directory, '--pause-max', '1m'], /100ms to 30s/],
    [['backup', 'prune', directory], /required option '--keep/],
    [['backup', 'prune', directory, '--keep', '0'], /from 1 to/],
    [['backup', 'verify', directory, '--backup', '../../x'], /not a backup name/],
    [['backup', 'list', directory, '--s3-endpoint', 'http://x'], /needs a location of the form/],
    [['restore', directory, '--overwrite'], /--overwrite needs --prefix/],
    [['restore', directory, '--prefix', '', '--overwrite'], /prefix is empty/],
    [['restore', directory, '--prefix', 'a', '--skip-users'], /cannot be used with/],
    [['restore', directory, '--prefix', 'a', '--keyspace', 'k'], /cannot be used with/],
    [['restore', directory, '--as', 'k'], /--as needs --keyspace/],
    [['restore', directory, '--at', '2027-01-01T00:00:00Z'], /--at needs --keyspace/],
    [['restore', directory, '--keyspace', 'k', '--as', 'K'], /keyspace name must have/],
  ];
  for (const [args, message] of cases) {
    const { code, notes } = await mkv(...args);
    assert.equal(code, 2, notes);
    assert.match(notes, message);
  }
});

test('an empty location can be listed, but fails verification', async () => {
  const empty = join(directory, 'empty');
  const missing = await mkv('backup', 'list', empty);
  assert.deepEqual(missing, { code: 1, out: '', notes: `mkv: ${empty} does not exist.` });
  assert.match((await mkv('backup', 'list', import.meta.filename)).notes, /is a file.*mkv import/);
  await mkdir(empty);
  const listed = await mkv('backup', 'list', empty);
  assert.deepEqual(listed, { code: 0, out: '', notes: `No backups in ${empty}` });
  for (const options of [[], ['--all'], ['--backup', '20260101T000000.000Z-00000000']]) {
    assert.equal((await mkv('backup', 'verify', empty, ...options)).code, 1);
  }
});

test('--result-file gets an error as JSON under 2 KiB', async () => {
  const file = join(directory, 'result');
  await mkv('backup', 'create', `~${'"😀'.repeat(2_000)}`, '--result-file', file);
  const bytes = await readFile(file);
  assert.ok(bytes.length < 2_048);
  assert.match(JSON.parse(bytes.toString()).error, /^Cannot expand .*…$/);
});
