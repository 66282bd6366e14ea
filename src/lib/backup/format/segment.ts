// A segment holds consecutive changes of one keyspace, and the times at which it had some of its
// revisions. docs/internals/backup-format.md is the specification.

import { comparePositions, positionAfter } from '../../api/keyspace/change-service.ts';
import type { KeyspaceKey, KeyspaceLease } from '../../api/keyspace/keyspace-service.ts';
import { ByteReader, ByteWriter, DecodeError, readList } from '../../kernel/byte-codec.ts';
import { concatBytes, equalBytes, utf8 } from '../../kernel/bytes.ts';
import type { Random } from '../../kernel/random.ts';
import { corruptObject } from '../backup-error.ts';
import type { BackupKey } from './backup-key.ts';
import { CHUNK_BYTES_MAX, encodeChunk, unsealFrame } from './chunk.ts';
import {
  decodeKeyspaceKeys,
  decodeKeyspaceLeases,
  encodeKeyspaceLeases,
} from './keyspace-entries.ts';
import type { Mark } from './manifest-scope.ts';
import { type SegmentName, segmentObject } from './object-names.ts';
import { decompress } from './zstd.ts';

const SIZE_BYTES = 4;

export interface Segment {
  /** Whether the segment starts at a full backup, instead of continuing another segment. */
  readonly isFirst: boolean;
  /** At least one, oldest first. */
  readonly marks: readonly Mark[];
  /** The leases of the changed keys, except those that had ended when the changes were read. */
  readonly leases: readonly KeyspaceLease[];
  /** Oldest first. A deletion has version 0. */
  readonly changes: readonly KeyspaceKey[];
}

/** `pages` are the changes, from `encodeKeyspaceKeys`. */
export function encodeSegment(
  segment: Omit<Segment, 'changes'> & { readonly pages: readonly Uint8Array[] },
  options: {
    readonly object: string;
    readonly key: BackupKey | undefined;
    readonly random: Random;
  },
): Uint8Array {
  const { isFirst, marks, leases, pages } = segment;
  const writer = new ByteWriter(1024).bytes(utf8(options.object)).bool(isFirst).u32(marks.length);
  for (const { revision, at } of marks) writer.u64(revision).u64(at);
  const content = concatBytes(writer.bytes(encodeKeyspaceLeases(leases)).finish(), ...pages);
  const size = new ByteWriter(SIZE_BYTES).u32(content.length).finish();
  return concatBytes(size, encodeChunk(content, { ...options, id: options.object }));
}

/** Also checks that the content matches the segment's name. Throws BackupError. */
export function decodeSegment(
  stored: Uint8Array,
  { name, key }: { readonly name: SegmentName; readonly key: BackupKey | undefined },
): Segment {
  const object = segmentObject(name);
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
    const segment = {
      isFirst: reader.bool(),
      marks: readList(reader, () => ({ revision: reader.u64(), at: reader.u64() })),
      leases: decodeKeyspaceLeases(reader.bytes()),
      changes: decodeKeyspaceKeys(reader.rest()),
    };
    if (!isContinuous(segment.changes, name)) throw new DecodeError('it lacks a revision');
    const [first, last] = [segment.marks[0], segment.marks.at(-1)];
    if (first?.at !== name.firstAt || last?.at !== name.lastAt) {
      throw new DecodeError('its times do not match its name');
    }
    if (comparePositions(positionAfter(last.revision), name.to) > 0) {
      throw new DecodeError('it has the time of a later revision');
    }
    return segment;
  } catch (error) {
    throw error instanceof DecodeError ? corruptObject(object, error.message) : error;
  }
}

/** Whether the changes lead from one position to the other. Every revision has at least one. */
export function isContinuous(
  changes: readonly KeyspaceKey[],
  { from, to }: Pick<SegmentName, 'from' | 'to'>,
): boolean {
  let { revision, subRevision } = from;
  for (const { modRevision } of changes) {
    if (modRevision === revision + 1 && subRevision > 0) [revision, subRevision] = [modRevision, 0];
    if (modRevision !== revision) return false;
    subRevision += 1;
  }
  const isAtEnd = subRevision > 0 && comparePositions(positionAfter(revision), to) === 0;
  return isAtEnd || comparePositions({ revision, subRevision }, to) === 0;
}
