// The keys and leases of a keyspace as ordinary entries, so that they need no other kind of chunk.
// docs/internals/backup-format.md is the specification.

import { readLeaseId, writeLeaseId } from '../../api/keyspace/keyspace-codec.ts';
import type { KeyspaceKey, KeyspaceLease } from '../../api/keyspace/keyspace-service.ts';
import { ByteReader, ByteWriter } from '../../kernel/byte-codec.ts';
import { compareBytes } from '../../kernel/bytes.ts';
import { decodeEntries, encodeEntries } from '../api/entries.ts';

const NUMBER_BYTES = 8;
const KEY_HEADER_BYTES = 4 * NUMBER_BYTES;

export function encodeKeyspaceKeys(keys: readonly KeyspaceKey[]): Uint8Array {
  return encodeEntries(
    keys.map(({ key, value, createRevision, modRevision, version, lease }) => {
      const writer = new ByteWriter(KEY_HEADER_BYTES + value.length);
      writer.u64(createRevision).u64(modRevision).u64(version);
      return { key, value: writeLeaseId(writer, lease).raw(value).finish() };
    }),
  );
}

/** The keys and values are views of `content`. Throws DecodeError. */
export function decodeKeyspaceKeys(content: Uint8Array): KeyspaceKey[] {
  return decodeEntries(content).map(({ key, value }) => {
    const reader = new ByteReader(value);
    const [createRevision, modRevision, version] = [reader.u64(), reader.u64(), reader.u64()];
    const lease = readLeaseId(reader);
    return { key, value: reader.rest(), createRevision, modRevision, version, lease };
  });
}

/** Sorts the leases by their encoded id, so the caller may pass them in any order. */
export function encodeKeyspaceLeases(leases: readonly KeyspaceLease[]): Uint8Array {
  const entries = leases.map(({ id, ttlSeconds }) => ({
    key: writeLeaseId(new ByteWriter(NUMBER_BYTES), id).finish(),
    value: new ByteWriter(NUMBER_BYTES).u64(ttlSeconds).finish(),
  }));
  return encodeEntries(entries.sort((a, b) => compareBytes(a.key, b.key)));
}

/** Throws DecodeError. */
export function decodeKeyspaceLeases(content: Uint8Array): KeyspaceLease[] {
  return decodeEntries(content).map(({ key, value }) => {
    const [id, ttl] = [new ByteReader(key), new ByteReader(value)];
    const lease = { id: readLeaseId(id), ttlSeconds: ttl.u64() };
    id.end();
    ttl.end();
    return lease;
  });
}
