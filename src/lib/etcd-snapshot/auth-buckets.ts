// Converts between a keyspace's users and roles, and the buckets in which etcd stores them.

import { USERS_BYTES_MAX } from '../api/keyspace/keyspace-users.ts';
import { ByteReader, ByteWriter, DecodeError } from '../kernel/byte-codec.ts';
import { compareBytes, EMPTY, toMapKey, utf8 } from '../kernel/bytes.ts';
import { Role, User } from '../wire/gen/etcd/auth_pb.ts';
import { KeyspaceAuth } from '../wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { Entry } from './bbolt-format.ts';
import type { BboltReader } from './bbolt-reader.ts';
import { BUCKET, decodeRecord } from './etcd-schema.ts';

const [ENABLED, REVISION] = ['authEnabled', 'authRevision'];

/** Takes an encoded `KeyspaceAuth`. The entries are in key order. */
export function authBucketsOf(encoded: Uint8Array): Map<string, Entry[]> {
  if (encoded.length === 0) return new Map();
  const { enabled, revision, users, roles } = KeyspaceAuth.decode(encoded);
  const state = [
    { key: utf8(ENABLED), value: Uint8Array.of(Number(enabled)) },
    { key: utf8(REVISION), value: new ByteWriter(8).u64(revision + 1).finish() },
  ];
  return new Map<string, Entry[]>([
    [BUCKET.auth, state],
    [BUCKET.roles, byName(roles, (role) => Role.encode(role))],
    [BUCKET.users, byName(users, (user) => User.encode(user))],
  ]);
}

/** Returns an encoded `KeyspaceAuth`, empty without users and roles. Throws DecodeError. */
export function readAuthBuckets(database: BboltReader): Uint8Array {
  let sizeBytes = 0;
  const valuesOf = (bucket: string): Uint8Array[] =>
    Array.from(database.entries(bucket), ({ value }) => {
      sizeBytes += value.length + 1;
      checkSize(sizeBytes);
      return Uint8Array.from(value);
    }).reverse();
  const users = valuesOf(BUCKET.users).map((value) => decodeRecord(User, value));
  const roles = valuesOf(BUCKET.roles).map((value) => decodeRecord(Role, value));
  if (users.length + roles.length === 0) return EMPTY;
  let [enabled, revision] = [false, 0];
  for (const { key, value } of database.entries(BUCKET.auth)) {
    if (toMapKey(key) === ENABLED) enabled = value[0] === 1;
    if (toMapKey(key) === REVISION) revision = Math.max(0, new ByteReader(value).u64() - 1);
  }
  const encoded = KeyspaceAuth.encode({ enabled, revision, users, roles });
  checkSize(encoded.length);
  return encoded;
}

function byName<Item extends { readonly name: string }>(
  items: readonly Item[],
  encode: (item: Item) => Uint8Array,
): Entry[] {
  return items
    .map((item) => ({ key: utf8(item.name), value: encode(item) }))
    .sort((a, b) => compareBytes(a.key, b.key));
}

function checkSize(sizeBytes: number): void {
  if (sizeBytes > USERS_BYTES_MAX)
    throw new DecodeError('its users and roles exceed the 1 MiB that a keyspace allows');
}
