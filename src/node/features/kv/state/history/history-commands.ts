// The commands that start, trim and stop a shard's history.

import { ByteReader, DecodeError } from '../../../../../lib/kernel/byte-codec.ts';
import { commandWriter, KIND, kindOf } from '../commands.ts';

export type HistoryCommand = {
  readonly generation: number;
  /** Any key in the shard. */
  readonly key: Uint8Array;
} /** The limit is in the command, because all replicas must use the same. */ & (
  | { readonly type: 'keep-history'; readonly bytesMax: number }
  /** Both delete a bounded number of the records up to the position. */
  | { readonly type: 'trim-history' | 'stop-history'; readonly position: number }
);

/** The position in this list is stored, so new entries go at the end. */
const TYPES: readonly HistoryCommand['type'][] = ['keep-history', 'trim-history', 'stop-history'];

export function isHistoryCommand(command: { readonly type: string }): command is HistoryCommand {
  return (TYPES as readonly string[]).includes(command.type);
}

export function encodeHistoryCommand(command: HistoryCommand): Uint8Array {
  const writer = commandWriter(KIND.history).u8(TYPES.indexOf(command.type));
  const number = command.type === 'keep-history' ? command.bytesMax : command.position;
  return writer.u64(command.generation).bytes(command.key).u64(number).finish();
}

/** Throws DecodeError. */
export function decodeHistoryCommand(bytes: Uint8Array): HistoryCommand {
  const type = kindOf(bytes) === KIND.history ? TYPES[bytes[2] ?? -1] : undefined;
  if (type === undefined) throw new DecodeError('Unknown history command');
  const reader = new ByteReader(bytes, 3);
  const header = { generation: reader.u64(), key: reader.bytes() };
  const number = reader.u64();
  reader.end();
  if (type === 'keep-history') return { type, ...header, bytesMax: number };
  return { type, ...header, position: number };
}
