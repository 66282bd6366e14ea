// MatrixKV with TLS and `--auth`, whose clients present the certificate of a user.

import { join } from 'node:path';
import { runMkv } from '../../src/cli/testing/run-mkv.ts';
import { TestAuthority, writeTlsDirectory } from '../../src/lib/tls/testing/test-authority.ts';
import { PlainNodes } from '../../test/harness/plain-nodes.ts';
import { pause, until } from '../../test/harness/until.ts';
import { type Certificates, MEMBERS, type RunningSystem } from './bench-system.ts';

const CLUSTER = 'matrixkv://process-test';
const READY_MS_MAX = 90_000;
/** Each node polls the access policy once a second. */
const POLICY_MS = 2_000;

/** etcd's members and clients use them too. */
export async function writeCertificates(directory: string): Promise<Certificates> {
  const authority = await TestAuthority.create();
  const [node, user] = [join(directory, 'node'), join(directory, 'user')];
  await writeTlsDirectory(node, await authority.issue(`${CLUSTER}/node`));
  await writeTlsDirectory(user, await authority.issue(`${CLUSTER}/user/bench`));
  return { node, user };
}

/** The user may use the benchmark's keys, and the keyspace `default`. The endpoints are URLs. */
export async function startWithTls(
  { node }: Certificates,
  { withKeyspace }: { readonly withKeyspace: boolean },
): Promise<Omit<RunningSystem, 'startLoad'>> {
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS, flags: ['--auth', '--tls-dir', node] });
  const endpoints = nodes.urls().map((url) => url.replace('http:', 'https:'));
  // The nodes' own certificate may administer the cluster.
  const mkv = (endpoint: string | undefined, command: string): Promise<number> =>
    until({ what: `mkv ${command} succeeds`, withinMs: READY_MS_MAX, pollMs: 500 }, async () => {
      const words = [`--endpoint=${endpoint}`, `--tls-dir=${node}`, ...command.split(' ')];
      const { code, out, notes } = await runMkv(words, { environment: {} });
      return code === 0 ? '' : out + notes;
    });
  try {
    const started = await Promise.all(endpoints.map((_, index) => nodes.start(index)));
    for (const endpoint of endpoints) await mkv(endpoint, 'status');
    if (withKeyspace) await mkv(endpoints[0], 'keyspace create default');
    await mkv(endpoints[0], 'user add bench --read bench- --write bench- --keyspace default');
    await pause(POLICY_MS);
    return { pids: started.map(({ pid }) => pid), endpoints, close: () => nodes.close() };
  } catch (error) {
    await nodes.close();
    throw error;
  }
}
