// Reads the status of keyspaces, and their keys through etcd's JSON gateway.

import type { Keyspace } from '../../lib/api/admin/cluster.ts';
import type { KeyspaceSurvey } from '../../lib/api/keyspace/keyspace-service.ts';
import { type Bytes, base64Bytes, toBase64 } from '../model/bytes.ts';
import { rangeOfPage } from '../model/key-range.ts';
import type { PollSource } from '../model/poller.ts';
import { type Entry, type KeyPage, PAGE_KEYS, type PageStart, pageOf } from './keys-api.ts';
import { request } from './request.ts';

export interface KeyspaceEntry extends Entry {
  readonly createRevision: number;
  readonly modRevision: number;
  /** In hex, as etcdctl takes it. */
  readonly leaseId: string | undefined;
}

/** The gateway omits empty fields, and writes 64-bit numbers as strings. */
interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly version: string;
  readonly create_revision: string;
  readonly mod_revision: string;
  readonly lease?: string;
}

/** A zero byte in base64. To etcd it is the lowest key, and as a range end it means no limit. */
const ZERO = 'AA==';

export const KEYSPACES: PollSource<KeyspaceSurvey> = {
  load: () => request('keyspaces?partial=true'),
  // Poll many keyspaces less often, because the node asks a quorum of each one.
  intervalMs: (survey) => Math.max(3_000, 100 * (survey?.keyspaces.length ?? 0)),
};

export function readKeyspace(name: string): Promise<Keyspace> {
  return request(`keyspaces/${name}`);
}

/** The listed keys carry no lease ids, because etcd omits them when it omits the values. */
export async function listKeyspaceKeys(keyspace: string, from: PageStart): Promise<KeyPage> {
  const { start, end } = rangeOfPage({ ...from, next: undefined });
  const bounds = { key: toBase64(start) || ZERO, range_end: toBase64(end) || ZERO };
  return pageOf(await range(keyspace, { ...bounds, keys_only: true, limit: PAGE_KEYS + 1 }), from);
}

export async function readKeyspaceKey(
  keyspace: string,
  key: Bytes,
): Promise<KeyspaceEntry | undefined> {
  return (await range(keyspace, { key: toBase64(key) }))[0];
}

async function range(keyspace: string, body: object): Promise<readonly KeyspaceEntry[]> {
  const call = { method: 'POST', body, keyspace } as const;
  const { kvs = [] } = await request<{ kvs?: KeyValue[] }>('kv/range', call);
  return kvs.map(({ key, value = '', version, create_revision, mod_revision, lease }) => ({
    key: base64Bytes(key),
    value: base64Bytes(value),
    version: Number(version),
    createRevision: Number(create_revision),
    modRevision: Number(mod_revision),
    leaseId: lease && BigInt(lease).toString(16),
  }));
}
