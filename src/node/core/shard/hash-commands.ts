// The two commands of the consistency check (lesson 23), for user shards and Prophet's group alike.
// On `compute-hash`, every replica hashes its state as of that entry in the background.
// `verify-hash` carries the hash that a majority computed. A replica with another hash is corrupt.

import { ByteReader, ByteWriter, DecodeError } from '../../../lib/kernel/byte-codec.ts';
import type { LogIndex } from '../../../lib/kernel/ids.ts';

export const HASH_BYTES = 32;

export type HashCommand =
  | { readonly type: 'compute-hash' }
  | { readonly type: 'verify-hash'; readonly index: LogIndex; readonly hash: Uint8Array };

const COMMAND_VERSION = 1;
/** Must differ from the kinds of the commands of all state machines. */
const KIND = { 'compute-hash': 0x40, 'verify-hash': 0x41 } as const;

export function encodeHashCommand(command: HashCommand): Uint8Array {
  const writer = new ByteWriter(2 + 8 + HASH_BYTES).u8(COMMAND_VERSION).u8(KIND[command.type]);
  if (command.type === 'verify-hash') writer.u64(command.index).raw(command.hash);
  return writer.finish();
}

/** True for the output of `encodeHashCommand`, and never for a state machine command. */
export function isHashCommand(bytes: Uint8Array): boolean {
  if (bytes[0] !== COMMAND_VERSION) return false;
  return bytes[1] === KIND['compute-hash'] || bytes[1] === KIND['verify-hash'];
}

/** Throws DecodeError. */
export function decodeHashCommand(bytes: Uint8Array): HashCommand {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  if (version !== COMMAND_VERSION) throw new DecodeError(`Unknown command version ${version}`);
  const command = readKind(reader, reader.u8());
  reader.end();
  return command;
}

/** The result for the proposer: the entry's index, which identifies the hashed state. */
export function encodeHashResult(index: LogIndex): Uint8Array {
  return new ByteWriter(8).u64(index).finish();
}

export function decodeHashResult(bytes: Uint8Array): LogIndex {
  const reader = new ByteReader(bytes);
  const index = reader.u64();
  reader.end();
  return index;
}

function readKind(reader: ByteReader, kind: number): HashCommand {
  switch (kind) {
    case KIND['compute-hash']:
      return { type: 'compute-hash' };
    case KIND['verify-hash']:
      return { type: 'verify-hash', index: reader.u64(), hash: reader.raw(HASH_BYTES).slice() };
    default:
      throw new DecodeError(`Unknown hash command ${kind}`);
  }
}
