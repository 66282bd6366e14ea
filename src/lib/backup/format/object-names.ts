// The names of the objects in a location. Anything with another name is not ours.

import type { ChangePosition } from '../../api/keyspace/change-service.ts';
import { isKeyspaceName } from '../../api/keyspace/keyspace-name.ts';
import { assert } from '../../kernel/assert.ts';
import { toHex } from '../../kernel/bytes.ts';
import { formatTime } from '../../kernel/clock.ts';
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

/** Identifies one lifetime of a keyspace, from its creation to its deletion. */
export interface History {
  readonly name: string;
  readonly historyId: string;
}

export interface SegmentName extends History {
  readonly from: ChangePosition;
  /** Exclusive. */
  readonly to: ChangePosition;
  /** The first and the last time at which the segment records the keyspace's revision. */
  readonly firstAt: number;
  readonly lastAt: number;
  /** A random id, so that two processes that back up the same changes write different objects. */
  readonly id: string;
}

const SEGMENT =
  /^changes\/([^/]+)\/([0-9a-f]{16})\/(\d+\.\d+-\d+\.\d+-\d{1,14}-\d{1,14})-([0-9a-f]{8})$/;
const BACKUP_NAME = /^\d{8}T\d{6}\.\d{3}Z-[0-9a-f]{8}$/;
const DIGEST = /^[0-9a-f]{64}$/;
const LOCK = /^locks\/(?<kind>[a-z]+)-(?:(?<backup>.+)-)?[0-9a-f]{16}$/;
const TEMPORARY_SUFFIX = /\.tmp-[0-9a-f]{16}$/;

/** Names sort by time. The random part separates backups of the same millisecond. */
export function newBackupName(takenAt: number, random: Random): string {
  return `${formatTime(takenAt).replaceAll(/[-:]/g, '')}-${toHex(generateBytes(random, 4))}`;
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

export function historyPrefix({ name, historyId }: History): string {
  return `${CHANGES}${name}/${historyId}/`;
}

export function newSegmentId(random: Random): string {
  return toHex(generateBytes(random, 4));
}

/** Names sort by their first revision, so a listing in order misses only the newest segments. */
export function segmentObject(segment: SegmentName): string {
  const { from, to, firstAt, lastAt, id } = segment;
  const positions = [from, to].map(
    ({ revision, subRevision }) => `${String(revision).padStart(16, '0')}.${subRevision}`,
  );
  return `${historyPrefix(segment)}${[...positions, firstAt, lastAt, id].join('-')}`;
}

export function segmentNameOf(object: string): SegmentName | undefined {
  const [, name = '', historyId = '', numbers = '', id = ''] = SEGMENT.exec(object) ?? [];
  const [
    revision = 0,
    subRevision = 0,
    toRevision = 0,
    toSubRevision = 0,
    firstAt = 0,
    lastAt = 0,
  ] = numbers.split(/[.-]/).map(Number);
  const [from, to] = [
    { revision, subRevision },
    { revision: toRevision, subRevision: toSubRevision },
  ];
  const segment = { name, historyId, from, to, firstAt, lastAt, id };
  return isKeyspaceName(name) && segmentObject(segment) === object ? segment : undefined;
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

export function lockNameOf(object: string): LockName | undefined {
  const { kind, backup } = LOCK.exec(object)?.groups ?? {};
  if (backup === undefined) return kind === 'create' || kind === 'prune' ? { kind } : undefined;
  const isReaderLock = kind === 'read' || kind === 'restore';
  return isReaderLock && isBackupName(backup) ? { kind, backup } : undefined;
}

export function isTemporaryObject(object: string): boolean {
  const target = object.replace(TEMPORARY_SUFFIX, '');
  if (target === object) return false;
  return [backupNameOf, chunkIdOf, segmentNameOf, lockNameOf].some(
    (parse) => parse(target) !== undefined,
  );
}
