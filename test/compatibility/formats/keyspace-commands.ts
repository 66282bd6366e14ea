// Gives the logs of keyspaces the commands whose effect depends on the release that proposed them.

import assert from 'node:assert/strict';
import { encodeKeyspaceContent } from '../../../src/lib/api/keyspace/keyspace-codec.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { until } from '../../harness/until.ts';
import { ALL, etcdOf, pair, send, writeHistory } from './keyspace-content.ts';

/** More than a delete may visit before format 13. */
const LARGE_KEYS = 100_100;
/** One trim or purge deletes as many. */
const KEYS_PER_LOAD = 2_000;
export const LARGE = 'trimmed';
const PURGED = 'purged';
const FROM = { source: 'generated', revision: 40 };

function admin(url: string, path: string, json: object): Promise<Response> {
  return send(`${url}/v1/keyspaces${path}`, { body: JSON.stringify(json) });
}

/** The lagging node applies the splits that create their shards, and nothing later. */
export async function createKeyspaces(url: string): Promise<void> {
  for (const name of [PURGED, LARGE]) await admin(url, '', { name, retentionMs: 0, from: FROM });
}

/** Leaves one keyspace with a few keys. */
export async function writeCommands(url: string, format: number): Promise<void> {
  await fill(url, LARGE, LARGE_KEYS);
  await writeWhileFull(url, format);
  await deleteAll(url, format);
  const etcd = etcdOf(url, LARGE);
  await writeHistory(etcd);
  await etcd('lease/grant', { ID: 3, TTL: 2 });
  await etcd('kv/put', { ...pair('expired', ''), lease: 3 });
  await until({ what: 'the lease expires', withinMs: 60_000 }, async () =>
    (await etcd('kv/range', { key: btoa('expired') })).kvs === undefined ? '' : 'its key',
  );
  await etcd('kv/compaction', { revision: (await etcd('kv/range', ALL)).header.revision });
  await until({ what: 'the deletes are trimmed', withinMs: 60_000 }, async () => {
    const response = await send(`${url}/v1/keyspaces/${LARGE}`, { method: 'GET' });
    const { sizeBytes } = await response.json();
    return sizeBytes < 4_000 ? '' : `${sizeBytes} bytes`;
  });

  await fill(url, PURGED, 5 * KEYS_PER_LOAD);
  await remove(url, PURGED, { ...ALL, range_end: btoa(keyAt(4 * KEYS_PER_LOAD)) });
  await send(`${url}/v1/keyspaces/${PURGED}?timeout=60000`, { method: 'DELETE' });
  if (format < 13) return;
  // From format 16 on, the shard of a discarded keyspace is dropped with its log.
  const discarded = format < 16 ? { name: PURGED } : { name: LARGE, replace: true };
  await admin(url, '', { ...discarded, from: { ...FROM, source: 'discarded' } });
  await send(`${url}/v1/keyspaces/${discarded.name}/discard?source=discarded`, {});
}

function keyAt(index: number): string {
  return `key-${String(index).padStart(7, '0')}`;
}

async function fill(url: string, name: string, count: number): Promise<void> {
  const step = (action: string, bytes: Uint8Array = new Uint8Array()) =>
    send(`${url}/v1/keyspaces/${name}/${action}?source=${FROM.source}&timeout=60000`, {
      body: Buffer.from(bytes),
    });
  const fields = { value: utf8('v'), createRevision: 7, modRevision: 9, version: 2, lease: 0n };
  for (let first = 0; first < count; first += KEYS_PER_LOAD) {
    const length = Math.min(KEYS_PER_LOAD, count - first);
    const keys = Array.from({ length }, (_, at) => ({ key: utf8(keyAt(first + at)), ...fields }));
    await step('load', encodeKeyspaceContent({ leases: [], keys }));
  }
  await step('open');
}

/** A full keyspace admits the marker of a kube-apiserver's compaction from format 15 on. */
async function writeWhileFull(url: string, format: number): Promise<void> {
  await admin(url, `/${LARGE}/configure`, { quotaBytes: 2 ** 20 });
  const marker = etcdOf(url, LARGE)('kv/txn', {
    compare: [{ key: btoa('compact_rev_key'), target: 'VERSION', version: 0 }],
    success: [{ request_put: pair('compact_rev_key', '1') }],
  });
  await (format < 15 ? assert.rejects(marker, /space exceeded/) : marker);
  await admin(url, `/${LARGE}/configure`, { quotaBytes: 2 ** 30 });
}

/** On a busy machine, the call times out before the delete is applied. */
async function remove(url: string, name: string, range: object): Promise<void> {
  await until({ what: 'the keys are deleted', withinMs: 60_000 }, () =>
    etcdOf(url, name)('kv/deleterange', range).then(() => '', String),
  );
}

async function deleteAll(url: string, format: number): Promise<void> {
  const etcd = etcdOf(url, LARGE);
  if (format < 13) {
    await assert.rejects(etcd('kv/deleterange', ALL), /at most 100,000 keys/);
    await remove(url, LARGE, { ...ALL, range_end: btoa(keyAt(LARGE_KEYS / 2)) });
  }
  await remove(url, LARGE, ALL);
}
