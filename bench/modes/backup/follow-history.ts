// Fills a bucket with what a continuous backup of a busy keyspace leaves after a week. All objects
// are valid, but a segment is encoded only when it is read, and a chunk has only one key.

import {
  epochAt,
  type KeyspaceHead,
  positionAfter,
} from '../../../src/lib/api/keyspace/change-service.ts';
import { DEFAULT_KEYSPACE_SETTINGS } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { EMPTY_POLICY } from '../../../src/lib/auth/policy.ts';
import { type Chunk, chunkIdFor, encodeChunk } from '../../../src/lib/backup/format/chunk.ts';
import { encodeKeyspaceKeys } from '../../../src/lib/backup/format/keyspace-entries.ts';
import { encodeManifest } from '../../../src/lib/backup/format/manifest.ts';
import { ALL_KEYS, withEnds } from '../../../src/lib/backup/format/manifest-body.ts';
import {
  chunkObject,
  manifestObject,
  newBackupName,
  newSegmentObject,
  newTimelineId,
  type SegmentSpan,
  type Timeline,
} from '../../../src/lib/backup/format/object-names.ts';
import { encodeSegment } from '../../../src/lib/backup/format/segment.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { generateBytes, SeededRandom, SystemRandom } from '../../../src/lib/kernel/random.ts';
import type { Series, SlowBucket } from './slow-bucket.ts';

export const SCHEDULE = 'bench';
export const FULL_BACKUPS = 8;
/** Each segment has one revision. */
export const SEGMENTS_PER_DAY = 20_000;
/** The newest full backup is almost a day old, which is the worst case for a restart. */
export const SEGMENTS = FULL_BACKUPS * SEGMENTS_PER_DAY - 1000;
const DAY_MS = 86_400_000;
const SEGMENT_MS = DAY_MS / SEGMENTS_PER_DAY;
/** The full backups of a busy keyspace share none. */
const CHUNKS_PER_BACKUP = 20;

/** A timeline that ends at `head`. Its points are numbered by the segments before them. */
interface History extends Timeline {
  readonly head: KeyspaceHead;
}

const random = new SystemRandom();

export function addHistory(bucket: SlowBucket, name: string, head: KeyspaceHead): Timeline {
  const history = { name, timelineId: newTimelineId(random), head };
  for (let day = 0; day < FULL_BACKUPS; day += 1)
    addBackup(bucket, history, day * SEGMENTS_PER_DAY);
  bucket.addSeries(segmentsOf(history));
  return history;
}

function markAt({ head }: History, point: number) {
  const before = SEGMENTS - point;
  const configTag = must(head.configTag, 'A head must have a config tag');
  return { revision: head.revision - before, at: head.at - before * SEGMENT_MS, configTag };
}

function addBackup(bucket: SlowBucket, history: History, point: number): void {
  const { name, timelineId, head } = history;
  const { revision, at, configTag } = markAt(history, point);
  const chunks = Array.from({ length: CHUNKS_PER_BACKUP }, (_, index): Omit<Chunk, 'end'> => {
    const [key, value] = [Uint8Array.of(index), generateBytes(random, 16)];
    const revisions = { createRevision: revision, modRevision: revision, version: 1 };
    const content = encodeKeyspaceKeys([{ key, value, lease: 0n, ...revisions }]);
    const id = chunkIdFor(content, undefined);
    const stored = encodeChunk(content, { id, key: undefined, random });
    bucket.put(chunkObject(id), stored, at);
    const sizes = { sizeBytes: content.length, storedBytes: stored.length };
    return { id, start: key, keys: 1, hasTtls: false, ...sizes };
  });
  const epoch = must(epochAt(head.epochs ?? [], revision), 'A revision must have an epoch');
  const content = { chunks: withEnds(chunks, ALL_KEYS), leaseChunks: [] };
  const backup = {
    name: newBackupName(at, random),
    clusterId: head.clusterId,
    instanceId: head.instanceId,
    takenAt: at,
    isPerShard: false,
    schedule: SCHEDULE,
    onlyKeyspaces: [{ name, historyId: head.historyId, revision, at }],
    continuous: {
      timelineId,
      epoch,
      configTag,
      followedMs: point * SEGMENT_MS,
      fullEveryMs: DAY_MS,
    },
    shards: [],
    keyspaces: [{ name, revision, config: DEFAULT_KEYSPACE_SETTINGS, ...content }],
    policy: EMPTY_POLICY,
  };
  bucket.put(manifestObject(backup.name), encodeManifest(backup, { key: undefined, random }), at);
}

function segmentsOf(history: History): Series {
  const spanAt = (index: number): SegmentSpan => {
    const [first, last] = [markAt(history, index), markAt(history, index + 1)];
    const [from, to] = [positionAfter(first.revision), positionAfter(last.revision)];
    return { from, to, firstAt: first.at, lastAt: last.at };
  };
  const nameAt = (index: number): string =>
    newSegmentObject(history, spanAt(index), new SeededRandom(1));
  const bytesAt = (index: number): Uint8Array => {
    const marks = [markAt(history, index), markAt(history, index + 1)];
    const { revision } = spanAt(index).from;
    const revisions = { createRevision: revision, modRevision: revision, version: 1 };
    const change = { key: utf8(`${revision}`), value: EMPTY, lease: 0n, ...revisions };
    const segment = {
      followedMs: (index + 1) * SEGMENT_MS,
      gaplessFrom: markAt(history, 0).at,
      epochs: history.head.epochs ?? [],
      marks,
      leases: [],
      pages: [encodeKeyspaceKeys([change])],
    };
    return encodeSegment(segment, { object: nameAt(index), key: undefined, random });
  };
  return {
    length: SEGMENTS,
    nameAt,
    bytesAt,
    modifiedAt: (index) => markAt(history, index + 1).at,
  };
}
