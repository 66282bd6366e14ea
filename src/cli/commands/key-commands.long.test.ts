// The commands about keys against a node that speaks what a real one does, over keys in memory.

import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { type ErrorCode, MatrixError, type Outcome } from '../../lib/kernel/errors.ts';
import { findFreeAddress } from '../../node/core/transport/testing/free-address.ts';
import { type MemoryNode, startMemoryNode } from '../../node/server/testing/memory-node.ts';
import { writeCluster } from '../local/cluster-file.ts';
import { openControl } from '../local/control-channel.ts';
import { DEFAULT_DIRECTORY } from '../local/directory.ts';
import { endpointsIn } from '../local/running-cluster.ts';
import type { Environment } from '../output/terminal.ts';
import { type Result, runMkv } from '../testing/run-mkv.ts';

let node: MemoryNode;
let endpoint = '';

beforeEach(async () => {
  node = await startMemoryNode();
  endpoint = `http://127.0.0.1:${node.port}`;
});
afterEach(() => node.close());

function mkv(args: readonly string[], input = '', more: Environment = {}): Promise<Result> {
  return runMkv(args, { input, environment: { MKV_ENDPOINT: endpoint, ...more } });
}

async function put(key: string, value: string): Promise<void> {
  const write = { key: Buffer.from(key, 'latin1'), value: Buffer.from(value, 'latin1') };
  await node.kv.put(write, { deadline: Number.POSITIVE_INFINITY });
}

test('get prints the bytes of the value and nothing else', async () => {
  for (const key of ['a/b ?ü', '.', '..']) {
    const name = Buffer.from(key).toString('latin1');
    await put(name, '\u0000\u00ff\nA');
    assert.deepEqual(await mkv(['get', key]), { code: 0, out: '\u0000\u00ff\nA', notes: '' });
  }
});

test('get -o json prints key, value and version, and uses base64 for a binary value', async () => {
  await put('k', 'hello');
  const text = await mkv(['get', 'k', '-o', 'json']);
  assert.deepEqual(JSON.parse(text.out), { key: 'k', value: 'hello', version: 1 });
  await put('k', '\u00ff');
  const bytes = await mkv(['-o', 'json', 'get', 'k']);
  const inBase64 = { key: 'aw==', value: '/w==', encoding: 'base64', version: 2 };
  assert.deepEqual(JSON.parse(bytes.out), inBase64);
});

test('set sends the value, from the argument or from standard input, with its condition', async () => {
  assert.equal(
    (await mkv(['set', 'k', '-', '--if-absent'], 'input')).out,
    'OK, version 1 (new key)\n',
  );
  assert.equal((await mkv(['get', 'k'])).out, 'input');
  assert.equal((await mkv(['set', '--if-present', '--', 'k', '-5'])).out, 'OK, version 2\n');
  assert.equal((await mkv(['set', 'k', 'v', '--if-version', '2'])).out, 'OK, version 3\n');
  const json = await mkv(['set', 'k', 'v', '-o', 'json']);
  assert.deepEqual(JSON.parse(json.out), { key: 'k', version: 4, existed: true });
  for (const [args, reason] of [
    [['set', 'k', 'w', '--if-version', '2'], 'the version is 4'],
    [['delete', 'k', '--if-version', '3'], 'the version is 4'],
    [['set', 'k', 'w', '--if-absent'], 'the version is 4'],
    [['set', 'new', 'w', '--if-present'], 'the key is absent'],
  ] as const) {
    const notes = `mkv: Nothing was written because ${reason}.`;
    assert.deepEqual(await mkv(args), { code: 1, out: '', notes });
  }
  assert.equal((await mkv(['get', 'k'])).out, 'v');
});

test('delete reports whether the key existed', async () => {
  await put('k', 'v');
  assert.equal((await mkv(['delete', 'k'])).out, 'OK, deleted\n');
  assert.equal((await mkv(['delete', 'k'])).out, 'OK, it was not there\n');
  const json = await mkv(['delete', 'k', '-o', 'json']);
  assert.deepEqual(JSON.parse(json.out), { key: 'k', version: 4, existed: false });
});

test('scan prints the intersection of prefix and bounds as one table, in either direction', async () => {
  await put('user:0', 'Eve');
  await put('user:1', 'Ada');
  await put('user:2', '\u00ff');
  await put('z', '');
  const { out } = await mkv(['scan', 'user:', '--start', 'user:1']);
  assert.equal(out, 'KEY     VERSION  VALUE\nuser:1  2        Ada\nuser:2  3        0xff\n');
  const back = await mkv(['scan', 'user:', '--end', 'user:2', '--reverse', '--keys-only']);
  assert.equal(back.out, 'KEY     VERSION\nuser:1  2\nuser:0  1\n');
  assert.equal((await mkv(['scan', 'a', '--start', 'b'])).notes, 'No keys');
});

test('scan stops at the limit and reports whether more keys exist, and its JSON is one list', async () => {
  assert.deepEqual(JSON.parse((await mkv(['scan', '-o', 'json'])).out), []);
  await put('user:1', 'Ada');
  await put('user:2', '\u00ff');
  const limited = await mkv(['scan', '--limit', '1']);
  assert.equal(limited.notes, 'Showing the first key; there are more: use --limit 0 to list all');
  assert.equal((await mkv(['scan', '--limit', '2'])).notes, '');
  const all = await mkv(['scan', '--limit', '0', '-o', 'json']);
  assert.deepEqual(JSON.parse(all.out), [
    { key: 'user:1', value: 'Ada', version: 1 },
    { key: 'dXNlcjoy', value: '/w==', encoding: 'base64', version: 2 },
  ]);
});

/**
 * The timeout can end in the middle of an attempt. The write's outcome is then unknown whatever the
 * node replies, and so is the reason if it was the first attempt. Such a run is repeated.
 */
async function runUntilAnswered(args: string[], outcome: Outcome): Promise<Result> {
  for (let run = 1; ; run++) {
    const result = await mkv(args);
    const wasCutShort =
      result.notes.includes('No response from') || (outcome !== 'unknown' && result.code === 4);
    if (!wasCutShort || run === 20) return result;
  }
}

test('an error is printed as one sentence or as JSON, with an exit code', async () => {
  const fail = (code: ErrorCode, outcome?: Outcome): void => {
    node.kv.failure = new MatrixError(code, `It is ${code}`, outcome && { outcome });
  };
  for (const [code, exitCode] of [
    ['TOO_LARGE', 2],
    ['INTERNAL', 5],
    ['DISK_FULL', 5],
  ] as const) {
    fail(code);
    assert.deepEqual(await mkv(['set', 'k', 'v']), {
      code: exitCode,
      out: '',
      notes: `mkv: It is ${code}${code === 'DISK_FULL' ? ' (DISK_FULL)' : ''}.`,
    });
  }
  // What may pass is tried again until the time is over.
  for (const [code, outcome, exitCode] of [
    ['UNAVAILABLE', 'not-applied', 3],
    ['TIMEOUT', 'unknown', 4],
  ] as const) {
    fail(code, outcome);
    const result = await runUntilAnswered(['set', 'k', 'v', '--timeout', '300ms'], outcome);
    assert.equal(result.code, exitCode);
    assert.match(result.notes, new RegExp(`^mkv: .* in time: It is ${code}\\. .*mkv status.*\\.$`));
    assert.equal(result.notes.includes('The write may still be applied'), outcome === 'unknown');
    // What only reads never says that a write may have happened.
    for (const read of [['get', 'k'], ['scan']]) {
      assert.equal((await mkv([...read, '--timeout', '300ms'])).code, 3);
    }
  }
  node.kv.failure = undefined;
  const result = await mkv(['get', 'k', '-o', 'json']);
  assert.equal(result.code, 1);
  assert.deepEqual(JSON.parse(result.notes), { error: 'Key not found', code: 'NOT_FOUND' });
});

test('a command tries the next node if one is unreachable, and fails at once if all are', async () => {
  const gone = await findFreeAddress();
  const result = await mkv(['-e', `${gone},${endpoint}`, 'set', 'k', 'v']);
  assert.equal(result.out, 'OK, version 1 (new key)\n');
  for (const args of [['get', 'k'], ['set', 'k', 'v'], ['scan']]) {
    const nobody = await mkv(['-e', gone, ...args, '--timeout', '10m']);
    assert.equal(nobody.code, 3);
    assert.equal(
      nobody.notes,
      `mkv: No node is reachable at ${gone} (connection refused): ` +
        'check that the node is running, or specify another with --endpoint.',
    );
  }
});

test('a write whose node is lost has an unknown outcome', async () => {
  const release = node.kv.stall();
  const arrived = node.kv.nextCall();
  const late = mkv(['set', 'k', 'v']);
  await arrived;
  await node.close();
  const { code, notes } = await late;
  release();
  assert.equal(code, 4);
  assert.match(notes, /^mkv: /);
});

test('a key command explains that an address serves only HTTP/1', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen({ host: '127.0.0.1', port: 0 }, resolve));
  const address = server.address();
  assert.ok(typeof address === 'object' && address !== null);
  const { code, notes } = await mkv(['-e', `127.0.0.1:${address.port}`, 'get', 'k']);
  await new Promise((resolve) => server.close(resolve));
  assert.equal(code, 3);
  assert.match(notes, /Protocol error; the port may serve only HTTP\/1/);
});

test('without an endpoint, a command uses the local cluster of the working directory, on any ports', async () => {
  await put('greeting', 'hello');
  const home = process.cwd();
  const place = await mkdtemp(join(tmpdir(), 'matrixkv-test-'));
  const none = { MKV_ENDPOINT: undefined };
  try {
    process.chdir(place);
    await mkdir(DEFAULT_DIRECTORY);
    const member = { name: 'node0', httpPort: node.port, peerPort: 1, isProphet: true };
    await writeCluster(DEFAULT_DIRECTORY, {
      clusterId: 'local-1',
      shardCapacityBytes: 1024,
      nodes: [member],
    });
    const control = await openControl(DEFAULT_DIRECTORY, async () => ({}));
    const found = await mkv(['get', 'greeting'], '', none);
    const gone = await findFreeAddress();
    const named = await mkv(['get', 'greeting', '-e', gone], '', none);
    await control.close();
    assert.deepEqual(found, { code: 0, out: 'hello', notes: '' });
    assert.ok(named.notes.includes(`No node is reachable at ${gone} `), named.notes);
    assert.equal(await endpointsIn(DEFAULT_DIRECTORY), undefined);
  } finally {
    process.chdir(home);
    await rm(place, { recursive: true, force: true });
  }
});

test('delete --prefix and --all delete many keys, and a dry run counts them', async () => {
  for (const key of ['a', 'b', 'b\u00ff', 'c']) await put(key, 'v');
  assert.equal((await mkv(['delete', '--prefix', 'b', '--dry-run'])).out, 'Would delete 2 keys\n');
  assert.equal((await mkv(['delete', '--all', '--dry-run'])).out, 'Would delete 4 keys\n');
  assert.equal((await mkv(['delete', '--prefix', 'b'])).out, 'OK, deleted 2 keys\n');
  const { out } = await mkv(['delete', '--all', '-o', 'json']);
  assert.deepEqual(JSON.parse(out), { count: 2, dryRun: false });
  assert.equal(node.kv.size, 0);
});

test('delete rejects an empty prefix and ambiguous arguments', async () => {
  await put('a', 'v');
  for (const args of [
    [],
    ['--prefix', ''],
    ['a', '--prefix'],
    ['a', '--prefix', 'a'],
    ['a', '--all'],
    ['a', '--dry-run'],
    ['--all', '--prefix', 'a'],
    ['--prefix', 'a', '--if-version', '7'],
    ['--prefix', 'a', '--dryrun'],
  ]) {
    assert.equal((await mkv(['delete', ...args])).code, 2, args.join(' '));
  }
  assert.equal(node.kv.size, 1);
});

test('set rejects a value on standard input that no cluster accepts', async () => {
  const { code, notes } = await mkv(['set', 'k', '-'], 'x'.repeat(8 * 2 ** 20 + 1));
  assert.deepEqual([code, notes], [2, 'mkv: The value on standard input is larger than 8 MiB.']);
});
