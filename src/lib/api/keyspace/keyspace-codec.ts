// The bodies of the requests and responses under /v1/keyspaces. Each list starts with its length,
// so that a truncated body is never mistaken for a shorter one.

import { ByteReader, ByteWriter, readList, readWhole, writeList } from '../../kernel/byte-codec.ts';
import { view } from '../../kernel/bytes.ts';
import { type JsonObject, numberIn, objectsIn, stringIn } from '../../kernel/json-reader.ts';
import { checked, listOf } from '../../kernel/json-shape.ts';
import { KEYSPACE } from '../admin/cluster.ts';
import {
  KEYSPACE_LOAD_ITEMS_MAX,
  type KeyspaceContent,
  type KeyspaceKey,
  type KeyspaceLease,
  type KeyspacePage,
  type KeyspaceStatus,
  type KeyspaceSurvey,
} from './keyspace-service.ts';
import { HIGHEST_REQUEST_LIMITS } from './request-limits.ts';

const COUNT_BYTES = 4;
const LEASE_BYTES = 16;
/** An encoded key has two 4-byte lengths and four 8-byte numbers besides its key and value. */
const KEY_OVERHEAD_BYTES = 40;
const PAGE_HEADER_BYTES = 9;

export const CONTENT_BYTES_MAX =
  2 * COUNT_BYTES +
  HIGHEST_REQUEST_LIMITS.maxRequestBytes +
  KEYSPACE_LOAD_ITEMS_MAX * KEY_OVERHEAD_BYTES;

/** Throws an Error that names the invalid field. */
export function readKeyspaceStatus(json: JsonObject): KeyspaceStatus {
  const phase = stringIn(json, 'phase');
  if (phase !== 'loading' && phase !== 'open' && phase !== 'deleting')
    throw new Error(`"phase" is ${JSON.stringify(phase)}`);
  const known = Object.keys(KEYSPACE).map((name) => [name, json[name]]);
  return checked(Object.fromEntries(known), KEYSPACE);
}

export function readKeyspaceSurvey(json: JsonObject): KeyspaceSurvey {
  const readUnavailable = listOf({ name: stringIn, shardId: numberIn, reason: stringIn });
  return {
    keyspaces: objectsIn(json, 'keyspaces').map(readKeyspaceStatus),
    unavailable: readUnavailable(json, 'unavailable'),
  };
}

export function encodeKeyspacePage({ revision, isLast, keys }: KeyspacePage): Uint8Array {
  const writer = new ByteWriter(PAGE_HEADER_BYTES + sizeOfKeys(keys));
  return writeKeys(writer.u64(revision).bool(isLast), keys).finish();
}

/** The keys and values are views of `bytes`. Throws DecodeError, like the other decoders. */
export function decodeKeyspacePage(bytes: Uint8Array): KeyspacePage {
  const reader = new ByteReader(bytes);
  const page = { revision: reader.u64(), isLast: reader.bool(), keys: readList(reader, readKey) };
  reader.end();
  return page;
}

export function encodeKeyspaceLeases(leases: readonly KeyspaceLease[]): Uint8Array {
  return writeLeases(new ByteWriter(sizeOfLeases(leases)), leases).finish();
}

export function decodeKeyspaceLeases(bytes: Uint8Array): readonly KeyspaceLease[] {
  return readWhole(new ByteReader(bytes), (reader) => readList(reader, readLease));
}

export function encodeKeyspaceContent({ leases, keys }: KeyspaceContent): Uint8Array {
  const writer = new ByteWriter(sizeOfLeases(leases) + sizeOfKeys(keys));
  return writeKeys(writeLeases(writer, leases), keys).finish();
}

/** Rejects more items than one load may have, before it decodes them. */
export function decodeKeyspaceContent(bytes: Uint8Array): KeyspaceContent {
  const reader = new ByteReader(bytes);
  const leases = readList(reader, readLease, KEYSPACE_LOAD_ITEMS_MAX);
  const keys = readList(reader, readKey, KEYSPACE_LOAD_ITEMS_MAX - leases.length);
  reader.end();
  return { leases, keys };
}

function sizeOfLeases(leases: readonly KeyspaceLease[]): number {
  return COUNT_BYTES + leases.length * LEASE_BYTES;
}

function sizeOfKeys(keys: readonly KeyspaceKey[]): number {
  const bytes = keys.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  return COUNT_BYTES + keys.length * KEY_OVERHEAD_BYTES + bytes;
}

function writeLeases(writer: ByteWriter, leases: readonly KeyspaceLease[]): ByteWriter {
  return writeList(writer, leases, (to, { id, ttlSeconds }) =>
    writeLeaseId(to, id).u64(ttlSeconds),
  );
}

function writeKeys(writer: ByteWriter, keys: readonly KeyspaceKey[]): ByteWriter {
  writer.u32(keys.length);
  for (const { key, value, createRevision, modRevision, version, lease } of keys) {
    writer.bytes(key).bytes(value).u64(createRevision).u64(modRevision).u64(version);
    writeLeaseId(writer, lease);
  }
  return writer;
}

/** Writes all 64 bits, because a client may choose any signed 64-bit lease id. */
export function writeLeaseId(writer: ByteWriter, id: bigint): ByteWriter {
  return writer.u32(Number(BigInt.asUintN(32, id >> 32n))).u32(Number(BigInt.asUintN(32, id)));
}

export function readLeaseId(reader: ByteReader): bigint {
  return view(reader.raw(8)).readBigInt64BE();
}

function readLease(reader: ByteReader): KeyspaceLease {
  return { id: readLeaseId(reader), ttlSeconds: reader.u64() };
}

function readKey(reader: ByteReader): KeyspaceKey {
  return {
    key: reader.bytes(),
    value: reader.bytes(),
    createRevision: reader.u64(),
    modRevision: reader.u64(),
    version: reader.u64(),
    lease: readLeaseId(reader),
  };
}
