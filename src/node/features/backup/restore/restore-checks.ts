// Validates the arguments of restore calls before any shard sees them.

import { describeKey } from '../../../../lib/api/kv/batches.ts';
import { checkKey } from '../../../../lib/api/kv/key-checks.ts';
import { type Entry, readEntry } from '../../../../lib/backup/api/entries.ts';
import { LOAD_BYTES_MAX, SPLIT_KEYS_MAX } from '../../../../lib/backup/api/restore-service.ts';
import { ByteReader, DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { compareBytes, EMPTY } from '../../../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { decodeLoad } from '../../kv/state/restore/loaded-entries.ts';

/** Leaves each shard 2^44 versions below the largest safe integer. */
const VERSION_FLOOR_MAX = 2 ** 53 - 2 ** 44;

/** Accepts only a short, printable id, because every shard stores it and messages quote it. */
export function checkBackupId(backupId: string): void {
  if (/^[!-~]{1,128}$/.test(backupId)) return;
  throw invalid('Backup id must have 1 to 128 printable ASCII characters, without spaces');
}

export function checkVersionFloor(floor: number): void {
  if (Number.isInteger(floor) && floor >= 0 && floor <= VERSION_FLOOR_MAX) return;
  throw invalid(`Version floor ${floor} is not an integer between 0 and ${VERSION_FLOOR_MAX}`);
}

export function checkSplitKeys(keys: readonly Uint8Array[]): void {
  if (keys.length > SPLIT_KEYS_MAX) {
    throw new MatrixError('TOO_LARGE', `A request can name at most ${SPLIT_KEYS_MAX} split keys`);
  }
  keys.forEach((key, at) => {
    checkKey(key);
    if (compareBytes(keys[at - 1] ?? EMPTY, key) < 0) return;
    throw invalid(`Split keys must ascend without repetition, but key ${at + 1} does not`);
  });
}

export function checkLoad(bytes: Uint8Array, valueBytesMax: number): void {
  for (const { key, value } of readLoad(bytes)) {
    checkKey(key);
    if (value.length <= valueBytesMax) continue;
    const text =
      `The value of key ${describeKey(key)} has ${value.length} bytes, but this cluster allows ` +
      `${valueBytesMax}: restart its nodes with a higher --value-bytes-max, and restore again`;
    throw new MatrixError('TOO_LARGE', text);
  }
}

function readLoad(bytes: Uint8Array): readonly Entry[] {
  try {
    if (bytes.length <= LOAD_BYTES_MAX || isSingleEntry(bytes)) return decodeLoad(bytes);
  } catch (error) {
    rethrowAsInvalid(error);
  }
  const text = `Entries have ${bytes.length} bytes, at most ${LOAD_BYTES_MAX} are allowed`;
  throw new MatrixError('TOO_LARGE', text);
}

export function rethrowAsInvalid(error: unknown): never {
  throw error instanceof DecodeError ? invalid(`Entries are malformed: ${error.message}`) : error;
}

function isSingleEntry(bytes: Uint8Array): boolean {
  const reader = new ByteReader(bytes);
  readEntry(reader);
  return reader.remaining() === 0;
}
