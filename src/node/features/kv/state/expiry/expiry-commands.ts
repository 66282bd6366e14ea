// The commands that expire keys and manage leases. They have no session: a duplicate has no
// effect, or only extends a lease or leaves an empty one to expire.

import type { LeaseId } from '../../../../../lib/api/kv/lease-id.ts';
import { ByteReader, type ByteWriter, DecodeError } from '../../../../../lib/kernel/byte-codec.ts';
import { commandWriter, KIND, kindOf, readLeaseId, readTtl, writeLeaseId } from '../commands.ts';

/** The end of a lease deletes the key if it still has this version. */
export interface Binding {
  readonly key: Uint8Array;
  readonly version: number;
}

/** Stands for the version of a put that is not applied yet. */
export const PENDING_VERSION = 0;

interface Expiry {
  /** Watchers see the deletes as expiries. Only the commands in old logs lack it. */
  readonly isMarked?: boolean;
}

export type LeaseCommand = { readonly generation: number } & (
  | { readonly type: 'grant'; readonly key: Uint8Array; readonly ttlMs: number }
  /** `drop` deletes an ended lease. */
  | { readonly type: 'renew' | 'drop'; readonly lease: LeaseId }
  /** Ends the lease only if its deadline has passed. */
  | ({ readonly type: 'expire-lease'; readonly lease: LeaseId } & Expiry)
  | {
      readonly type: 'revoke';
      readonly lease: LeaseId;
      /** Not in the log. If there are any, the leader checks that they cover the lease's keys. */
      readonly writablePrefixes?: readonly Uint8Array[];
    }
  /** Removes bindings whose keys have been deleted or written again. */
  | { readonly type: 'prune'; readonly lease: LeaseId; readonly bindings: readonly Binding[] }
);

/** Deletes those of the keys whose deadline has passed and that are not locked. */
export interface ExpireCommand extends Expiry {
  readonly type: 'expire';
  readonly generation: number;
  readonly keys: readonly Uint8Array[];
}

export type ExpiryCommand = LeaseCommand | ExpireCommand;

/** The flag for `isMarked`, which is added to the command's index in `TYPES`. */
const MARKED = 0x80;
/** The position in this list is stored, so new entries go at the end. */
const TYPES: readonly ExpiryCommand['type'][] = [
  'expire',
  'grant',
  'renew',
  'revoke',
  'expire-lease',
  'prune',
  'drop',
];

export function isExpiryCommand(command: { readonly type: string }): command is ExpiryCommand {
  return (TYPES as readonly string[]).includes(command.type);
}

export function encodeExpiryCommand(command: ExpiryCommand): Uint8Array {
  const mark = 'isMarked' in command && command.isMarked ? MARKED : 0;
  const writer = commandWriter(KIND.expiry);
  writer.u8(TYPES.indexOf(command.type) + mark).u64(command.generation);
  if (command.type === 'expire') for (const key of command.keys) writer.bytes(key);
  else if (command.type === 'grant') writer.bytes(command.key).u64(command.ttlMs);
  else writeLeaseId(writer, command.lease);
  if (command.type === 'prune') writeBindings(writer, command.bindings);
  return writer.finish();
}

/** Throws DecodeError. Keys are views of `bytes`. */
export function decodeExpiryCommand(bytes: Uint8Array): ExpiryCommand {
  const [, , code = -1] = bytes;
  const type = kindOf(bytes) === KIND.expiry ? TYPES[code % MARKED] : undefined;
  if (type === undefined) throw new DecodeError('Unknown expiry command');
  const reader = new ByteReader(bytes, 3);
  const command = readCommand(reader, type);
  reader.end();
  if (code < MARKED) return command;
  if (command.type === 'expire' || command.type === 'expire-lease')
    return { ...command, isMarked: true };
  throw new DecodeError('Only an expiry can be marked');
}

function readCommand(reader: ByteReader, type: ExpiryCommand['type']): ExpiryCommand {
  const generation = reader.u64();
  switch (type) {
    case 'expire': {
      const keys = [reader.bytes()];
      while (reader.remaining() > 0) keys.push(reader.bytes());
      return { type, generation, keys };
    }
    case 'grant':
      return { type, generation, key: reader.bytes(), ttlMs: readTtl(reader) };
    case 'prune':
      return { type, generation, lease: readLeaseId(reader), bindings: readBindings(reader) };
    default:
      return { type, generation, lease: readLeaseId(reader) };
  }
}

export function writeBindings(writer: ByteWriter, bindings: readonly Binding[]): void {
  for (const { key, version } of bindings) writer.bytes(key).u64(version);
}

/** Reads bindings until the input ends. */
export function readBindings(reader: ByteReader): readonly Binding[] {
  const bindings: Binding[] = [];
  while (reader.remaining() > 0) bindings.push({ key: reader.bytes(), version: reader.u64() });
  return bindings;
}
