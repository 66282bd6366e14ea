// Packs the writes that wait for the same turn into one log entry. This amortizes the per-entry
// costs: a slot in the Raft log, a record to write and delete on each disk, and framing in each
// append. Every command is still applied in order and gets its own result (ADR 0022).

import { ByteReader, ByteWriter, DecodeError } from '../../../lib/kernel/byte-codec.ts';

const COMMAND_VERSION = 1;
/** Must differ from the kinds of the commands of all state machines. */
const KIND = 0x42;

/** Encodes two or more commands as the data of one entry. */
export function encodeEntryBatch(commands: readonly Uint8Array[]): Uint8Array {
  const bytes = commands.reduce((sum, command) => sum + 4 + command.length, 2);
  const writer = new ByteWriter(bytes).u8(COMMAND_VERSION).u8(KIND);
  for (const command of commands) writer.bytes(command);
  return writer.finish();
}

export function isEntryBatch(data: Uint8Array): boolean {
  return data[0] === COMMAND_VERSION && data[1] === KIND;
}

/** The inverse of `encodeEntryBatch`. Returns views of `data`. Throws DecodeError. */
export function decodeEntryBatch(data: Uint8Array): readonly Uint8Array[] {
  const reader = new ByteReader(data);
  if (reader.u8() !== COMMAND_VERSION || reader.u8() !== KIND) {
    throw new DecodeError('Entry does not hold a batch of commands');
  }
  const commands: Uint8Array[] = [];
  while (reader.remaining() > 0) commands.push(reader.bytes());
  return commands;
}

/** A malformed batch is returned as a single command, which the state machine rejects. */
export function commandsOf({ data }: { readonly data: Uint8Array }): readonly Uint8Array[] {
  if (!isEntryBatch(data)) return [data];
  try {
    return decodeEntryBatch(data);
  } catch (error) {
    if (error instanceof DecodeError) return [data];
    throw error;
  }
}

/**
 * Groups queued commands into entries of up to `bytesMax`, preserving their order. A larger command
 * gets its own entry.
 */
export function splitIntoEntries<Item extends { readonly bytes: Uint8Array }>(
  queue: readonly Item[],
  bytesMax: number,
  isAlone: (command: Uint8Array) => boolean,
): readonly (readonly Item[])[] {
  const groups: Item[][] = [];
  let group: Item[] = [];
  let groupBytes = Number.POSITIVE_INFINITY;
  for (const item of queue) {
    const bytes = isAlone(item.bytes) ? Number.POSITIVE_INFINITY : item.bytes.length;
    if (groupBytes + bytes > bytesMax) {
      group = [];
      groupBytes = 0;
      groups.push(group);
    }
    group.push(item);
    groupBytes += bytes;
  }
  return groups;
}
