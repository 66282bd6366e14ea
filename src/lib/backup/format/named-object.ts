// The stored form of a segment or a config: compressed and perhaps encrypted like a chunk. It holds
// its own name, so that nobody can rename it unnoticed.

import { ByteReader, ByteWriter, DecodeError } from '../../kernel/byte-codec.ts';
import { concatBytes, equalBytes, utf8 } from '../../kernel/bytes.ts';
import type { Random } from '../../kernel/random.ts';
import { corruptObject } from '../backup-error.ts';
import type { BackupKey } from './backup-key.ts';
import { CHUNK_BYTES_MAX, encodeChunk, unsealFrame } from './chunk.ts';
import { decompress } from './zstd.ts';

const SIZE_BYTES = 4;

export interface Sealing {
  readonly object: string;
  readonly key: BackupKey | undefined;
  readonly random: Random;
}

export function encodeNamedObject(parts: readonly Uint8Array[], sealing: Sealing): Uint8Array {
  const content = concatBytes(new ByteWriter(256).bytes(utf8(sealing.object)).finish(), ...parts);
  const size = new ByteWriter(SIZE_BYTES).u32(content.length).finish();
  return concatBytes(size, encodeChunk(content, { ...sealing, id: sealing.object }));
}

/** `read` may throw DecodeError. Throws BackupError. */
export function decodeNamedObject<Value>(
  stored: Uint8Array,
  { object, key }: Omit<Sealing, 'random'>,
  read: (reader: ByteReader) => Value,
): Value {
  try {
    const outer = new ByteReader(stored);
    const size = outer.u32();
    const frame = unsealFrame(outer.rest(), { id: object, key });
    const content = decompress(frame, Math.min(size, CHUNK_BYTES_MAX));
    if (content.length !== size) throw new DecodeError('its size is wrong');
    const reader = new ByteReader(content);
    if (!equalBytes(reader.bytes(), utf8(object))) {
      throw new DecodeError('it was written under another name');
    }
    return read(reader);
  } catch (error) {
    throw error instanceof DecodeError ? corruptObject(object, error.message) : error;
  }
}
