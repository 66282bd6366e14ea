// Reads the status of keyspaces, and their keys through etcd's JSON gateway.

import type { Keyspace } from '../../lib/api/admin/cluster.ts';
import type { KeyspaceSurvey } from '../../lib/api/keyspace/keyspace-service.ts';
import type { SilentKeyspace } from '../../lib/api/keyspace/keyspace-state.ts';
import { explainOwnUsers, lacksEtcdUser } from '../../lib/api/keyspace/own-users.ts';
import { type Bytes, base64Bytes, toBase64 } from '../model/bytes.ts';
import { rangeOfPage } from '../model/key-range.ts';
import type { PollSource } from '../model/poller.ts';
import { type Entry, type KeyPage, PAGE_KEYS, type PageStart, pageOf } from './keys-api.ts';
import { ApiError, hasCode, request } from './request.ts';

export interface KeyspaceEntry extends Entry {
  readonly createRevision: number;
  readonly modRevision: number;
  /** In hex, as etcdctl takes it. */
  readonly leaseId: string | undefined;
}

/** `unknown` if the node has responded with an error. */
export type KeyspaceLookup =
  | Keyspace
  | SilentKeyspace
  | {
      readonly name: string;
      readonly phase: 'unknown';
      readonly error: Error;
      readonly isMissing: boolean;
    };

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

/** A page must appear soon. Later polls wait longer than a failover, while it shows the last. */
const FIRST_POLL = { timeoutMs: 1_200 };
const LATER_POLL = { timeoutMs: 5_000 };

export const SURVEY: PollSource<KeyspaceSurvey> = {
  load: (previous) => request('keyspaces?partial=true', previous ? LATER_POLL : FIRST_POLL),
  intervalMs: (survey) => intervalOf(survey?.keyspaces.length ?? 0),
};

/** Needs no more than the permissions for these keyspaces. */
export function lookupsOf(names: readonly string[]): PollSource<readonly KeyspaceLookup[]> {
  return {
    load: (previous) =>
      Promise.all(names.map((name) => lookUp(name, previous ? LATER_POLL : FIRST_POLL))),
    intervalMs: () => intervalOf(names.length),
  };
}

/** Many keyspaces are polled less often, because the node asks a quorum of each one. */
function intervalOf(keyspaces: number): number {
  return Math.max(3_000, 100 * keyspaces);
}

async function lookUp(name: string, call: { timeoutMs: number }): Promise<KeyspaceLookup> {
  try {
    return await request<Keyspace>(`keyspaces/${name}`, call);
  } catch (error) {
    if (!(error instanceof ApiError) || error.code === 'UNREACHABLE') throw error;
    if (error.code === 'TIMEOUT') return { name, phase: 'unavailable' };
    const isMissing = hasCode(error, 'NOT_FOUND');
    return { name, phase: 'unknown', error: explained(error, name), isMissing };
  }
}

function explained(error: ApiError, keyspace: string): ApiError {
  return lacksEtcdUser(error.message) ? new ApiError(explainOwnUsers(keyspace), error) : error;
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
  const { kvs = [] } = await request<{ kvs?: KeyValue[] }>('kv/range', call).catch((error) => {
    throw explained(error, keyspace);
  });
  return kvs.map(({ key, value = '', version, create_revision, mod_revision, lease }) => ({
    key: base64Bytes(key),
    value: base64Bytes(value),
    version: Number(version),
    createRevision: Number(create_revision),
    modRevision: Number(mod_revision),
    leaseId: lease && BigInt(lease).toString(16),
  }));
}
