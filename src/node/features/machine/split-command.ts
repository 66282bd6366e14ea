// The command that splits a shard. Shards of every kind encode it alike.

import { ByteReader, ByteWriter } from '../../../lib/kernel/byte-codec.ts';
import type { SplitPart, SplitPlan } from '../../core/shard/model/state-machine.ts';

export interface SplitCommand extends SplitPlan {
  readonly type: 'split';
}

const COMMAND_VERSION = 1;
/** Must differ from the kinds of the other commands of a shard. */
const KIND = 3;

export function isSplit(bytes: Uint8Array): boolean {
  return bytes[0] === COMMAND_VERSION && bytes[1] === KIND;
}

export function encodeSplit({ epoch, parts }: SplitPlan): Uint8Array {
  const writer = new ByteWriter().u8(COMMAND_VERSION).u8(KIND);
  writer.u64(epoch.generation).u64(epoch.confVersion).u32(parts.length);
  for (const part of parts) {
    writer.bytes(part.end).u64(part.shardId).u32(part.replicaIds.length);
    for (const id of part.replicaIds) writer.u64(id);
    writer.u64(part.sizeBytes).u64(part.keys);
  }
  return writer.finish();
}

/** Decodes a command that `isSplit` has recognized. Throws DecodeError. */
export function decodeSplit(bytes: Uint8Array): SplitCommand {
  const reader = new ByteReader(bytes, 2);
  const epoch = { generation: reader.u64(), confVersion: reader.u64() };
  const parts: SplitPart[] = [];
  for (let count = reader.u32(); count > 0; count -= 1) {
    const [end, shardId] = [reader.bytes(), reader.u64()];
    const replicaIds: number[] = [];
    for (let replicas = reader.u32(); replicas > 0; replicas -= 1) replicaIds.push(reader.u64());
    parts.push({ end, shardId, replicaIds, sizeBytes: reader.u64(), keys: reader.u64() });
  }
  reader.end();
  return { type: 'split', epoch, parts };
}
