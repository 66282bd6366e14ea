// The bodies of the responses under /v1/snapshots.

import { ByteReader, ByteWriter } from '../../kernel/byte-codec.ts';
import { MatrixError } from '../../kernel/errors.ts';
import {
  type JsonObject,
  numberIn,
  objectIn,
  objectsIn,
  parseObject,
  stringIn,
  stringsIn,
} from '../../kernel/json-reader.ts';
import { base64In, toBase64 } from './base64.ts';
import { containsTtl } from './entries.ts';
import { policyToJson, readPolicyJson } from './policy-json.ts';
import type {
  ClusterSnapshot,
  ClusterSnapshotPage,
  ClusterSnapshotShard,
} from './snapshot-service.ts';

/** The most shard ids in one request to renew a snapshot. */
export const DONE_SHARDS_MAX = 50_000;

/** Declares that the client can decode entries with a TTL. */
export const ACCEPT_TTLS_HEADER = 'x-accept-ttls';
/** Declares that the client backs up the keyspaces too, which a snapshot does not hold. */
export const ACCEPT_KEYSPACES_HEADER = 'x-accept-keyspaces';

const PAGE_HEADER_BYTES = 5;

export function snapshotToJson(snapshot: ClusterSnapshot): JsonObject {
  const shards = snapshot.shards.map((shard) => ({
    ...shard,
    start: toBase64(shard.start),
    end: toBase64(shard.end),
  }));
  return { ...snapshot, shards, policy: policyToJson(snapshot.policy) };
}

/** Throws an Error that names the invalid field. */
export function parseSnapshot(text: string): ClusterSnapshot {
  const json = parseObject(text);
  return {
    id: stringIn(json, 'id'),
    clusterId: stringIn(json, 'clusterId'),
    ...('instanceId' in json && { instanceId: stringIn(json, 'instanceId') }),
    takenAt: numberIn(json, 'takenAt'),
    pauseMs: numberIn(json, 'pauseMs'),
    shards: objectsIn(json, 'shards').map(readShard),
    policy: readPolicyJson(objectIn(json, 'policy')),
  };
}

/** A client that does not know TTLs would misread the page. */
export function checkClientReads(page: ClusterSnapshotPage, headers: JsonObject): void {
  if (headers[ACCEPT_TTLS_HEADER] === 'true' || !containsTtl(page.entries)) return;
  const text = 'The cluster has keys with a TTL, which this mkv cannot back up: use a newer mkv';
  throw new MatrixError('UNSUPPORTED', text);
}

/** Prefixes the entries with their length, so that a truncated body is never taken for a page. */
export function encodePage({ entries, hasMore }: ClusterSnapshotPage): Uint8Array {
  return new ByteWriter(PAGE_HEADER_BYTES + entries.length).bool(hasMore).bytes(entries).finish();
}

/** The entries are a view of `bytes`. Throws DecodeError. */
export function decodePage(bytes: Uint8Array): ClusterSnapshotPage {
  const reader = new ByteReader(bytes);
  const page = { hasMore: reader.bool(), entries: reader.bytes() };
  reader.end();
  return page;
}

function readShard(json: JsonObject): ClusterSnapshotShard {
  const { storeIds } = json;
  if (!Array.isArray(storeIds) || storeIds.length === 0 || !storeIds.every(Number.isSafeInteger)) {
    throw new Error('"storeIds" is not a non-empty array of integers');
  }
  return {
    shardId: numberIn(json, 'shardId'),
    start: base64In(json, 'start'),
    end: base64In(json, 'end'),
    lastVersion: numberIn(json, 'lastVersion'),
    sizeBytes: numberIn(json, 'sizeBytes'),
    storeIds,
    tags: stringsIn(json, 'tags'),
  };
}
