// The names of the objects in a location. Anything with another name is not ours.

import type { ChangePosition } from '../../api/keyspace/change-service.ts';
import { assert } from '../../kernel/assert.ts';
import { toHex } from '../../kernel/bytes.ts';
import { formatTime, parseTime } from '../../kernel/clock.ts';
import { generateBytes, type Random } from '../../kernel/random.ts';

export const MANIFESTS = 'backups/';
export const CHUNKS = 'chunks/';
export const CHANGES = 'changes/';
export const LOCKS = 'locks/';

export interface LockName {
  /** `read` and `restore` locks name one backup. A `restore` lock outlasts a failed command. */
  readonly kind: 'create' | 'prune' | 'read' | 'restore';
  /** The backup that a reader's lock protects. */
  readonly backup?: string;
}

/** The folder of one sequence of changes of a keyspace. */
export interface Timeline {
  readonly name: string;
  /** 16 hex digits. */
  readonly timelineId: string;
}

export interface SegmentSpan {
  readonly from: ChangePosition;
  /** Exclusive. */
  readonly to: ChangePosition;
  /** The first and the last time at which the segment records the keyspace's revision. */
  readonly firstAt: number;
  readonly lastAt: number;
}

export interface SegmentName extends SegmentSpan {
  readonly object: string;
  readonly format: 5 | 7;
}

export interface ConfigName {
  readonly object: string;
  /** The time of the first mark with this config. */
  readonly at: number;
  readonly tag: string;
}

const IN_TIMELINE = '^changes/[^/]+/[0-9a-f]{16}/';
const [FROM, TO] = ['from', 'to'].map(
  (end) => String.raw`(?<${end}>\d{16})\.(?<${end}Sub>\d{1,15})`,
);
const [FIRST, LAST] = ['first', 'last'].map((end) => String.raw`(?<${end}>\d{1,14})`);
const SEGMENT_5 = new RegExp(`${IN_TIMELINE}${FROM}-${TO}-${FIRST}-${LAST}-[0-9a-f]{8}$`);
const SEGMENT_7 = new RegExp(`${IN_TIMELINE}${TO}-${LAST}-${FROM}-${FIRST}-[0-9a-f]{8}$`);
const CONFIG = new RegExp(String.raw`${IN_TIMELINE}config-(\d{14})-([0-9a-f]{16})$`);
const DELETION = new RegExp(String.raw`${IN_TIMELINE}deleted-(\d{14})$`);
const BACKUP_NAME = /^\d{8}T\d{6}\.\d{3}Z-[0-9a-f]{8}$/;
const DIGEST = /^[0-9a-f]{64}$/;
const LOCK = /^locks\/(?<kind>[a-z]+)-(?:(?<backup>.+)-)?[0-9a-f]{16}$/;
const CORRUPT_SUFFIX = '.corrupt';
const TEMPORARY_SUFFIX = /\.tmp-[0-9a-f]{16}$/;

/** Names sort by time. The random part separates backups of the same millisecond. */
export function newBackupName(takenAt: number, random: Random): string {
  return `${formatTime(takenAt).replaceAll(/[-:]/g, '')}-${toHex(generateBytes(random, 4))}`;
}

/** A name with an impossible date counts as the newest. */
export function timeOfBackup(name: string): number {
  const time = parseTime(
    name.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(.+Z)-.+$/, '$1-$2-$3:$4:$5'),
  );
  return time ?? Number.POSITIVE_INFINITY;
}

export function isBackupName(text: string): boolean {
  return BACKUP_NAME.test(text);
}

export function isChunkId(text: string): boolean {
  return DIGEST.test(text);
}

export function manifestObject(name: string): string {
  assert(isBackupName(name), () => `${JSON.stringify(name)} is not a backup name`);
  return `${MANIFESTS}${name}.json`;
}

export function chunkObject(id: string): string {
  assert(isChunkId(id), () => `${JSON.stringify(id)} is not a chunk id`);
  return `${CHUNKS}${id.slice(0, 2)}/${id}`;
}

/** An empty object that says that a prune has found the chunk corrupt. */
export function corruptionObject(id: string): string {
  return `${chunkObject(id)}${CORRUPT_SUFFIX}`;
}

export function newTimelineId(random: Random): string {
  return toHex(generateBytes(random, 8));
}

export function timelinePrefix({ name, timelineId }: Timeline): string {
  return `${CHANGES}${name}/${timelineId}/`;
}

/** The random part lets two processes that save the same changes write different objects. */
export function newSegmentObject(timeline: Timeline, span: SegmentSpan, random: Random): string {
  const start = formatPoint(span.from, span.firstAt);
  return `${segmentBound(timeline, span.to, span.lastAt)}-${start}-${toHex(generateBytes(random, 4))}`;
}

/** Names sort by their end, so the segments that end here or later are listed after this name. */
export function segmentBound(timeline: Timeline, to: ChangePosition, lastAt: number): string {
  return `${timelinePrefix(timeline)}${formatPoint(to, lastAt)}`;
}

/** The configs and the deletions of a timeline are listed after this name, and no segment is. */
export function afterSegments(timeline: Timeline): string {
  return `${timelinePrefix(timeline)}a`;
}

export function segmentNameOf(object: string): SegmentName | undefined {
  const current = SEGMENT_7.exec(object);
  const parts = (current ?? SEGMENT_5.exec(object))?.groups;
  if (parts === undefined) return undefined;
  return {
    object,
    format: current === null ? 5 : 7,
    from: { revision: Number(parts['from']), subRevision: Number(parts['fromSub']) },
    to: { revision: Number(parts['to']), subRevision: Number(parts['toSub']) },
    firstAt: Number(parts['first']),
    lastAt: Number(parts['last']),
  };
}

export function configObject(timeline: Timeline, { at, tag }: Omit<ConfigName, 'object'>): string {
  return `${timelinePrefix(timeline)}config-${padded(at, 14)}-${tag}`;
}

export function configNameOf(object: string): ConfigName | undefined {
  const [, at, tag] = CONFIG.exec(object) ?? [];
  return tag === undefined ? undefined : { object, at: Number(at), tag };
}

/** An empty object that says when the follower found the keyspace deleted. */
export function deletionObject(timeline: Timeline, followedMs: number): string {
  return `${timelinePrefix(timeline)}deleted-${padded(followedMs, 14)}`;
}

export function deletionTimeOf(object: string): number | undefined {
  const [, followedMs] = DELETION.exec(object) ?? [];
  return followedMs === undefined ? undefined : Number(followedMs);
}

export function newLockId(random: Random): string {
  return toHex(generateBytes(random, 8));
}

/** The id has 16 hex digits. */
export function lockObject({ kind, backup }: LockName, id: string): string {
  return `${LOCKS}${kind}-${backup === undefined ? '' : `${backup}-`}${id}`;
}

/** Where a store without atomic writes prepares the object. */
export function newTemporaryObject(object: string, random: Random): string {
  return `${object}.tmp-${toHex(generateBytes(random, 8))}`;
}

export function backupNameOf(object: string): string | undefined {
  const name = object.slice(MANIFESTS.length, -'.json'.length);
  return isBackupName(name) && manifestObject(name) === object ? name : undefined;
}

export function chunkIdOf(object: string): string | undefined {
  const id = object.slice(-64);
  return isChunkId(id) && chunkObject(id) === object ? id : undefined;
}

export function corruptChunkIdOf(object: string): string | undefined {
  if (!object.endsWith(CORRUPT_SUFFIX)) return undefined;
  return chunkIdOf(object.slice(0, -CORRUPT_SUFFIX.length));
}

export function lockNameOf(object: string): LockName | undefined {
  const { kind, backup } = LOCK.exec(object)?.groups ?? {};
  if (backup === undefined) return kind === 'create' || kind === 'prune' ? { kind } : undefined;
  const isReaderLock = kind === 'read' || kind === 'restore';
  return isReaderLock && isBackupName(backup) ? { kind, backup } : undefined;
}

export function isTemporaryObject(object: string): boolean {
  const target = object.replace(TEMPORARY_SUFFIX, '');
  if (target === object) return false;
  return [
    backupNameOf,
    chunkIdOf,
    corruptChunkIdOf,
    segmentNameOf,
    configNameOf,
    deletionTimeOf,
    lockNameOf,
  ].some((parse) => parse(target) !== undefined);
}

function formatPoint({ revision, subRevision }: ChangePosition, at: number): string {
  return `${padded(revision, 16)}.${subRevision}-${padded(at, 14)}`;
}

function padded(number: number, digits: number): string {
  return String(number).padStart(digits, '0');
}
