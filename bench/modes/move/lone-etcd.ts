// One member of the real etcd, and its `etcdctl`. The compatibility tests pin their version.

import { randomBytes } from 'node:crypto';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { GO_MODULE, go } from '../../../test/compatibility/etcd/go-tests.ts';
import { findFreePorts } from '../../../test/harness/free-ports.ts';
import { startCommand } from '../../../test/harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../../test/harness/temporary-directory.ts';
import { until } from '../../../test/harness/until.ts';
import { type Address, connect } from './paced-writer.ts';

/** 1 GiB makes 500,000 keys. */
export const ENTRY_BYTES = 2 ** 30 / 500_000;
/** bbolt leaves half of its pages empty with values of this size. */
const QUOTA_BYTES = 8 * 2 ** 30;
const KEYS_PER_TXN = 128;

export function buildProgram(name: 'etcdctl' | 'go.etcd.io/etcd/server/v3'): Promise<string> {
  return go('tool', '-C', GO_MODULE, '-n', name);
}

export async function startLoneEtcd(program: string): Promise<Address & AsyncDisposable> {
  const [directory, port] = await Promise.all([makeDirectory(), findFreePorts(2)]);
  const [url, peerUrl] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`];
  const etcd = startCommand([
    program,
    `--data-dir=${directory}`,
    `--quota-backend-bytes=${QUOTA_BYTES}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
  ]);
  await until({ what: 'etcd serves', withinMs: 60_000 }, async () => {
    using client = connect({ url });
    await client.revision();
    return '';
  });
  const close = async (): Promise<void> => {
    etcd.signal('SIGKILL');
    await etcd.ended;
    await removeDirectory(directory);
  };
  return { url, [Symbol.asyncDispose]: close };
}

/** The values are incompressible. */
export async function fill(address: Address, keys: number, stop: AbortSignal): Promise<void> {
  using client = connect(address);
  for (let first = 0; first < keys; first += KEYS_PER_TXN) {
    stop.throwIfAborted();
    const success = Array.from({ length: Math.min(KEYS_PER_TXN, keys - first) }, (_, at) => {
      const key = utf8(`/registry/configmaps/benchmark/${String(first + at).padStart(9, '0')}`);
      const value = randomBytes(Math.floor(ENTRY_BYTES) - key.length);
      return { request: { case: 'requestPut', value: { key, value } } } as const;
    });
    await client.transact({ success });
  }
}
