// Real etcds of several releases, and calls that work on them and on a keyspace alike.

import { join } from 'node:path';
import { after, type TestContext } from 'node:test';
import { findFreePorts } from '../../harness/free-ports.ts';
import { callJson } from '../../harness/http-calls.ts';
import { type Started, startCommand } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { GO_MODULE, go } from './go-tests.ts';
import { condaInstall, run } from './programs.ts';

export interface Server {
  readonly url: string;
  readonly keyspace?: string;
}

export interface Release {
  readonly etcd: string;
  /** In 3.4 it is `etcdctl`. */
  readonly etcdutl: string;
  /** Further flags of the server. */
  readonly flags?: readonly string[];
}

const directory = await makeDirectory();
after(() => removeDirectory(directory));

export const RELEASES: Readonly<Record<'3.4' | '3.5' | '3.7', () => Promise<Release>>> = {
  '3.4': async () => {
    const prefix = join(directory, 'conda');
    const etcd = await condaInstall({ name: 'etcd', version: '3.4.16', directory: prefix });
    return { etcd, etcdutl: `${etcd}ctl` };
  },
  '3.5': () => buildRelease(`${GO_MODULE}-3.5`),
  '3.7': () => buildRelease(GO_MODULE),
};

export const base64 = (text: string) => Buffer.from(text).toString('base64');
export const ALL = { key: base64('\0'), range_end: base64('\0') };
export const putOf = (key: string, value: string, lease = '0') => ({
  request_put: { key: base64(key), value: base64(value), lease },
});

async function buildRelease(module: string): Promise<Release> {
  const build = (name: string) => go('tool', '-C', module, '-n', `go.etcd.io/etcd/${name}/v3`);
  return { etcd: await build('server'), etcdutl: await build('etcdutl') };
}

// biome-ignore lint/suspicious/noExplicitAny: the responses of etcd's gateway
export function post({ url, keyspace }: Server, path: string, body: object = {}): Promise<any> {
  const headers = keyspace === undefined ? {} : { 'matrixkv-keyspace': keyspace };
  return callJson(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers });
}

export async function contentOf(server: Server, revision = 0) {
  const { kvs } = await post(server, 'kv/range', { ...ALL, revision });
  const ids: string[] = (await post(server, 'lease/leases')).leases.map(({ ID }: never) => ID);
  const leases = ids.sort().map(async (ID) => {
    const { grantedTTL, keys = [] } = await post(server, 'lease/timetolive', { ID, keys: true });
    return { ID, grantedTTL, keys: keys.sort() };
  });
  return { kvs, leases: await Promise.all(leases) };
}

export const revisionOf = async (server: Server) =>
  Number((await post(server, 'kv/range', { key: ALL.key })).header.revision);

export async function save({ url }: Server, name: string): Promise<string> {
  const [etcdctl, file] = [
    await go('tool', '-C', GO_MODULE, '-n', 'etcdctl'),
    join(directory, name),
  ];
  await run([etcdctl, `--endpoints=${url}`, '--dial-timeout=60s', 'snapshot', 'save', file]);
  return file;
}

/** It is empty, unless there are arguments for `etcdutl snapshot restore`. */
export async function startEtcd(t: TestContext, release: Release, restore?: readonly string[]) {
  const port = await findFreePorts(2);
  const [url, peerUrl] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`];
  const data = join(directory, `etcd-${port}`);
  const member = [
    `--data-dir=${data}`,
    `--initial-cluster=default=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
  ];
  if (restore) await run([release.etcdutl, 'snapshot', 'restore', ...restore, ...member]);
  const urls = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
  let etcd: Started;
  const start = (...flags: string[]) => {
    const command = [release.etcd, ...member, ...urls, `--listen-peer-urls=${peerUrl}`];
    etcd = startCommand([...command, ...(release.flags ?? []), ...flags]);
    return until({ what: 'etcd serves', withinMs: 60_000 }, () =>
      post({ url }, 'kv/range', { key: ALL.key }).then(
        () => '',
        (error) => `${error}: ${etcd.output()}`,
      ),
    );
  };
  const stop = (signal: NodeJS.Signals = 'SIGTERM') => {
    etcd.signal(signal);
    return etcd.ended;
  };
  t.after(() => stop('SIGKILL'));
  await start();
  return { url, start, stop, db: join(data, 'member/snap/db') };
}
