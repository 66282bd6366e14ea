// Reads `--etcd-listen`.

import { isKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import { readHostPort } from '../../lib/kernel/cluster/node-names.ts';
import type { HostPort } from '../../lib/kernel/quantity.ts';
import { type OptionSource, reject } from './config-source.ts';

export interface EtcdListener extends HostPort {
  /** The only keyspace that the port serves. If absent, it is like the client port. */
  readonly keyspace?: string;
}

/** The port alone identifies a listener, so it must be unique, whatever the hosts are. */
export function readEtcdListen(
  source: OptionSource,
  others: readonly HostPort[],
): readonly EtcdListener[] {
  const value = source.text('etcd-listen') ?? '';
  if (value === '') return [];
  const listeners = value.split(',').map((part) => readListener(part.trim()));
  const ports = new Set(others.map(({ port }) => port));
  for (const { port } of listeners) {
    if (ports.has(port)) {
      reject(`--etcd-listen repeats port ${port}, which this node already uses: choose another`);
    }
    ports.add(port);
  }
  return listeners;
}

function readListener(text: string): EtcdListener {
  const [, hostPort = '', keyspace] = /^([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
  const address = readHostPort(hostPort);
  if (address === undefined) {
    reject(
      `--etcd-listen ${text} is not an address: use HOST:PORT or HOST:PORT=KEYSPACE, such as 127.0.0.1:2379`,
    );
  }
  if (keyspace === undefined) return address;
  if (isKeyspaceName(keyspace)) return { ...address, keyspace };
  return reject(
    `--etcd-listen ${text} has an invalid keyspace name: use lowercase letters, digits and hyphens`,
  );
}
