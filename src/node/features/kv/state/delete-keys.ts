// One step of a range deletion. Applying an entry cannot wait for a scan, so the leader lists the
// keys. It adds their sizes, which saves every replica a read of each key.

import { ByteReader, DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { compareBytes, EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { ApplyBatch } from '../../../core/shard/model/state-machine.ts';
import { commandWriter, encodeHeader, KIND, readHeader, type WriteHeader } from './commands.ts';
import type { ShardValues } from './shard-values.ts';

export interface ListedKey {
  readonly type: 'delete';
  readonly key: Uint8Array;
  readonly valueBytes: number;
  readonly hasTimer: boolean;
}

export interface DeleteKeysCommand extends WriteHeader {
  readonly type: 'delete-keys';
  /** The start of the range. */
  readonly key: Uint8Array;
  /** Where the deletion continues, or empty if it is complete. The result stores it for retries. */
  readonly next: Uint8Array;
  /** The shard's version counter when the leader began the list. */
  readonly lastVersion: number;
  /** In ascending order. */
  readonly writes: readonly ListedKey[];
}

/** Returns the number of deleted keys, which share one version. */
export function deleteKeys(
  { writes, lastVersion }: DeleteKeysCommand,
  values: ShardValues,
  batch: ApplyBatch,
): number {
  const isUnchanged = lastVersion === values.lastVersion;
  let version: number | undefined;
  let count = 0;
  for (const listed of writes) {
    const current = isUnchanged && !listed.hasTimer ? listed : values.metadataOf(listed.key, batch);
    if (current === undefined) continue;
    version ??= values.nextVersion();
    values.delete(listed.key, version, current);
    count += 1;
  }
  return count;
}

export function encodeDeleteKeys(command: DeleteKeysCommand): Uint8Array {
  const writer = commandWriter(KIND.deleteKeys);
  encodeHeader(writer, command);
  writer.bytes(command.key).bytes(command.next).u64(command.lastVersion);
  for (const { key, valueBytes, hasTimer } of command.writes)
    writer.bytes(key).u32(valueBytes).bool(hasTimer);
  return writer.finish();
}

/** Throws DecodeError. */
export function decodeDeleteKeys(bytes: Uint8Array): DeleteKeysCommand {
  const reader = new ByteReader(bytes, 2);
  const header = {
    ...readHeader(reader),
    key: reader.bytes(),
    next: reader.bytes(),
    lastVersion: reader.u64(),
  };
  const writes: ListedKey[] = [];
  while (reader.remaining() > 0) {
    const key = reader.bytes();
    if (compareBytes(writes.at(-1)?.key ?? EMPTY, key) >= 0)
      throw new DecodeError('The keys to delete must ascend');
    writes.push({ type: 'delete', key, valueBytes: reader.u32(), hasTimer: reader.bool() });
  }
  return { type: 'delete-keys', ...header, writes };
}
