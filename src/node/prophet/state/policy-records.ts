// The stored form of the access policy: one record per role, user, token and cutoff, and one for
// the revision. The command that changes the policy uses the same encodings.

import type { Cutoff, Permission, Role, TokenRecord, User } from '../../../lib/auth/policy.ts';
import type { PolicyChange } from '../../../lib/auth/policy-service.ts';
import { unreachable } from '../../../lib/kernel/assert.ts';
import {
  type ByteReader,
  ByteWriter,
  DecodeError,
  readList,
  writeList,
} from '../../../lib/kernel/byte-codec.ts';
import type { ChangePolicyRequest } from '../protocol.ts';
import { copyOf, namedKey, open, RECORD_KINDS, withChecksum } from './records.ts';

export interface RevisionRecord {
  readonly revision: number;
  /** The ids of the changes that made the latest revisions, newest first. */
  readonly changeIds: readonly Uint8Array[];
}

/** How one kind of record is stored. */
export interface RecordCodec<Item> {
  key(item: Item): Uint8Array;
  encode(item: Item): Uint8Array;
  /** Throws CorruptRecordError. */
  decode(key: Uint8Array, bytes: Uint8Array): Item;
}

export const REVISION_RECORD: RecordCodec<RevisionRecord> = recordCodec({
  key: () => namedKey(RECORD_KINDS.policyRevision, ''),
  write: writeRevision,
  read: readRevision,
});

export const ROLE_RECORD: RecordCodec<Role> = recordCodec({
  key: ({ name }) => namedKey(RECORD_KINDS.role, name),
  write: writeRole,
  read: readRole,
});

export const USER_RECORD: RecordCodec<User> = recordCodec({
  key: ({ name }) => namedKey(RECORD_KINDS.user, name),
  write: writeUser,
  read: readUser,
});

export const TOKEN_RECORD: RecordCodec<TokenRecord> = recordCodec({
  key: ({ hash }) => namedKey(RECORD_KINDS.token, hash),
  write: writeToken,
  read: readToken,
});

export const CUTOFF_RECORD: RecordCodec<Cutoff> = recordCodec({
  key: ({ id }) => namedKey(RECORD_KINDS.cutoff, id),
  write: writeCutoff,
  read: readCutoff,
});

// The position in these lists is stored, so new entries go at the end.
const PERMISSION_TYPES: readonly Permission['type'][] = [
  'read',
  'write',
  'monitor',
  'admin',
  'keyspace',
];
const CHANGE_TYPES: readonly (PolicyChange['type'] | 'merge-with-cutoffs')[] = [
  'grant-permissions',
  'revoke-permissions',
  'delete-role',
  'grant-roles',
  'revoke-roles',
  'delete-user',
  'create-token',
  'delete-token',
  'merge',
  'merge-with-cutoffs',
];

export function writeChangeRequest(writer: ByteWriter, request: ChangePolicyRequest): ByteWriter {
  const { changeId, baseRevision, wallMs, change } = request;
  const type = change.type === 'merge' && change.cutoffs ? 'merge-with-cutoffs' : change.type;
  writer.bytes(changeId).u64(baseRevision).u64(wallMs).u8(CHANGE_TYPES.indexOf(type));
  switch (change.type) {
    case 'grant-permissions':
    case 'revoke-permissions':
      return writeRole(writer, change.role);
    case 'grant-roles':
    case 'revoke-roles':
      return writeUser(writer, change.user);
    case 'delete-role':
    case 'delete-user':
      return writer.text(change.name);
    case 'create-token':
      return writeToken(writer, change.token);
    case 'delete-token':
      return writer.text(change.id);
    case 'merge':
      writeList(writer, change.roles, writeRole);
      writeList(writer, change.users, writeUser);
      writeList(writer, change.tokens, writeToken);
      return change.cutoffs ? writeList(writer, change.cutoffs, writeCutoff) : writer;
    default:
      return unreachable(change);
  }
}

export function readChangeRequest(reader: ByteReader): ChangePolicyRequest {
  return {
    changeId: copyOf(reader.bytes()),
    baseRevision: reader.u64(),
    wallMs: reader.u64(),
    change: readChange(reader),
  };
}

function readChange(reader: ByteReader): PolicyChange {
  const type = readType(reader, CHANGE_TYPES);
  switch (type) {
    case 'grant-permissions':
    case 'revoke-permissions':
      return { type, role: readRole(reader) };
    case 'grant-roles':
    case 'revoke-roles':
      return { type, user: readUser(reader) };
    case 'delete-role':
    case 'delete-user':
      return { type, name: reader.text() };
    case 'create-token':
      return { type, token: readToken(reader) };
    case 'delete-token':
      return { type, id: reader.text() };
    case 'merge':
    case 'merge-with-cutoffs': {
      const roles = readList(reader, readRole);
      const users = readList(reader, readUser);
      const merge = { type: 'merge', roles, users, tokens: readList(reader, readToken) } as const;
      return type === 'merge' ? merge : { ...merge, cutoffs: readList(reader, readCutoff) };
    }
    default:
      return unreachable(type);
  }
}

function recordCodec<Item>(form: {
  readonly key: (item: Item) => Uint8Array;
  readonly write: (writer: ByteWriter, item: Item) => ByteWriter;
  readonly read: (reader: ByteReader) => Item;
}): RecordCodec<Item> {
  return {
    key: form.key,
    encode: (item) => withChecksum(form.key(item), form.write(new ByteWriter(), item)),
    decode: (key, bytes) => open(key, bytes, form.read),
  };
}

function writeRevision(writer: ByteWriter, { revision, changeIds }: RevisionRecord): ByteWriter {
  return writeList(writer.u64(revision), changeIds, (to, id) => to.bytes(id));
}

function readRevision(reader: ByteReader): RevisionRecord {
  return { revision: reader.u64(), changeIds: readList(reader, (item) => copyOf(item.bytes())) };
}

function writeRole(writer: ByteWriter, { name, permissions }: Role): ByteWriter {
  writer.text(name).u32(permissions.length);
  for (const permission of permissions) {
    writer.u8(PERMISSION_TYPES.indexOf(permission.type));
    if ('prefix' in permission) writer.bytes(permission.prefix);
    if (permission.type === 'keyspace') writer.text(permission.name);
  }
  return writer;
}

function readRole(reader: ByteReader): Role {
  return { name: reader.text(), permissions: readList(reader, readPermission) };
}

function readPermission(reader: ByteReader): Permission {
  const type = readType(reader, PERMISSION_TYPES);
  if (type === 'keyspace') return { type, name: reader.text() };
  return type === 'read' || type === 'write' ? { type, prefix: copyOf(reader.bytes()) } : { type };
}

function writeUser(writer: ByteWriter, { name, roles }: User): ByteWriter {
  return writeList(writer.text(name), roles, (to, role) => to.text(role));
}

function readUser(reader: ByteReader): User {
  return { name: reader.text(), roles: readList(reader, (item) => item.text()) };
}

function writeToken(writer: ByteWriter, token: TokenRecord): ByteWriter {
  writer.text(token.hash).text(token.user).text(token.description);
  return writer.u64(token.createdAt).u64(token.expiresAt);
}

function readToken(reader: ByteReader): TokenRecord {
  return {
    hash: reader.text(),
    user: reader.text(),
    description: reader.text(),
    createdAt: reader.u64(),
    expiresAt: reader.u64(),
  };
}

function writeCutoff(writer: ByteWriter, { id, at }: Cutoff): ByteWriter {
  return writer.text(id).u64(at);
}

function readCutoff(reader: ByteReader): Cutoff {
  return { id: reader.text(), at: reader.u64() };
}

function readType<Type>(reader: ByteReader, types: readonly Type[]): Type {
  const code = reader.u8();
  const type = types[code];
  if (type === undefined) throw new DecodeError(`Type ${code} is none of ${types.join(', ')}`);
  return type;
}
