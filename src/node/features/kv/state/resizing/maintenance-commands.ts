// The commands that correct a shard's counters and merge shards.

import {
  ByteReader,
  type ByteWriter,
  DecodeError,
  tryDecode,
} from '../../../../../lib/kernel/byte-codec.ts';
import { compareBytes } from '../../../../../lib/kernel/bytes.ts';
import type { ShardId } from '../../../../../lib/kernel/ids.ts';
import {
  readSessions,
  type SessionHandover,
  writeSessions,
} from '../../../machine/session-records.ts';
import { commandWriter, KIND, kindOf } from '../commands.ts';
import { readTimestamped } from '../expiry/timestamped-command.ts';
import { readSignedSize, type ShardSize, writeSignedSize } from '../shard-counters.ts';
import { type MovedKey, readMovedKeys, writeMovedKeys } from './moved-keys.ts';

/** The state of a frozen shard that a merge carries to the target. */
export interface MergeSource {
  readonly shardId: ShardId;
  readonly start: Uint8Array;
  readonly generation: number;
  readonly startGeneration: number;
  readonly lastVersion: number;
  /** The size limit of its history, or 0 if it is not watched. */
  readonly historyBytesMax: number;
  readonly sessions: SessionHandover;
  readonly keys: readonly MovedKey[];
}

export type MaintenanceStep =
  | { readonly type: 'start-count' | 'confirm-merge' }
  | { readonly type: 'finish-count'; readonly correction: ShardSize }
  /** The leader has found the shard small and without a lease at this version. */
  | { readonly type: 'freeze'; readonly lastVersion: number }
  | { readonly type: 'merge'; readonly source: MergeSource };

export type MaintenanceCommand = MaintenanceStep & {
  readonly generation: number;
  /** Any key in the shard. For a merge, the end of the source. */
  readonly key: Uint8Array;
};

export type MergeCommand = Extract<MaintenanceCommand, { readonly type: 'merge' }>;

type Type = MaintenanceCommand['type'];

/** The position in this list is stored, so new entries go at the end. */
const TYPES: readonly Type[] = ['start-count', 'finish-count', 'freeze', 'merge', 'confirm-merge'];

export function isMaintenanceCommand(command: {
  readonly type: string;
}): command is MaintenanceCommand {
  return (TYPES as readonly string[]).includes(command.type);
}

/** Undefined for any other command. */
export function maintenanceTypeOf(bytes: Uint8Array): Type | undefined {
  return kindOf(bytes) === KIND.maintenance ? TYPES[bytes[2] ?? -1] : undefined;
}

export function encodeMaintenanceCommand(command: MaintenanceCommand): Uint8Array {
  const writer = commandWriter(KIND.maintenance).u8(TYPES.indexOf(command.type));
  writer.u64(command.generation).bytes(command.key);
  if (command.type === 'finish-count') writeSignedSize(writer, command.correction);
  if (command.type === 'freeze') writer.u64(command.lastVersion);
  if (command.type === 'merge') writeSource(writer, command.source);
  return writer.finish();
}

/** Throws DecodeError. */
export function decodeMaintenanceCommand(bytes: Uint8Array): MaintenanceCommand {
  const type = maintenanceTypeOf(bytes);
  if (type === undefined) throw new DecodeError('Unknown maintenance command');
  const reader = new ByteReader(bytes, 3);
  const [generation, key] = [reader.u64(), reader.bytes()];
  const command = { generation, key, ...readStep(reader, type, key) };
  reader.end();
  if (command.type === 'merge' && compareBytes(command.source.start, command.key) >= 0) {
    throw new DecodeError('The source of a merge must start before its end');
  }
  return command;
}

/** The merge in a log entry, which has a timestamp if it moves keys with a TTL. */
export function mergeIn(entry: Uint8Array): MergeCommand | undefined {
  const bytes = readTimestamped(entry)?.command ?? entry;
  if (maintenanceTypeOf(bytes) !== 'merge') return undefined;
  const command = tryDecode(bytes, decodeMaintenanceCommand);
  return command?.type === 'merge' ? command : undefined;
}

function readStep(reader: ByteReader, type: Type, key: Uint8Array): MaintenanceStep {
  switch (type) {
    case 'finish-count':
      return { type, correction: readSignedSize(reader) };
    case 'freeze':
      return { type, lastVersion: reader.u64() };
    case 'merge':
      return { type, source: readSource(reader, key) };
    default:
      return { type };
  }
}

function writeSource(writer: ByteWriter, source: MergeSource): void {
  writer.u64(source.shardId).bytes(source.start).u64(source.generation);
  writer.u64(source.startGeneration).u64(source.lastVersion).u64(source.historyBytesMax);
  writeSessions(writer, source.sessions);
  writeMovedKeys(writer, source.keys);
}

function readSource(reader: ByteReader, end: Uint8Array): MergeSource {
  const shardId = reader.u64();
  // Copied, because it outlives the log entry.
  const start = Uint8Array.from(reader.bytes());
  return {
    shardId,
    start,
    generation: reader.u64(),
    startGeneration: reader.u64(),
    lastVersion: reader.u64(),
    historyBytesMax: reader.u64(),
    sessions: readSessions(reader),
    keys: readMovedKeys(reader, { start, end }),
  };
}
