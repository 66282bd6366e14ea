// Recognizes a restore that must not be tried again, because only its user can correct it.
//
// The Job has no podFailurePolicy for this. An exit code does not tell a corrupt backup from a full
// disk, or an old moment from one that is about to be saved. And a Job with a policy never replaces
// a pod on an unreachable Node.

import { formatTime, parseTime } from '../../lib/kernel/clock.ts';
import { part, text } from '../cluster/spec-fields.ts';
import type { Job } from '../kube/objects.ts';
import type { BackupWorld, ObjectPatch } from './backup-world.ts';
import { exitOf, newestOf, podsOf, timeOf } from './job-outcome.ts';
import { keyspaceNameOf, type MatrixKVRestore } from './resources.ts';

type World = BackupWorld<MatrixKVRestore>;

/** mkv's exit codes for something missing or a failed precondition, and for bad input. */
const EXIT_CODES = { notFound: 1, usage: 2 };
/** Error codes that share their exit codes with transient failures. */
const PERMANENT_CODES: ReadonlySet<unknown> = new Set([
  'BACKUP_CORRUPT',
  'STORAGE_DENIED',
  'UNSUPPORTED',
]);
/** The error codes of S3 for a token that the next pod may find renewed in its Secret. */
const EXPIRED_TOKEN = /\b(ExpiredToken|TokenRefreshRequired)\b/;
/** Holds a rejected `at`, because neither the status nor the time of a field is permanent. */
const REJECTED_ANNOTATION = 'matrixkv.io/rejected-at';
/** Kubernetes truncates its times to seconds, and the user's clock may be slightly ahead. */
const CLOCK_SLACK_MS = 2_000;
/** How long a continuous backup may take to cover a moment. It saves an idle keyspace rarely. */
const SAVE_MS = { at: 90_000, atRevision: 10_000 };

/** Why `spec.at` is a mistake, if it was in the future when it was set. */
export function describeFutureMoment(world: World): string | undefined {
  const at = momentOf(world.resource);
  if (at === undefined) return undefined;
  const isFuture = at > whenSet('at', world) + CLOCK_SLACK_MS;
  if (!isFuture && !isRejected(world.resource)) return undefined;
  return `nothing was changed, because spec.at (${formatTime(at)}) was in the future when it was set: check its time zone, or omit it to restore everything that was saved`;
}

/** Keeps a restore that has failed with a future `at` from running once that time has passed. */
export function recordFutureMoment(world: World): readonly ObjectPatch[] {
  const { resource } = world;
  if (isRejected(resource) || describeFutureMoment(world) === undefined) return [];
  const annotations = { [REJECTED_ANNOTATION]: String(resource.spec?.['at']) };
  return [{ object: resource, metadata: { annotations } }];
}

function isRejected(resource: MatrixKVRestore): boolean {
  const rejected = parseTime(resource.metadata.annotations?.[REJECTED_ANNOTATION] ?? '');
  return rejected !== undefined && rejected === momentOf(resource);
}

/** Whether the Job's last attempt has failed in a way that the next one would repeat. */
export function hasFailedPermanently(job: Job, world: World): boolean {
  const pod = newestOf(podsOf(job, world));
  const exit = pod && exitOf(pod);
  if (exit === undefined || pod === undefined) return false;
  const { code: errorCode = 'NOT_FOUND', error } = exit.result;
  if (errorCode === 'STORAGE_DENIED' && EXPIRED_TOKEN.test(String(error))) return false;
  // Its exit code differs once mkv has written something, as for a replacement above the quota.
  if (errorCode === 'PRECONDITION_FAILED' && keyspaceNameOf(world.resource)) return true;
  if (exit.code === EXIT_CODES.usage || PERMANENT_CODES.has(errorCode)) return true;
  // Node.js also exits with 1 when it crashes.
  if (exit.code !== EXIT_CODES.notFound || error === undefined) return false;
  return errorCode !== 'NOT_FOUND' || timeOf(pod.metadata.creationTimestamp) >= savedBy(world);
}

/** Until this time, a continuous backup that works may not have saved the moment yet. */
function savedBy(world: World): number {
  const { resource } = world;
  if (resource.spec?.['atRevision'] !== undefined)
    return whenSet('atRevision', world) + SAVE_MS.atRevision;
  const at = momentOf(resource);
  return at === undefined || describeFutureMoment(world) !== undefined ? 0 : at + SAVE_MS.at;
}

/** Takes the time from the API server, because the operator may have been down. */
function whenSet(field: keyof typeof SAVE_MS, { resource, now }: World): number {
  const { generation = 1, creationTimestamp, managedFields = [] } = resource.metadata;
  // Each owner of the field has written the resource when the field was set, or later.
  const owners = managedFields.filter(
    ({ fieldsV1 = {} }) => `f:${field}` in part(fieldsV1, 'f:spec'),
  );
  const times = generation <= 1 ? [creationTimestamp] : owners.map(({ time }) => time);
  const known = times.flatMap((time) => parseTime(time ?? '') ?? []);
  return known.length > 0 ? Math.min(...known) : now;
}

function momentOf({ spec = {} }: MatrixKVRestore): number | undefined {
  return parseTime(text(spec, 'at') ?? '');
}
