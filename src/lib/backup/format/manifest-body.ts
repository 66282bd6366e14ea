// The part of a manifest that reveals keys: the shards, the keyspaces, their chunks and the access
// policy.

import { isKeyspaceName } from '../../api/keyspace/keyspace-name.ts';
import type { Policy } from '../../auth/policy.ts';
import {
  compareBytes,
  EMPTY,
  equalBytes,
  isEmptyRange,
  type KeyRange,
} from '../../kernel/bytes.ts';
import {
  booleanIn,
  type JsonObject,
  numberIn,
  objectIn,
  objectsIn,
  stringIn,
  stringsIn,
} from '../../kernel/json-reader.ts';
import { base64In, toBase64 } from '../api/base64.ts';
import { policyToJson, readPolicyJson } from '../api/policy-json.ts';
import { CHUNK_BYTES_MAX, type Chunk } from './chunk.ts';
import { configToJson, type KeyspaceConfig, readConfigJson } from './keyspace-config.ts';
import { isChunkId } from './object-names.ts';

export const ALL_KEYS: KeyRange = { start: EMPTY, end: EMPTY };

export interface ManifestBody {
  /** In key order, without gaps or overlaps. Empty if the backup has only keyspaces (`Scope`). */
  readonly shards: readonly BackupShard[];
  /** In the order of their names. */
  readonly keyspaces: readonly BackupKeyspace[];
  readonly policy: Policy;
}

export interface BackupShard extends KeyRange {
  readonly lastVersion: number;
  /** See ClusterSnapshotShard. */
  readonly tags: readonly string[];
  readonly chunks: readonly Chunk[];
}

/** One keyspace of a backup. keyspace-entries.ts describes the entries of its chunks. */
export interface BackupKeyspace {
  readonly name: string;
  readonly config: KeyspaceConfig;
  /** The revision at which all its keys were read. */
  readonly revision: number;
  readonly chunks: readonly Chunk[];
  readonly leaseChunks: readonly Chunk[];
}

export function bodyToJson({ shards, keyspaces, policy }: ManifestBody): JsonObject {
  return {
    shards: shards.map(({ start, end, lastVersion, tags, chunks }) => ({
      start: toBase64(start),
      end: toBase64(end),
      lastVersion,
      tags,
      chunks: chunks.map(chunkToJson),
    })),
    ...(keyspaces.length > 0 && { keyspaces: keyspaces.map(keyspaceToJson) }),
    policy: policyToJson(policy),
  };
}

/** Throws an Error that says what is invalid. */
export function readBody(json: JsonObject): ManifestBody {
  const shards = objectsIn(json, 'shards').map(readShard);
  for (const [index, shard] of shards.entries()) {
    const isLast = index === shards.length - 1;
    const isAdjacent = equalBytes(shard.start, shards[index - 1]?.end ?? EMPTY);
    if (!isAdjacent || isEmptyRange(shard) || isLast !== (shard.end.length === 0)) {
      throw new Error(`its ranges have a gap or an overlap at shard ${index + 1}`);
    }
  }
  const keyspaces = 'keyspaces' in json ? objectsIn(json, 'keyspaces').map(readKeyspace) : [];
  if (keyspaces.some(({ name }, index) => name <= (keyspaces[index - 1]?.name ?? ''))) {
    throw new Error('its keyspaces are not in the order of their names');
  }
  return { shards, keyspaces, policy: readPolicyJson(objectIn(json, 'policy')) };
}

/** Gives each chunk the range up to the next one. */
export function withEnds(chunks: readonly Omit<Chunk, 'end'>[], shard: KeyRange): Chunk[] {
  return chunks.map((chunk, index) => ({ ...chunk, end: chunks[index + 1]?.start ?? shard.end }));
}

function keyspaceToJson(keyspace: BackupKeyspace): JsonObject {
  const { name, config, revision } = keyspace;
  const chunks = keyspace.chunks.map(chunkToJson);
  const leaseChunks = keyspace.leaseChunks.map(chunkToJson);
  return { name, ...configToJson(config), revision, chunks, leaseChunks };
}

function chunkToJson({ id, start, keys, sizeBytes, storedBytes, hasTtls }: Chunk): JsonObject {
  const ttls = hasTtls && { hasTtls };
  return { id, firstKey: toBase64(start), keys, sizeBytes, storedBytes, ...ttls };
}

function readShard(json: JsonObject): BackupShard {
  const range = { start: base64In(json, 'start'), end: base64In(json, 'end') };
  const chunks = readChunks(objectsIn(json, 'chunks'), range);
  const lastVersion = numberIn(json, 'lastVersion');
  return { ...range, lastVersion, tags: stringsIn(json, 'tags'), chunks };
}

function readKeyspace(json: JsonObject): BackupKeyspace {
  const name = stringIn(json, 'name');
  if (!isKeyspaceName(name)) throw new Error('a keyspace has an invalid name');
  return {
    name,
    config: readConfigJson(json),
    revision: numberIn(json, 'revision'),
    chunks: readChunks(objectsIn(json, 'chunks'), ALL_KEYS),
    leaseChunks: readChunks(objectsIn(json, 'leaseChunks'), ALL_KEYS),
  };
}

function readChunks(list: readonly JsonObject[], range: KeyRange): Chunk[] {
  const chunks = withEnds(list.map(readChunk), range);
  for (const [index, chunk] of chunks.entries()) {
    const isBeforeRange = compareBytes(chunk.start, range.start) < 0;
    if (isBeforeRange || isEmptyRange(chunk) || (index > 0 && chunk.start.length === 0)) {
      throw new Error(`chunk ${chunk.id} is out of order, or outside its shard`);
    }
  }
  return chunks;
}

function readChunk(json: JsonObject): Omit<Chunk, 'end'> {
  const id = stringIn(json, 'id');
  if (!isChunkId(id)) {
    // Sanitizes the id, because the message goes to a terminal.
    throw new Error(`"${id.slice(0, 80).replaceAll(/[^ -~]/g, '?')}" is not a chunk id`);
  }
  const keys = numberIn(json, 'keys');
  const sizeBytes = numberIn(json, 'sizeBytes');
  if (keys === 0 || sizeBytes < keys || sizeBytes > CHUNK_BYTES_MAX) {
    throw new Error(`chunk ${id} cannot have ${keys} keys in ${sizeBytes} bytes`);
  }
  const storedBytes = numberIn(json, 'storedBytes');
  const hasTtls = 'hasTtls' in json && booleanIn(json, 'hasTtls');
  return { id, start: base64In(json, 'firstKey'), keys, sizeBytes, storedBytes, hasTtls };
}
