// A segment holds consecutive changes of one keyspace, and the times at which it had some of its
// revisions. docs/internals/backup-format.md is the specification.

import { comparePositions, type Epoch, positionAfter } from '../../api/keyspace/change-service.ts';
import type { KeyspaceKey, KeyspaceLease } from '../../api/keyspace/keyspace-service.ts';
import { must } from '../../kernel/assert.ts';
import { type ByteReader, ByteWriter, DecodeError, readList } from '../../kernel/byte-codec.ts';
import { toHex } from '../../kernel/bytes.ts';
import type { BackupKey } from './backup-key.ts';
import {
  decodeKeyspaceKeys,
  decodeKeyspaceLeases,
  encodeKeyspaceLeases,
} from './keyspace-entries.ts';
import type { Mark } from './manifest-scope.ts';
import { decodeNamedObject, encodeNamedObject, type Sealing } from './named-object.ts';
import type { SegmentName, SegmentSpan } from './object-names.ts';

const ID_BYTES = 8;

export interface Segment extends Progress {
  /** In format 5, a segment that starts at a full backup may follow a gap. */
  readonly mayFollowGap: boolean;
  /** At least one, oldest first. */
  readonly marks: readonly Mark[];
  /** The leases of the changed keys, except those that had ended when the changes were read. */
  readonly leases: readonly KeyspaceLease[];
  /** Oldest first. A deletion has version 0. */
  readonly changes: readonly KeyspaceKey[];
}

/** What format 5 lacks. */
interface Progress {
  /** See `Continuity`. */
  readonly followedMs: number;
  /** The start of the period without a gap that the segment's marks extend. */
  readonly gaplessFrom: number;
  /** The epochs of its marks and its changes, and of the revision that it continues. */
  readonly epochs: readonly Epoch[];
}

/** `pages` are the changes, from `encodeKeyspaceKeys`. */
export function encodeSegment(
  segment: Omit<Segment, 'changes' | 'mayFollowGap'> & { readonly pages: readonly Uint8Array[] },
  sealing: Sealing,
): Uint8Array {
  const { followedMs, gaplessFrom, epochs, marks, leases, pages } = segment;
  const writer = new ByteWriter(1024).u64(followedMs).u64(gaplessFrom).u32(epochs.length);
  for (const { id, revision } of epochs) writer.raw(Buffer.from(id, 'hex')).u64(revision);
  writer.u32(marks.length);
  for (const { revision, at, configTag } of marks) {
    const tag = must(configTag, 'A new mark must have a config');
    writer.u64(revision).u64(at).raw(Buffer.from(tag, 'hex'));
  }
  const head = writer.bytes(encodeKeyspaceLeases(leases)).finish();
  return encodeNamedObject([head, ...pages], sealing);
}

/** Also checks that the content matches the segment's name. Throws BackupError. */
export function decodeSegment(
  stored: Uint8Array,
  { name, key }: { readonly name: SegmentName; readonly key: BackupKey | undefined },
): Segment {
  return decodeNamedObject(stored, { object: name.object, key }, (reader) => {
    const segment = {
      ...(name.format === 5 ? readHead5(reader, name) : readHead(reader)),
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
  });
}

/** Whether the changes lead from one position to the other. Every revision has at least one. */
export function isContinuous(
  changes: readonly KeyspaceKey[],
  { from, to }: Pick<SegmentSpan, 'from' | 'to'>,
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

type Head = Omit<Segment, 'leases' | 'changes'>;

function readHead(reader: ByteReader): Head {
  const id = (): string => toHex(reader.raw(ID_BYTES));
  return {
    mayFollowGap: false,
    followedMs: reader.u64(),
    gaplessFrom: reader.u64(),
    epochs: readList(reader, () => ({ id: id(), revision: reader.u64() })),
    marks: readList(reader, () => ({ revision: reader.u64(), at: reader.u64(), configTag: id() })),
  };
}

function readHead5(reader: ByteReader, { firstAt }: SegmentSpan): Head {
  const mayFollowGap = reader.bool();
  const marks = readList(reader, () => ({ revision: reader.u64(), at: reader.u64() }));
  return { mayFollowGap, followedMs: 0, gaplessFrom: firstAt, epochs: [], marks };
}
