// The record with the shard-wide state of the state machine. Replicas compare its bytes, so each
// state is written in the oldest version that can hold it.

import { type ByteReader, ByteWriter, readOneOf } from '../../../../lib/kernel/byte-codec.ts';
import { checksummedRecord, readRecord } from '../../../core/storage/checksum.ts';
import type { MergeState } from './resizing/merge-participant.ts';
import { type RestoreState, readRestoreState, writeRestoreState } from './restore/restore-state.ts';
import {
  type Accuracy,
  readSignedSize,
  type ShardSize,
  writeSignedSize,
} from './shard-counters.ts';

export interface MachineRecord {
  readonly lastVersion: number;
  readonly size: ShardSize;
  readonly accuracy: Accuracy;
  /** The session floor. */
  readonly floor: Uint8Array;
  readonly restore: RestoreState | undefined;
  readonly merge: MergeState | undefined;
}

const VERSION = { first: 1, withRestore: 2, withMerge: 3 } as const;
/** The positions in these lists are stored, so new entries go at the end. */
const ACCURACIES: readonly Accuracy[] = ['estimated', 'counting', 'exact'];
const PHASES: readonly MergeState['phase'][] = ['idle', 'frozen', 'unconfirmed'];

export function encodeMachineRecord(key: Uint8Array, record: MachineRecord): Uint8Array {
  const { lastVersion, size, accuracy, floor, restore, merge } = record;
  const writer = new ByteWriter().u64(lastVersion);
  if (accuracy === 'estimated' && merge === undefined) {
    writer.u64(size.sizeBytes).u64(size.keys).bytes(floor);
    if (restore !== undefined) writeRestoreState(writer, restore);
    return checksummedRecord(restore ? VERSION.withRestore : VERSION.first, key, writer.finish());
  }
  writeSignedSize(writer, size).u8(ACCURACIES.indexOf(accuracy)).bytes(floor);
  writer.bool(restore !== undefined);
  if (restore !== undefined) writeRestoreState(writer, restore);
  writer.bool(merge !== undefined);
  if (merge !== undefined) writer.u8(PHASES.indexOf(merge.phase)).u64(merge.startGeneration);
  return checksummedRecord(VERSION.withMerge, key, writer.finish());
}

/** Throws CorruptRecordError. */
export function decodeMachineRecord(key: Uint8Array, record: Uint8Array): MachineRecord {
  return readRecord(key, record, (reader, version) =>
    version === VERSION.withMerge ? readCurrent(reader) : readOlder(reader, version),
  );
}

function readCurrent(reader: ByteReader): MachineRecord {
  return {
    lastVersion: reader.u64(),
    size: readSignedSize(reader),
    accuracy: readOneOf(reader, ACCURACIES),
    floor: reader.bytes(),
    restore: reader.bool() ? readRestoreState(reader) : undefined,
    merge: reader.bool()
      ? { phase: readOneOf(reader, PHASES), startGeneration: reader.u64() }
      : undefined,
  };
}

function readOlder(reader: ByteReader, version: number): MachineRecord {
  return {
    lastVersion: reader.u64(),
    size: { sizeBytes: reader.u64(), keys: reader.u64() },
    accuracy: 'estimated',
    floor: reader.bytes(),
    restore: version === VERSION.withRestore ? readRestoreState(reader) : undefined,
    merge: undefined,
  };
}
