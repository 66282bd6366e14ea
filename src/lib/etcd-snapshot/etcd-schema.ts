// What etcd 3.4 to 3.7 store in bbolt (go.etcd.io/etcd/server, storage/schema):
//
//   bucket  key                                       value
//   key     revision "_" sub-revision, "t" if deleted  mvccpb.KeyValue
//   lease   id                                        leasepb.Lease
//   meta    the names of COMPACTIONS                  revision "_" 0
//   auth    "authEnabled", "authRevision"             0 or 1, a number
//
// `authUsers` and `authRoles` have an authpb.User or authpb.Role under its name.
// Numbers have eight bytes, big-endian. A snapshot is such a file, followed by its SHA-256.

import { ByteReader, ByteWriter, DecodeError } from '../kernel/byte-codec.ts';
import type { MessageCodec } from '../wire/protobuf/message-codec.ts';

export interface RevisionKey {
  readonly revision: number;
  readonly isTombstone: boolean;
}

export const BUCKET = {
  keys: 'key',
  leases: 'lease',
  meta: 'meta',
  auth: 'auth',
  roles: 'authRoles',
  users: 'authUsers',
} as const;
/** In key order. */
export const COMPACTIONS = ['finishedCompactRev', 'scheduledCompactRev'];
export const REVISION_KEY_BYTES_MAX = 18;
export const HASH_BYTES = 32;
/** Every bbolt page size is a multiple of this, so a remainder must be the trailing hash. */
export const BLOCK_BYTES = 4096;

const [SEPARATOR, TOMBSTONE] = [0x5f, 0x74];

export function writeRevisionKey(key: RevisionKey, subRevision: number): Uint8Array {
  const writer = new ByteWriter(REVISION_KEY_BYTES_MAX);
  writer.u64(key.revision).u8(SEPARATOR).u64(subRevision);
  return (key.isTombstone ? writer.u8(TOMBSTONE) : writer).finish();
}

/** Throws DecodeError. */
export function decodeRecord<Message>(
  codec: MessageCodec<never, Message>,
  bytes: Uint8Array,
): Message {
  try {
    return codec.decode(bytes);
  } catch (cause) {
    throw new DecodeError(`a record is not a valid ${codec.typeName}`, { cause });
  }
}

/** The first byte is zero, because a revision is below 2^53. */
export function isRevisionKey(key: Uint8Array): boolean {
  const hasLength = isTombstoneKey(key) || key.length === REVISION_KEY_BYTES_MAX - 1;
  return hasLength && key[0] === 0 && key[8] === SEPARATOR;
}

/** Throws DecodeError. */
export function readRevisionKey(key: Uint8Array): RevisionKey {
  if (!isRevisionKey(key)) throw new DecodeError('a revision is invalid');
  return { revision: new ByteReader(key).u64(), isTombstone: isTombstoneKey(key) };
}

function isTombstoneKey(key: Uint8Array): boolean {
  return key.length === REVISION_KEY_BYTES_MAX && key.at(-1) === TOMBSTONE;
}
