// `mkv` and the client library against the nodes of `mkv local --tls`.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFile, stat, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { readCluster } from '../../../src/cli/local/cluster-file.ts';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { connect } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { until } from '../../harness/until.ts';

const cluster = await LocalCluster.prepare(2);
after(() => cluster.close());
const authority = join(cluster.directory, 'tls');
const address = (index: number): string => `127.0.0.1:${cluster.port + index}`;
const read = (path: string): Promise<string> => readFile(join(authority, path), 'utf8');
const mkv = (...args: string[]) => runMkv(args, { environment: {} });
const secure = (...args: string[]) =>
  runMkv(args, { environment: { MKV_TLS_DIR: authority, MKV_ENDPOINT: address(0) } });

async function reissueNode0(...flags: string[]): Promise<void> {
  const clusterId = (await readCluster(cluster.directory))?.clusterId ?? '';
  const where = ['--authority', authority, '--dir', join(authority, 'node0'), '--force'];
  const { code } = await mkv(
    'certs',
    'node',
    'node0',
    '--cluster-id',
    clusterId,
    ...where,
    ...flags,
  );
  assert.equal(code, 0);
}

async function reloadNode0(): Promise<void> {
  process.kill(must((await cluster.pids())['node0'], 'node0 runs'), 'SIGHUP');
}

test('mkv local --tls prints commands that work, and keeps its keys private', async () => {
  const output = await cluster.start('--tls', '--nodes=1');
  assert.ok(output.includes(`curl --cacert ${authority}/ca.crt https://${address(0)}/v1/kv/`));
  const flags = /npx mkv (.*) set greeting/.exec(output)?.[1]?.split(' ') ?? [];
  assert.equal((await mkv(...flags, 'set', 'greeting', 'hello')).code, 0);
  assert.match((await cluster.local('status')).output, /node0 +ready +\d+ +https:/);
  const paths = ['', 'ca.key', 'node0', 'node0/tls.key'].map((path) => join(authority, path));
  const modes = await Promise.all(paths.map(async (path) => (await stat(path)).mode & 0o777));
  assert.deepEqual(modes, [0o700, 0o600, 0o700, 0o600]);
});

test('mkv explains plain text and a missing authority, over both protocols', async () => {
  for (const command of [['get', 'greeting'], ['stores']]) {
    assert.match((await mkv('-e', address(0), ...command)).notes, /accepts only TLS/);
    const { code, notes } = await mkv('-e', `https://${address(0)}`, ...command);
    assert.match(notes, /not a trusted authority.*--tls-dir/);
    assert.equal(code, 3);
  }
});

test('mkv trusts the authority of ./.matrixkv only for the addresses of that cluster', async (context) => {
  const [home, project] = [process.cwd(), dirname(cluster.directory)];
  await symlink(cluster.directory, join(project, '.matrixkv'));
  process.chdir(project);
  context.after(() => process.chdir(home));
  assert.equal((await mkv('get', 'greeting')).out, 'hello');
  assert.equal((await mkv('stores', '-e', `https://${address(0)}`)).code, 0);
  const other = await mkv('stores', '-e', `https://localhost:${cluster.port}`);
  assert.match(other.notes, /not a trusted authority/);
});

test('the next start keeps TLS, renews an expiring certificate and covers a new node', async () => {
  await cluster.interrupt();
  const ca = await read('ca.crt');
  await reissueNode0('--host', '127.0.0.1', '--days', '1');
  assert.ok((await cluster.start()).includes(`https://${address(1)}`));
  assert.equal(await read('ca.crt'), ca);
  const { validTo } = new X509Certificate(await read('node0/tls.crt'));
  assert.ok(Date.parse(validTo) > Date.now() + 300 * 86_400_000);
});

test('mkv verify discovers the other nodes over TLS', async () => {
  const { code, out, notes } = await secure('verify', '--duration', '1s');
  assert.equal(code, 0, notes);
  assert.ok(out.includes(address(1)), out);
  assert.doesNotMatch(out, /never confirmed/);
});

test('a leader whose certificate lacks its advertised address is reached through another node', async () => {
  // The cluster began with one node, so node0 leads its only shard.
  await reissueNode0('--host', 'localhost');
  await reloadNode0();
  await until({ what: 'node0 loads its certificate', withinMs: 60_000 }, async () => {
    const { notes } = await secure('get', 'greeting');
    return notes.includes('valid for only localhost') ? '' : `the new certificate: ${notes}`;
  });
  await using kv = await connect({ endpoints: [address(1)], tls: { ca: () => read('ca.crt') } });
  for (let round = 0; round < 20; round += 1) await kv.put('hop', String(round));
  assert.equal((await kv.get('hop'))?.text, '19');
});

test('mkv status shows the TLS warning of a node once, whichever node responds', async () => {
  await writeFile(join(authority, 'node0/tls.crt'), 'corrupt');
  await reloadNode0();
  for (const endpoint of [`localhost:${cluster.port}`, address(1)]) {
    await until(
      { what: `${endpoint} reports the warning of node0`, withinMs: 60_000 },
      async () => {
        const { out } = await secure('status', '-e', endpoint);
        const isNamed = /^TLS: +warning: node0: .*cannot be reloaded/m.test(out);
        return isNamed && out.match(/cannot be reloaded/g)?.length === 1
          ? ''
          : `the warning: ${out}`;
      },
    );
  }
});
