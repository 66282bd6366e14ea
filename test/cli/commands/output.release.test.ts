// `mkv` as a process whose output fails, against the real APIs of a node whose store is in memory.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { connect } from '../../../src/client/connect.ts';
import { headerLine } from '../../../src/lib/verify/history-file.ts';
import {
  type MemoryNodeOptions,
  startMemoryNode,
} from '../../../src/node/server/testing/memory-node.ts';
import { closedPipe, LINUX_ONLY } from '../../harness/broken-outputs.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { FaultyKv } from '../verify/faulty-kv.ts';

const MKV = fileURLToPath(new URL('../../../bin/mkv.js', import.meta.url));
/** Files end at 512 bytes, as on a disk that fills up in the middle of a write. */
const SMALL_DISK = 'ulimit -f 1; export NODE_DISABLE_COMPILE_CACHE=1;';
const NO_SPACE = /^mkv: Cannot write to standard output \(ENOSPC/m;
/** A read of a value that nobody wrote. */
const BAD_HISTORY = `${headerLine()}\n${JSON.stringify({
  process: 1,
  key: 'k',
  operation: 'get',
  arguments: {},
  start: 1,
  end: 2,
  outcome: 'ok',
  result: { found: true, value: 'v', version: 1 },
})}\n`;

async function setUp(t: TestContext, options: MemoryNodeOptions = {}) {
  const [node, directory] = await Promise.all([startMemoryNode(options), makeDirectory()]);
  const url = `http://127.0.0.1:${node.port}`;
  const client = await connect({ endpoints: [url], discover: false });
  t.after(async () => {
    await client.close();
    await Promise.all([node.close(), removeDirectory(directory)]);
  });
  const mkv = async (line: string, prelude = '') => {
    const launcher = ['sh', '-c', `cd '${directory}'; ${prelude} exec "$@" ${line}`, 'sh'];
    const started = startProgram([MKV], { launcher, environment: { MKV_ENDPOINT: url } });
    return { code: (await started.ended).code, output: started.output() };
  };
  return { kv: node.kv, client, directory, mkv };
}

// One at a time, because the nodes of all tests share this process.
describe('mkv with failing output', LINUX_ONLY, () => {
  test('keeps the exit code of a violation, and writes the evidence', async (t) => {
    const { mkv, directory } = await setUp(t);
    await using pipe = await closedPipe();
    await writeFile(join(directory, 'bad'), BAD_HISTORY);
    const closed = await mkv(`verify --check bad ${pipe.redirection}`);
    assert.equal(closed.code, 6, closed.output);
    assert.match(closed.output, /^Written: bad.html\nmkv: Not linearizable[^\n]*\n$/);
    const full = await mkv('verify --check bad >/dev/full');
    assert.equal(full.code, 6);
    assert.match(full.output, NO_SPACE);
  });

  test('verify removes its keys when nobody reads either stream', async (t) => {
    const { mkv, kv } = await setUp(t);
    await using pipe = await closedPipe();
    assert.equal((await mkv(`verify --duration 1s ${pipe.redirection} 2>&1`)).code, 0);
    assert.ok(kv.calls.length > 0);
    assert.equal(kv.size, 0);
  });

  test('verify gives its verdict when the history file fills the disk', async (t) => {
    const { mkv, kv } = await setUp(t, { before: (sound) => new FaultyKv(sound, 'a lost write') });
    const { code, output } = await mkv('verify --duration 2s --keys 2 --history h', SMALL_DISK);
    assert.equal(code, 6, output);
    assert.match(output, /^Cannot write h: EFBIG/m);
    assert.doesNotMatch(output, /Written:/);
    assert.equal(kv.size, 0);
  });

  test('set takes effect, and reports the lost output as JSON', async (t) => {
    const { mkv, kv } = await setUp(t);
    const { code, output } = await mkv('set k v -o json >/dev/full');
    assert.equal(code, 5, output);
    assert.equal(JSON.parse(output).code, 'OUTPUT_FAILED');
    assert.equal(kv.size, 1);
  });

  test('get reports a value that was written only in part', async (t) => {
    const { mkv, client } = await setUp(t);
    await client.put('k', 'v'.repeat(2_000));
    const { code, output } = await mkv('get k >value', SMALL_DISK);
    assert.equal(code, 5, output);
    assert.match(output, /^mkv: Cannot write to standard output \(EFBIG/);
  });

  test('scan stops reading when its reader has left', async (t) => {
    const { mkv, client, kv } = await setUp(t);
    await using pipe = await closedPipe();
    await client.putMany(Array.from({ length: 6_000 }, (_, n) => [`k${n}`, 'v'] as const));
    const before = kv.calls.length;
    const result = await mkv(`scan --limit 0 -o json ${pipe.redirection}`);
    assert.deepEqual(result, { code: 0, output: '' });
    assert.ok(kv.calls.length - before <= 2, 'At most the first page and the prefetched one');
  });

  test('an error keeps its exit code when standard error fails', async (t) => {
    const { mkv } = await setUp(t);
    assert.equal((await mkv('get 2>/dev/full')).code, 2);
    assert.equal((await mkv('recover show nowhere 2>/dev/full')).code, 2);
  });

  test('recover reports a failed write', async (t) => {
    const { mkv } = await setUp(t);
    const { code, output } = await mkv('recover --help >/dev/full');
    assert.equal(code, 5, output);
    assert.match(output, NO_SPACE);
  });
});
