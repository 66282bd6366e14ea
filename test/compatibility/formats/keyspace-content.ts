// Writes the keyspaces of the sample data, and reads them with their history, over HTTP.

import { encodeKeyspaceContent } from '../../../src/lib/api/keyspace/keyspace-codec.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { until } from '../../harness/until.ts';

/** Stored in the archive next to the data. */
export const KEYSPACES_FILE = 'keyspaces.json';
/** It needs all 63 bits. */
export const LEASE_ID = '9000000000000000001';

/** The source of the replacement that is still loading. */
export const UNFINISHED = 'unfinished';

/** It has authentication enabled. */
export const PROTECTED = 'users';

/** No lease of the sample expires, however old the archive is. */
const TTL_SECONDS = 2 ** 32;
export const ALL = { key: 'AA==', range_end: 'AA==' };

interface Status {
  readonly name: string;
  readonly revision: number;
  readonly compactedRevision: number;
}

/** Calls etcd's JSON gateway. */
export function etcdOf(url: string, keyspace: string, token?: string) {
  const headers = { 'matrixkv-keyspace': keyspace, ...(token && { authorization: token }) };
  return async (path: string, request: object = {}) =>
    (await send(`${url}/v3/${path}`, { headers, body: JSON.stringify(request) })).json();
}

/** Leaves a keyspace with a history, a restored one, and the shard of a deleted one. */
export async function writeKeyspaces(url: string): Promise<void> {
  const admin = (path: string, json: object) =>
    send(`${url}/v1/keyspaces${path}`, { body: JSON.stringify(json) });
  // Automatic compaction would change what the test reads.
  const retentionMs = 0;
  for (const name of ['sample', 'deleted']) await admin('', { name, retentionMs });
  await admin('/sample/configure', { quotaBytes: 2 ** 20 });
  await writeHistory(etcdOf(url, 'sample'));
  await compact(url);
  await etcdOf(url, 'deleted')('kv/put', pair('a', 'deleted'));
  await send(`${url}/v1/keyspaces/deleted`, { method: 'DELETE' });

  await admin('', { name: 'restored', retentionMs, from: { source: 'sample', revision: 40 } });
  const versions = { createRevision: 7, modRevision: 9, version: 2 };
  const content = encodeKeyspaceContent({
    leases: [{ id: 5n, ttlSeconds: TTL_SECONDS }],
    keys: [{ key: utf8('a'), value: utf8('restored'), ...versions, lease: 5n }],
  });
  await send(`${url}/v1/keyspaces/restored/load?source=sample`, { body: Buffer.from(content) });
  await send(`${url}/v1/keyspaces/restored/open?source=sample`, {});
}

/** Leaves a log entry that only the raised limit allows. */
export async function raiseLimits(url: string): Promise<void> {
  const body = JSON.stringify({ maxRequestBytes: 2 ** 22, maxTxnOps: 200 });
  await send(`${url}/v1/keyspaces/restored/configure`, { body });
  await putMany(url);
}

/** Leaves a dropped shard, and a read-only keyspace with a finished and a loading replacement. */
export async function writeTenant(url: string): Promise<void> {
  const admin = (path: string, json: object) =>
    send(`${url}/v1/keyspaces${path}`, { body: JSON.stringify(json) });
  await admin('', { name: 'tenant', retentionMs: 0 });
  await etcdOf(url, 'tenant')('kv/put', pair('a', 'replaced'));
  await until(
    { what: 'the shard of a deleted keyspace is dropped', withinMs: 60_000 },
    async () => {
      const text = await (await send(`${url}/v1/shards`, { method: 'GET' })).text();
      return text.includes('"deleted"') ? text : '';
    },
  );
  for (const source of ['finished', UNFINISHED]) {
    await admin('', { name: 'tenant', replace: true, from: { source, revision: 40 } });
    const versions = { createRevision: 7, modRevision: 9, version: 2 };
    const content = encodeKeyspaceContent({
      leases: [{ id: 5n, ttlSeconds: TTL_SECONDS }],
      keys: [{ key: utf8('a'), value: utf8(source), ...versions, lease: 5n }],
    });
    await send(`${url}/v1/keyspaces/tenant/load?source=${source}`, { body: Buffer.from(content) });
    if (source !== UNFINISHED) await send(`${url}/v1/keyspaces/tenant/open?source=${source}`, {});
  }
  await admin('/tenant/configure', { readOnly: true });
}

/** One transaction of 200 puts. */
export async function putMany(url: string): Promise<void> {
  const success = Array.from({ length: 200 }, (_, at) => ({ request_put: pair(`${at}`, 'v') }));
  await etcdOf(url, 'restored')('kv/txn', { success });
}

/** The status of each keyspace, its keys at every revision that it retains, and its leases. */
export async function keyspacesOf(url: string): Promise<object[]> {
  const listed = await send(`${url}/v1/keyspaces`, { method: 'GET' });
  const { keyspaces } = (await listed.json()) as { keyspaces: readonly Status[] };
  const contents = keyspaces.map(async (status) => {
    if (status.name === PROTECTED) return { status };
    const etcd = etcdOf(url, status.name);
    const revisions: unknown[] = [];
    for (let revision = status.compactedRevision; revision <= status.revision; revision += 1) {
      revisions.push((await etcd('kv/range', { ...ALL, revision })).kvs ?? null);
    }
    const leases: unknown[] = [];
    for (const { ID } of (await etcd('lease/leases')).leases ?? []) {
      const { grantedTTL, keys } = await etcd('lease/timetolive', { ID, keys: true });
      leases.push({ ID, grantedTTL, keys });
    }
    return { status, revisions, leases };
  });
  return Promise.all(contents);
}

/** Makes eight revisions. */
export async function writeHistory(etcd: ReturnType<typeof etcdOf>): Promise<void> {
  for (const value of ['compacted', 'older', 'newer']) await etcd('kv/put', pair('a', value));
  await etcd('kv/put', pair('large', 'x'.repeat(3000)));
  await etcd('kv/txn', {
    compare: [{ key: btoa('a'), target: 'VERSION', version: 3 }],
    success: [{ request_put: pair('\xff\0', '') }, { request_delete_range: { key: btoa('a') } }],
  });
  for (const [ID, key] of [
    [LEASE_ID, 'leased'],
    ['2', 'revoked'],
  ] as const) {
    await etcd('lease/grant', { ID, TTL: TTL_SECONDS });
    await etcd('kv/put', { ...pair(key, key), lease: ID });
  }
  await etcd('lease/keepalive', { ID: LEASE_ID });
  await etcd('lease/revoke', { ID: '2' });
}

/** Waits until the leader has deleted the compacted history, which changes the size. */
async function compact(url: string): Promise<void> {
  const size = async (): Promise<number> =>
    (await (await send(`${url}/v1/keyspaces/sample`, { method: 'GET' })).json()).sizeBytes;
  const before = await size();
  const etcd = etcdOf(url, 'sample');
  const { header } = await etcd('kv/range', ALL);
  await etcd('kv/compaction', { revision: Number(header.revision) - 5 });
  await until({ what: 'the history is trimmed', withinMs: 60_000 }, async () =>
    (await size()) < before ? '' : `${before} bytes`,
  );
}

export function pair(key: string, value: string): object {
  return { key: btoa(key), value: btoa(value) };
}

export async function send(url: string, init: RequestInit): Promise<Response> {
  const response = await fetch(url, { method: 'POST', ...init });
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
  return response;
}
