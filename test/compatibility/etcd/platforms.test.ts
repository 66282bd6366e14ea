// Makes the calls of the platforms in docs/operate/platforms.md. Each dials an IP address, so only
// its certificate selects its keyspace.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { GO_MODULE, runGoTests } from './go-tests.ts';

/** k0s makes no calls of its own. */
const PLATFORMS = ['kamaji', 'k3s', 'kubeadm', 'vcluster'];

const directory = await makeDirectory();
const tlsOf = (holder: string): string => join(directory, holder);
const nodes = await PlainNodes.prepare({ nodes: 3, flags: ['--auth', '--tls-dir', tlsOf('node')] });
const endpoints = nodes.urls().map((url) => url.replace('http:', 'https:'));
const access = [`--endpoint=${endpoints[0]}`, `--tls-dir=${tlsOf('admin')}`, '--timeout=90s'];
const mkv = (command: string) => runMkv([...access, ...command.split(' ')], { environment: {} });

after(async () => {
  await nodes.close();
  await removeDirectory(directory);
});

test('the calls of the platforms that host control planes work', async (t) => {
  const authority = await TestAuthority.create();
  for (const holder of ['node', 'admin', ...PLATFORMS.map((name) => `user/${name}`)]) {
    const credentials = await authority.issue(`matrixkv://process-test/${holder}`);
    await writeTlsDirectory(tlsOf(holder), credentials);
  }
  await Promise.all(endpoints.map((_, index) => nodes.start(index)));
  await until({ what: 'the cluster is ready', withinMs: 90_000, pollMs: 500 }, async () => {
    const { code, out, notes } = await mkv('status');
    return code === 0 ? '' : out + notes;
  });
  for (const name of PLATFORMS) {
    for (const command of [`keyspace create ${name}`, `user add ${name} --keyspace ${name}`]) {
      const { code, notes } = await mkv(command);
      assert.equal(code, 0, notes);
    }
  }
  const environment = { MATRIXKV_USERS: tlsOf('user') };
  await runGoTests(t, { endpoints, module: GO_MODULE, args: ['./platforms'], environment });
});
