// Builds the CronJob or Deployment of a MatrixKVBackup, and the Job of a MatrixKVRestore.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { LABELS, MANAGER } from '../cluster/names.ts';
import { referenceTo } from '../cluster/ownership.ts';
import { part } from '../cluster/spec-fields.ts';
import { firstOwnerOf } from '../keyspace/resource.ts';
import { KINDS, type Kind } from '../kube/kube-client.ts';
import type { Job, KubeObject } from '../kube/objects.ts';
import { hashOf } from '../objects/hash.ts';
import { HASH_ANNOTATION, specHashOf } from '../objects/owned-object.ts';
import { INCOMPLETE_EXIT_CODE } from './job-outcome.ts';
import { MKV_CONTAINER, type MkvPodInput, mkvPod } from './mkv-pod.ts';
import { LOCATION_ANNOTATION, labelsOf, workloadName } from './names.ts';
import type {
  BackupSpec,
  ContinuousSpec,
  Resource,
  RestoreSpec,
  SharedBackupSpec,
} from './resources.ts';
import { locationOf } from './resources.ts';
import { restoreIdOf } from './restore-receipt.ts';
import { exclusionOf } from './restore-record.ts';

export interface WorkloadInput
  extends Pick<
    MkvPodInput,
    'cluster' | 'tenant' | 'accountPullSecrets' | 'imageRepository' | 'platformAssignsUserIds'
  > {
  readonly resource: Resource;
}

interface BackupInput extends WorkloadInput {
  readonly mayPrune: boolean;
}

/** On the Job of a restore: the hash of the resource's spec. */
const REQUEST_ANNOTATION = 'matrixkv.io/request-hash';

/** Restarts the pod of a continuous backup for new certificates, which it reads only at start. */
export const CERTIFICATES_ANNOTATION = 'matrixkv.io/certificates-hash';

/** Few retries are needed, because the next scheduled run tries again. */
const BACKUP_RETRIES = 2;
/** A lost pod also uses up a retry. The backoffs add up to about ten minutes. */
const RESTORE_RETRIES = 6;

export function backupCronJob(input: BackupInput, spec: BackupSpec): KubeObject {
  const { schedule } = spec;
  const onExitCodes = {
    containerName: MKV_CONTAINER,
    operator: 'In',
    values: [INCOMPLETE_EXIT_CODE],
  };
  const command = ['backup', 'create'];
  const template = mkvPod({ ...backupPod(input, spec), command });
  const annotations = {
    [HASH_ANNOTATION]: hashOf(template),
    [LOCATION_ANNOTATION]: locationOf(input.resource),
  };
  return workload(input.resource, {
    kind: KINDS.cronJob,
    spec: {
      schedule: schedule.expression,
      timeZone: schedule.timeZone,
      suspend: spec.isSuspended,
      concurrencyPolicy: 'Forbid',
      jobTemplate: {
        metadata: { labels: labelsOf(input.resource), annotations },
        spec: {
          activeDeadlineSeconds: spec.timeoutMs / 1000,
          backoffLimit: BACKUP_RETRIES,
          // Never retry an incomplete backup: each retry would push an old one out of retention.
          podFailurePolicy: { rules: [{ action: 'FailJob', onExitCodes }] },
          template,
        },
      },
    },
  });
}

export function followerDeployment(
  input: BackupInput & { readonly certificatesHash: string },
  spec: ContinuousSpec,
): KubeObject {
  const pod = backupPod(input, spec);
  const template = mkvPod({
    ...pod,
    command: ['backup', 'follow'],
    options: [...pod.options, `--full-every=${spec.fullEveryMs / 1000}s`],
    annotations: {
      [CERTIFICATES_ANNOTATION]: input.certificatesHash,
      [LOCATION_ANNOTATION]: locationOf(input.resource),
    },
    isService: true,
  });
  return workload(input.resource, {
    kind: KINDS.deployment,
    spec: followerSpec({ replicas: spec.isSuspended ? 0 : 1, labels: pod.labels, template }),
  });
}

export function followerSpec({
  replicas,
  labels,
  template,
}: {
  readonly replicas: number;
  readonly labels: JsonObject;
  readonly template: JsonObject;
}): JsonObject {
  return {
    replicas,
    selector: { matchLabels: labels },
    // The old pod must release its volume. Recreate would hang on a pod of an unreachable Node.
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
    template,
  };
}

function backupPod(input: BackupInput, spec: SharedBackupSpec): Omit<MkvPodInput, 'command'> {
  const { resource, mayPrune } = input;
  const options = [
    ...option('keep', mayPrune ? spec.keep : undefined),
    ...option('rate', spec.rate),
    ...option('keyspace', spec.keyspace),
    ...option('first-owner', spec.keyspace && firstOwnerOf(resource)),
  ];
  const schedule = resource.metadata.name;
  return { ...input, spec, options, labels: labelsOf(resource), schedule, isReadOnly: false };
}

/** The Job has no deadline, because a large restore may take any time. */
export function restoreJob(input: WorkloadInput, spec: RestoreSpec): KubeObject {
  const options = [
    // A retry must succeed if the previous pod was lost just after it finished the restore.
    '--skip-if-restored',
    ...option('backup', spec.backup),
    ...option('versions-above', spec.versionsAbove),
    ...(spec.skipsUsers ? ['--skip-users'] : []),
    ...keyspaceOptions(input.resource, spec),
    ...option('at', spec.at),
  ];
  const labels = { ...labelsOf(input.resource), ...exclusionOf(input.resource) };
  const command = ['restore'];
  const template = mkvPod({ ...input, spec, command, options, labels, isReadOnly: true });
  return workload(input.resource, {
    kind: KINDS.job,
    labels,
    spec: { backoffLimit: RESTORE_RETRIES, template },
    annotations: { [REQUEST_ANNOTATION]: hashOf(input.resource.spec) },
  });
}

function keyspaceOptions(resource: Resource, { keyspace }: RestoreSpec): readonly string[] {
  if (keyspace === undefined) return [];
  return [
    `--keyspace=${keyspace.name}`,
    `--restore-id=${restoreIdOf(resource)}`,
    ...option('as', keyspace.as),
    ...(keyspace.withUsers ? ['--with-users'] : []),
    ...(keyspace.replaces ? ['--replace'] : []),
    ...option('at-revision', keyspace.atRevision),
  ];
}

function option(name: string, value: string | number | undefined): readonly string[] {
  return value === undefined ? [] : [`--${name}=${value}`];
}

/** Whether a restore's Job has the current spec. A Job without a hash matches only generation 1. */
export function isForSpecOf({ metadata }: Job, resource: Resource): boolean {
  const hash = metadata.annotations?.[REQUEST_ANNOTATION];
  return hash === undefined
    ? (resource.metadata.generation ?? 1) <= 1
    : hash === hashOf(resource.spec);
}

/** Whether the CronJob would now create a different pod. False for a Job without a hash. */
export function isOutdatedRun(
  job: Job,
  cronJob: KubeObject & { readonly spec?: JsonObject },
): boolean {
  const metadata = part(part(cronJob.spec ?? {}, 'jobTemplate'), 'metadata');
  const hash = specHashOf(job);
  return hash !== undefined && hash !== part(metadata, 'annotations')[HASH_ANNOTATION];
}

/** By default, it has the name and the labels of the resource's main workload. */
export function workload(
  resource: KubeObject,
  {
    kind: { apiVersion, kind },
    name = workloadName(resource),
    labels = labelsOf(resource),
    spec,
    annotations,
  }: {
    readonly kind: Kind;
    readonly name?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly spec: JsonObject;
    readonly annotations?: Readonly<Record<string, string>>;
  },
): KubeObject & { readonly spec: JsonObject } {
  const metadata = {
    name,
    namespace: resource.metadata.namespace ?? 'default',
    labels: { ...labels, [LABELS.managedBy]: MANAGER },
    annotations: { ...annotations, [HASH_ANNOTATION]: hashOf(spec) },
    ownerReferences: [{ ...referenceTo(resource), controller: true }],
  };
  return { apiVersion, kind, metadata, spec };
}
