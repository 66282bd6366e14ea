// Writes that wait for the same turn go into the log as one entry. What an entry costs it costs
// once for all of them: a place in Raft's log, a record on each disk and its removal, a frame to
// each follower. Each command is applied and answered by itself, in order, as if it had an entry of
// its own (ADR 0022).

import { ByteReader, ByteWriter, DecodeError } from '../../../kernel/byte-codec.ts';
import { isSplit } from './commands.ts';
import { isHashCommand } from './hash-commands.ts';

const COMMAND_VERSION = 1;
/** A kind that neither the commands of users (commands.ts) nor those of Prophet use. */
const KIND = 0x42;

/** Two or more commands as the data of one entry. */
export function encodeEntryBatch(commands: readonly Uint8Array[]): Uint8Array {
  const bytes = commands.reduce((sum, command) => sum + 4 + command.length, 2);
  const writer = new ByteWriter(bytes).u8(COMMAND_VERSION).u8(KIND);
  for (const command of commands) writer.bytes(command);
  return writer.finish();
}

export function isEntryBatch(data: Uint8Array): boolean {
  return data[0] === COMMAND_VERSION && data[1] === KIND;
}

/** Views on `data`, which `encodeEntryBatch` made. Throws DecodeError. */
export function decodeEntryBatch(data: Uint8Array): readonly Uint8Array[] {
  const reader = new ByteReader(data);
  if (reader.u8() !== COMMAND_VERSION || reader.u8() !== KIND) {
    throw new DecodeError('Entry does not hold a batch of commands');
  }
  const commands: Uint8Array[] = [];
  while (reader.remaining() > 0) commands.push(reader.bytes());
  return commands;
}

/** Whatever cannot be taken apart is one command, which the state machine refuses. */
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
 * Cuts a queue into what goes into one entry each, in order. Entries hold up to `bytesMax`; a
 * larger command has one for itself.
 */
export function splitIntoEntries<Item extends { readonly bytes: Uint8Array }>(
  queue: readonly Item[],
  bytesMax: number,
): readonly (readonly Item[])[] {
  const groups: Item[][] = [];
  let group: Item[] = [];
  let groupBytes = Number.POSITIVE_INFINITY;
  for (const item of queue) {
    const bytes = mustBeAlone(item.bytes) ? Number.POSITIVE_INFINITY : item.bytes.length;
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

/** What concerns the replica itself has a place in the log that others know it by. */
function mustBeAlone(command: Uint8Array): boolean {
  return isSplit(command) || isHashCommand(command);
}
