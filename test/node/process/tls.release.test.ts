// TLS on a cluster of real processes, under load. The tests share the cluster and run in order.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { connect } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import {
  DAY_MS,
  TestAuthority,
  type TestCredentials,
  writeTlsDirectory,
} from '../../../src/lib/tls/testing/test-authority.ts';
import { samplesIn, sumOf } from '../../harness/metric-samples.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import type { Started } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { eventually, pause } from '../../harness/until.ts';

type Mode = 'off' | 'prefer' | 'require';

const ALL = [0, 1, 2] as const;
const WITHIN_MS = 60_000;
const ROLLING = { timeout: 240_000 };
const [first, second] = await Promise.all([TestAuthority.create(), TestAuthority.create('second')]);
const both = first.cert + second.cert;
const root = await makeDirectory();
const nodes = await PlainNodes.prepare({
  nodes: 3,
  flags: ['--log-entries-max', '50'],
  // Starting the processes takes most of the time of these tests.
  start: { environment: { NODE_COMPILE_CACHE: join(root, 'compiled') } },
});
const running: { readonly mode: Mode; readonly process: Started }[] = [];
/** The files of each node. */
const sets: TestCredentials[] = [];
await writeTlsDirectory(join(root, 'client'), { cert: '', key: '', ca: both });
after(() => Promise.all([nodes.close(), removeDirectory(root)]));

async function install(index: number, files: TestCredentials): Promise<void> {
  sets[index] = files;
  await writeTlsDirectory(join(root, `node${index}`), files);
}

function uriOf(index: number): string {
  return `matrixkv://process-test/node/node${index}`;
}

async function curl(index: number, path: string, ...options: string[]): Promise<string> {
  const scheme = running[index]?.mode === 'off' ? 'http' : 'https';
  const url = nodes.url(index).replace('http', scheme) + path;
  const trust = ['--noproxy', '*', '--cacert', join(root, 'client', 'ca.crt')];
  const args = ['-sS', '--fail', '--max-time', '20', ...trust, ...options, url];
  return (await promisify(execFile)('curl', args)).stdout;
}

async function metric(index: number, name: string, labels = {}): Promise<number> {
  return sumOf(samplesIn(await curl(index, '/metrics')), name, labels);
}

async function start(index: number, mode: Mode): Promise<void> {
  const flags = ['--tls', mode, '--tls-dir', join(root, `node${index}`)];
  running[index] = { mode, process: await nodes.start(index, ...flags) };
  await eventually(`node${index} is ready`, async () => (await curl(index, '/readyz')) !== '');
}

async function roll(mode: Mode): Promise<void> {
  for (const index of ALL) {
    assert.equal((await nodes.stop(index)).code, 0);
    await start(index, mode);
    await curl(index, '/v1/kv/probe', '-X', 'PUT', '-d', mode);
    assert.equal(JSON.parse(await curl(index, '/v1/health')).tls.mode, mode);
  }
}

/** Runs `work` while a client writes and reads back. Fails if any operation fails. */
async function underLoad(scheme: 'http' | 'https', work: () => Promise<void>): Promise<void> {
  const endpoints = nodes.urls().map((url) => url.replace('http', scheme));
  const client = await connect({ endpoints, ...(scheme === 'https' && { tls: { ca: both } }) });
  const failures: unknown[] = [];
  let isDone = false;
  const write = async (key: string): Promise<void> => {
    for (let count = 0; !isDone; count += 1) {
      await client.put(key, `${count}`, { timeoutMs: WITHIN_MS });
      const item = await client.get(key, { timeoutMs: WITHIN_MS });
      assert.equal(Buffer.from(item?.value ?? []).toString(), `${count}`);
      await pause(10);
    }
  };
  const writers = ['a', 'b', 'c', 'd'].map((key) => write(key).catch((e) => failures.push(e)));
  try {
    await work();
  } finally {
    isDone = true;
    await Promise.all(writers);
    await client.close();
  }
  assert.deepEqual(failures, []);
}

/** Changes the files of one node at a time, and waits until SIGHUP has made it reload them. */
async function reloadAll(change: (index: number) => Promise<Partial<TestCredentials>>) {
  for (const index of ALL) {
    const reloads = (): number => nodes.output(index).split('TLS files were reloaded').length;
    const before = reloads();
    await install(index, { ...must(sets[index], 'The node has files'), ...(await change(index)) });
    running[index]?.process.signal('SIGHUP');
    await eventually(`node${index} reloads`, () => reloads() > before);
  }
}

test('a node with the certificate of another node exits with code 2 and writes nothing', async () => {
  await install(0, await first.issue(uriOf(1)));
  const node = await nodes.start(0, '--tls-dir', join(root, 'node0'));
  assert.equal((await node.ended).code, 2);
  assert.match(node.output(), /Cannot use --tls-dir .*: tls\.crt is for node node1, but this/);
  assert.ok(!existsSync(join(nodes.dataDirectory(0), 'db')));
});

test(
  'the cluster rolls from off to prefer to require without a failed operation',
  ROLLING,
  async () => {
    for (const index of ALL) await install(index, await first.issue(uriOf(index)));
    await Promise.all(ALL.map((index) => start(index, 'off')));
    await underLoad('http', () => roll('prefer'));
    await underLoad('https', async () => {
      for (const index of ALL) {
        const plaintext = () =>
          metric(index, 'matrixkv_tls_connections', { transport: 'plaintext' });
        await eventually('all connections are encrypted', async () => (await plaintext()) === 0);
      }
      await roll('require');
    });
  },
);

test('a node with a certificate of another authority is rejected, and catches up by snapshot once it has a good one', async () => {
  const own = must(sets[2], 'The node has files');
  await nodes.stop(2);
  const client = await connect({ endpoints: [nodes.peerAddress(0)], tls: { ca: both } });
  for (let count = 0; count < 200; count += 1) await client.put(`big${count}`, 'x'.repeat(30_000));
  await client.close();

  await install(2, { ...(await second.issue(uriOf(2))), ca: both });
  const process = await nodes.start(2, '--tls-dir', join(root, 'node2'));
  const cause = /signed by \\"CN=second\\", which is not a trusted authority/;
  await eventually('both ends log the cause', () => ALL.every((i) => cause.test(nodes.output(i))));
  const received = { direction: 'received', result: 'ok' };
  const snapshots = () => metric(2, 'matrixkv_shard_snapshots_total', received);
  await eventually('node2 is up', async () => (await curl(2, '/livez')) !== '');
  assert.equal(await snapshots(), 0);
  await assert.rejects(curl(2, '/readyz'), /503/);

  await install(2, own);
  running[2] = { mode: 'require', process };
  process.signal('SIGHUP');
  await eventually('node2 receives a snapshot', async () => (await snapshots()) > 0);
  await eventually('node2 is ready', async () => (await curl(2, '/readyz')) !== '');
});

test('the authority is replaced without a restart or a failed operation', async () => {
  const notAfter = Math.floor(Date.now() / 1000) * 1000 + 7 * DAY_MS;
  await underLoad('https', async () => {
    await reloadAll(async () => ({ ca: both }));
    await reloadAll(async (i) => ({ ...(await second.issue(uriOf(i), { notAfter })), ca: both }));
    await reloadAll(async () => ({ ca: second.cert }));
    await eventually('the old connections are closed', () =>
      ALL.every((index) => nodes.output(index).includes('An authority was removed')),
    );
    for (const index of ALL) await curl(index, '/v1/kv/probe', '-X', 'PUT', '-d', 'second');
  });
  for (const index of ALL) {
    const expiry = await metric(index, 'matrixkv_tls_certificate_expiry_timestamp_seconds');
    assert.equal(expiry * 1000, notAfter);
    const lifetime = await metric(index, 'matrixkv_tls_certificate_lifetime_seconds');
    assert.equal(Math.round((lifetime * 1000) / DAY_MS), 8);
    assert.doesNotMatch(nodes.output(index), /PRIVATE KEY/);
  }
});

test(
  'the cluster rolls back to prefer and to off without a failed operation',
  ROLLING,
  async () => {
    await underLoad('https', () => roll('prefer'));
    await underLoad('http', () => roll('off'));
    assert.doesNotMatch(await curl(0, '/metrics'), /^matrixkv_tls_(?:certificate|connections)/m);
    assert.equal((await curl(2, '/v1/kv/big199')).length, 30_000);
  },
);

test('SIGHUP still ends a node without TLS', async () => {
  const { process } = must(running[0], 'The node runs');
  process.signal('SIGHUP');
  assert.equal((await process.ended).signal, 'SIGHUP');
});
