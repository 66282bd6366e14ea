// Derives what a Job has achieved from its conditions and from the termination messages of its
// pods, where mkv writes its result as JSON.

import { formatTime, parseTime } from '../../lib/kernel/clock.ts';
import { type JsonObject, parseObjectOrEmpty } from '../../lib/kernel/json-reader.ts';
import { isControlledBy } from '../cluster/ownership.ts';
import { count, list, text } from '../cluster/spec-fields.ts';
import type { Condition, ContainerState, Job, Pod } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import type { BackupWorld } from './backup-world.ts';
import { MKV_CONTAINER } from './mkv-pod.ts';
import type { Failure, Success } from './resources.ts';

export type JobOutcome =
  | { readonly state: 'succeeded'; readonly success: Success }
  /** While the Job is active, `failure` describes an attempt that failed or cannot start. */
  | { readonly state: 'active' | 'failed'; readonly failure: Failure | undefined };

interface Exit {
  readonly code: number;
  readonly result: JsonObject;
  readonly finishedAt: string | undefined;
}

type Cause = Omit<Failure, 'job'>;

/** mkv exits with this code when it has written a backup that lacks some keyspaces. */
export const INCOMPLETE_EXIT_CODE = 11;
const SUCCESS_CODES = [0, INCOMPLETE_EXIT_CODE];

/** How long a pod may wait for its image, a volume or a new Node before that is a failure. */
export const START_MS = 120_000;
/** How long a sidecar gets to end by itself after mkv. */
const SIDECAR_MS = 30_000;
const MESSAGE_LENGTH_MAX = 2_000;

export function outcomeOf(job: Job, world: BackupWorld): JobOutcome {
  const { name } = job.metadata;
  const pods = podsOf(job, world);
  const success = successOf(job, { pods, now: world.now });
  if (success !== undefined) return { state: 'succeeded', success };
  const causes = pods.flatMap((pod) => causeOf(pod, world.now) ?? []);
  const previous = world.resource.status?.lastFailure;
  // A Job deletes its pods at the deadline, so only the status may still know the cause.
  const isSameJob = previous?.job === name && timeOf(previous.time) >= timeOf(createdAt(job));
  const known = isSameJob ? previous : undefined;
  const failed = failedCondition(job);
  if (failed === undefined) {
    const cause = latest(causes) ?? known ?? missingPod(job, { pods, now: world.now });
    return { state: 'active', failure: cause && { ...cause, job: name } };
  }
  const { reason = 'JobFailed', message = '', lastTransitionTime: time = createdAt(job) } = failed;
  const cause = latest(causes) ?? known;
  if (reason === 'BackoffLimitExceeded' && cause !== undefined) {
    return { state: 'failed', failure: { ...cause, job: name, time } };
  }
  if (known?.reason === reason) return { state: 'failed', failure: known };
  const explained = cause === undefined ? message : `${message}; ${cause.message}`;
  return { state: 'failed', failure: { job: name, time, reason, message: explained } };
}

function successOf(
  job: Job,
  { pods, now }: Pick<BackupWorld, 'pods' | 'now'>,
): Success | undefined {
  const failed = failedCondition(job);
  // The only rule of the failure policy matches an incomplete backup.
  const end = failed?.reason === 'PodFailurePolicy' ? failed : holding(job, 'Complete');
  const exit = pods
    .map((pod) => (end ? exitOf(pod) : exitBesideSidecar(pod, now)))
    .find((one) => one && SUCCESS_CODES.includes(one.code));
  if (end === undefined && exit === undefined) return undefined;
  const incomplete = end ? end === failed : exit?.code === INCOMPLETE_EXIT_CODE;
  return {
    job: job.metadata.name,
    completedAt: end?.lastTransitionTime ?? exit?.finishedAt ?? createdAt(job),
    ...backupIn(exit?.result ?? {}),
    ...(incomplete && { incomplete, ...missingIn(exit?.result ?? {}) }),
  };
}

/** The state of a Job does not follow mkv if a sidecar keeps running, or fails. */
export function exitBesideSidecar(pod: Pod, now: number): Exit | undefined {
  const exit = hasSidecar(pod) ? exitOf(pod) : undefined;
  const mayStillEnd =
    pod.status?.phase === 'Running' && now - timeOf(exit?.finishedAt) < SIDECAR_MS;
  return mayStillEnd ? undefined : exit;
}

export function hasSidecar({ status }: Pod): boolean {
  return status?.containerStatuses?.some(({ name }) => name !== MKV_CONTAINER) === true;
}

/** Whether the Job waits for a pod that cannot start, so that deleting it loses no work. */
export function cannotStart(job: Job, world: BackupWorld): boolean {
  const outcome = outcomeOf(job, world);
  if (outcome.state !== 'active' || outcome.failure?.reason !== 'PodNotStarted') return false;
  // The failure may come from an old status, so check that no pod has started since.
  const states = podsOf(job, world).map(stateOf);
  return !states.some((state) => state?.running || state?.terminated?.exitCode === 0);
}

export function podsOf(job: Job, { pods }: Pick<BackupWorld, 'pods'>): readonly Pod[] {
  return pods.filter((pod) => isControlledBy(pod, job));
}

/** Of several with the same time, the last in the list wins. */
export function newestOf(pods: readonly Pod[]): Pod | undefined {
  return pods.toSorted((a, b) => timeOf(createdAt(a)) - timeOf(createdAt(b))).at(-1);
}

/** Whether mkv runs, whatever a sidecar does. */
export function isRunning(pod: Pod): boolean {
  return stateOf(pod)?.running !== undefined;
}

/** Kubernetes sets FailureTarget at once, and Failed only when all pods have terminated. */
function failedCondition(job: Job): Condition | undefined {
  return holding(job, 'FailureTarget') ?? holding(job, 'Failed');
}

export function hasEnded(job: Job): boolean {
  return (holding(job, 'Complete') ?? failedCondition(job)) !== undefined;
}

export function holding(job: Job, type: string): Condition | undefined {
  const condition = conditionOf(job, type);
  return condition?.status === 'True' ? condition : undefined;
}

/** Returns the newest item. Of several with the same time, the last in the list wins. */
export function latest<T extends Cause | Success>(
  items: readonly (T | undefined)[],
): T | undefined {
  const time = (item: Cause | Success): number =>
    timeOf('time' in item ? item.time : item.completedAt);
  return items
    .filter((item) => item !== undefined)
    .sort((a, b) => time(a) - time(b))
    .at(-1);
}

export function timeOf(time: string | undefined): number {
  return parseTime(time ?? '') ?? 0;
}

export function describeSuccess({ job, name, keys, revision }: Success): string {
  if (name === undefined) return `Job ${job} completed`;
  return revision === undefined
    ? `backup ${name} with ${keys} keys`
    : `revision ${revision} with ${keys} keys, based on backup ${name}`;
}

export function describeIncomplete({ job, name, missingKeyspaces = [] }: Success): string {
  const subject = name === undefined ? `the backup of Job ${job}` : `backup ${name}`;
  const names = missingKeyspaces.join(', ') || 'see `mkv backup list`';
  return `${subject} lacks data that could not be read: ${names}`;
}

/** Returns mkv's exit code and JSON result, or undefined if mkv has not exited. */
export function exitOf(pod: Pod): Exit | undefined {
  const terminated = stateOf(pod)?.terminated;
  return (
    terminated && {
      code: terminated.exitCode,
      result: parseObjectOrEmpty(terminated.message ?? ''),
      finishedAt: terminated.finishedAt,
    }
  );
}

export function causeOf(pod: Pod, now: number): Cause | undefined {
  const { terminated, waiting, running } = stateOf(pod) ?? {};
  const time = terminated?.finishedAt ?? createdAt(pod);
  const cause = (reason: string, message: string): Cause => ({
    time,
    reason,
    message: message.slice(0, MESSAGE_LENGTH_MAX),
  });
  if (running !== undefined || SUCCESS_CODES.includes(terminated?.exitCode ?? -1)) {
    return undefined;
  }
  // The kubelet evicted or rejected the pod.
  if (pod.status?.phase === 'Failed' && pod.status.message !== undefined) {
    return cause('PodFailed', `pod ${pod.metadata.name}: ${pod.status.message}`);
  }
  if (terminated !== undefined) {
    // The exit of a deleted pod says nothing about why it was deleted.
    if (pod.metadata.deletionTimestamp !== undefined) return undefined;
    const { exitCode, reason, message = '' } = terminated;
    const detail = message.trim().slice(-MESSAGE_LENGTH_MAX / 2) || reason;
    const error = text(parseObjectOrEmpty(message), 'error');
    return cause('CommandFailed', error ?? `mkv exited with code ${exitCode}: ${detail}`);
  }
  const subject = `pod ${pod.metadata.name} cannot start`;
  if (waiting?.message !== undefined) {
    return cause('PodNotStarted', `${subject}: ${waiting.reason}: ${waiting.message}`);
  }
  if (now - timeOf(time) < START_MS) return undefined;
  // The kubelet reports a failed mount only as an event.
  const detail =
    conditionOf(pod, 'PodScheduled')?.message ??
    `it waits for a volume, Secret, ConfigMap or image: see ${describeCommand(pod)}`;
  return cause('PodNotStarted', `${subject}: ${detail}`);
}

/** A Job reports a pod that quota or admission rejects only as an event. */
export function missingPod(
  job: Job,
  { pods, now }: Pick<BackupWorld, 'pods' | 'now'>,
): Cause | undefined {
  const time = createdAt(job);
  const { failed = 0, succeeded = 0 } = job.status ?? {};
  if (pods.length + failed + succeeded > 0 || now - timeOf(time) < START_MS) return undefined;
  const message = `the Job has no pod: see ${describeCommand(job)}`;
  return { time, reason: 'PodNotStarted', message };
}

/** Parses mkv's JSON description of a backup. Returns `{}` if a required field is missing. */
export function backupIn(result: JsonObject): Partial<Success> {
  const name = text(result, 'name');
  const takenAt = parseTime(text(result, 'takenAt') ?? '');
  const oldest = parseTime(text(result, 'oldestTakenAt') ?? '');
  const keys = count(result, 'restoredKeys') ?? count(result, 'keys');
  const [sizeBytes, revision] = [count(result, 'sizeBytes'), count(result, 'revision')];
  if (name === undefined || takenAt === undefined) return {};
  if (keys === undefined || sizeBytes === undefined) return {};
  return {
    name,
    takenAt: formatTime(takenAt),
    ...(oldest !== undefined && { oldestTakenAt: formatTime(oldest) }),
    keys,
    sizeBytes,
    ...(revision !== undefined && { revision }),
  };
}

function missingIn(result: JsonObject): Partial<Success> {
  if (text(result, 'name') === undefined) return {};
  const missingKeyspaces = list(result, 'missingKeyspaces').map(String);
  return {
    ...(missingKeyspaces.length > 0 && { missingKeyspaces }),
    missingKeyspaceCount: count(result, 'missing') ?? missingKeyspaces.length,
  };
}

function stateOf({ status }: Pod): ContainerState | undefined {
  return status?.containerStatuses?.find(({ name }) => name === MKV_CONTAINER)?.state;
}

function createdAt({ metadata }: Job | Pod): string {
  return metadata.creationTimestamp ?? formatTime(0);
}

function describeCommand({ kind, metadata }: Job | Pod): string {
  return `kubectl describe ${kind.toLowerCase()} -n ${metadata.namespace} ${metadata.name}`;
}
