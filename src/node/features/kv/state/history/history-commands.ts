// The commands that start, trim and stop a shard's history. They need cluster version 6.

import { ByteReader, ByteWriter, DecodeError } from '../../../../../lib/kernel/byte-codec.ts';
import { COMMAND_VERSION } from '../commands.ts';

export type HistoryCommand = {
  readonly generation: number;
  /** Any key in the shard. */
  readonly key: Uint8Array;
} /** The limit is in the command, because all replicas must use the same. */ & (
  | { readonly type: 'keep-history'; readonly bytesMax: number }
  /** Both delete a bounded number of the records up to the position. */
  | { readonly type: 'trim-history' | 'stop-history'; readonly position: number }
);

/** Must differ from the kinds of the other commands of a shard. */
const KIND = 11;
/** The position in this list is stored, so new entries go at the end. */
const TYPES: readonly HistoryCommand['type'][] = ['keep-history', 'trim-history', 'stop-history'];

export function isHistoryCommand(command: { readonly type: string }): command is HistoryCommand {
  return (TYPES as readonly string[]).includes(command.type);
}

export function isEncodedHistoryCommand(bytes: Uint8Array): boolean {
  return bytes[0] === COMMAND_VERSION && bytes[1] === KIND;
}

export function encodeHistoryCommand(command: HistoryCommand): Uint8Array {
  const writer = new ByteWriter().u8(COMMAND_VERSION).u8(KIND).u8(TYPES.indexOf(command.type));
  const number = command.type === 'keep-history' ? command.bytesMax : command.position;
  return writer.u64(command.generation).bytes(command.key).u64(number).finish();
}

/** Throws DecodeError. */
export function decodeHistoryCommand(bytes: Uint8Array): HistoryCommand {
  const type = isEncodedHistoryCommand(bytes) ? TYPES[bytes[2] ?? -1] : undefined;
  if (type === undefined) throw new DecodeError('Unknown history command');
  const reader = new ByteReader(bytes, 3);
  const header = { generation: reader.u64(), key: reader.bytes() };
  const number = reader.u64();
  reader.end();
  if (type === 'keep-history') return { type, ...header, bytesMax: number };
  return { type, ...header, position: number };
}
