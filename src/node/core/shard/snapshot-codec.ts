// The wire format of a snapshot: a header, checksummed chunks of engine entries, and a trailer with
// the entry count, which detects a truncated stream.

import { ByteReader, ByteWriter, DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import type { EntryId, ReplicaId } from '../../../lib/kernel/ids.ts';
import { checksummedRecord, finishRecord, openRecord, recordWriter } from '../storage/checksum.ts';
import type { EngineEntry } from '../storage/engine.ts';
import type { ShardMeta } from './model/shard-meta.ts';
import { decodeShardMeta, encodeShardMeta } from './model/shard-meta-codec.ts';

export interface SnapshotHeader {
  readonly meta: ShardMeta;
  /** The snapshot holds exactly the state after applying this entry. */
  readonly last: EntryId;
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  /** The sender's term. */
  readonly term: number;
  /** The approximate size of the keys and values. Older senders omit it. */
  readonly sizeBytes?: number;
  /** The `memoryBytes` of the sender's state machine, if any. Set it only with `sizeBytes`. */
  readonly memoryBytes?: number | undefined;
}

export type SnapshotPart =
  | { readonly type: 'entries'; readonly entries: readonly EngineEntry[] }
  | { readonly type: 'end'; readonly entries: number };

const FORMAT_VERSION = 1;
const CHUNK_NAME = utf8('snapshot chunk');
const HEADER_NAME = utf8('snapshot header');
const PART = { entries: 1, end: 2 } as const;

/** The target size of a chunk: small enough to be staged without stalling the store loop. */
export const CHUNK_BYTES_MAX = 512 * 1024;

export function encodeHeader(header: SnapshotHeader): Uint8Array {
  const writer = encodeShardMeta(new ByteWriter(192), header.meta);
  writer.u64(header.last.term).u64(header.last.index);
  writer.u64(header.from).u64(header.to).u64(header.term);
  if (header.sizeBytes !== undefined) writer.u64(header.sizeBytes);
  if (header.memoryBytes !== undefined) writer.u64(header.memoryBytes);
  return checksummedRecord(FORMAT_VERSION, HEADER_NAME, writer.finish());
}

/** Throws CorruptRecordError or DecodeError. */
export function decodeHeader(bytes: Uint8Array): SnapshotHeader {
  const reader = readerOf(HEADER_NAME, bytes);
  return {
    meta: decodeShardMeta(reader),
    last: { term: reader.u64(), index: reader.u64() },
    from: reader.u64(),
    to: reader.u64(),
    term: reader.u64(),
    ...(reader.remaining() > 0 && { sizeBytes: reader.u64() }),
    ...(reader.remaining() > 0 && { memoryBytes: reader.u64() }),
  };
}

export function encodePart(part: SnapshotPart): Uint8Array {
  const writer = recordWriter(FORMAT_VERSION, sizeOf(part)).u8(PART[part.type]);
  if (part.type === 'end') writer.u64(part.entries);
  else {
    writer.u32(part.entries.length);
    for (const entry of part.entries) writer.bytes(entry.key).bytes(entry.value);
  }
  return finishRecord(CHUNK_NAME, writer);
}

/** The exact encoded size. Growing the buffer would copy the chunk and double the garbage. */
function sizeOf(part: SnapshotPart): number {
  if (part.type === 'end') return 1 + 8;
  const sizes = part.entries.map(({ key, value }) => 4 + key.length + 4 + value.length);
  return sizes.reduce((sum, size) => sum + size, 1 + 4);
}

/** Throws CorruptRecordError or DecodeError. */
export function decodePart(bytes: Uint8Array): SnapshotPart {
  const reader = readerOf(CHUNK_NAME, bytes);
  const kind = reader.u8();
  if (kind === PART.end) return { type: 'end', entries: reader.u64() };
  if (kind !== PART.entries) throw new DecodeError(`Unknown snapshot part ${kind}`);
  const entries: EngineEntry[] = [];
  const count = reader.u32();
  for (let read = 0; read < count; read += 1) {
    entries.push({ key: reader.bytes(), value: reader.bytes() });
  }
  return { type: 'entries', entries };
}

function readerOf(name: Uint8Array, bytes: Uint8Array): ByteReader {
  const { version, payload } = openRecord(name, bytes);
  if (version !== FORMAT_VERSION) throw new DecodeError(`Unknown snapshot version ${version}`);
  return new ByteReader(payload);
}
