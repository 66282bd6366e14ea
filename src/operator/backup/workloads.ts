// Builds the CronJob or Deployment of a MatrixKVBackup, and the Job of a MatrixKVRestore.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { LABELS, MANAGER } from '../cluster/names.ts';
import { referenceTo } from '../cluster/ownership.ts';
import { part } from '../cluster/spec-fields.ts';
import { KINDS, type Kind } from '../kube/kube-client.ts';
import type { Job, KubeObject } from '../kube/objects.ts';
import { hashOf } from '../objects/hash.ts';
import { HASH_ANNOTATION, specHashOf } from '../objects/owned-object.ts';
import { INCOMPLETE_EXIT_CODE } from './job-outcome.ts';
import { MKV_CONTAINER, type MkvPodInput, mkvPod } from './mkv-pod.ts';
import { labelsOf, workloadName } from './names.ts';
import type {
  BackupSpec,
  ContinuousSpec,
  Resource,
  RestoreSpec,
  SharedBackupSpec,
} from './resources.ts';
import { restoreIdOf } from './restore-receipt.ts';

type Input = Omit<MkvPodInput, 'spec' | 'command' | 'options' | 'isReadOnly'>;

/** On the Job of a restore: the hash of the resource's spec. */
const REQUEST_ANNOTATION = 'matrixkv.io/request-hash';

/** Restarts the pod of a continuous backup for new certificates, which it reads only at start. */
const CERTIFICATES_ANNOTATION = 'matrixkv.io/certificates-hash';

/** Few retries are needed, because the next scheduled run tries again. */
const BACKUP_RETRIES = 2;
/** A lost pod also uses up a retry. The backoffs add up to about ten minutes. */
const RESTORE_RETRIES = 6;

export function backupCronJob(input: Input, spec: BackupSpec): KubeObject {
  const { schedule } = spec;
  const options = backupOptions(spec);
  const onExitCodes = {
    containerName: MKV_CONTAINER,
    operator: 'In',
    values: [INCOMPLETE_EXIT_CODE],
  };
  const command = ['backup', 'create'];
  const template = mkvPod({ ...input, spec, command, options, isReadOnly: false });
  const annotations = { [HASH_ANNOTATION]: hashOf(template) };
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
  input: Input & { readonly certificatesHash: string },
  spec: ContinuousSpec,
): KubeObject {
  const options = [...backupOptions(spec), `--full-every=${spec.fullEveryMs / 1000}s`];
  const annotations = {
    ...part(spec.pod, 'annotations'),
    [CERTIFICATES_ANNOTATION]: input.certificatesHash,
  };
  const template = mkvPod({
    ...input,
    spec: { ...spec, pod: { ...spec.pod, annotations } },
    command: ['backup', 'follow'],
    options,
    isReadOnly: false,
    isService: true,
  });
  return workload(input.resource, {
    kind: KINDS.deployment,
    spec: {
      replicas: spec.isSuspended ? 0 : 1,
      selector: { matchLabels: labelsOf(input.resource) },
      // The old pod must release its volume. Recreate would hang on a pod of an unreachable Node.
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
      template,
    },
  });
}

function backupOptions({ keep, rate, keyspace }: SharedBackupSpec): readonly string[] {
  return [`--keep=${keep}`, ...option('rate', rate), ...option('keyspace', keyspace)];
}

/** The Job has no deadline, because it blocks nothing and may wait for a Secret or a volume. */
export function restoreJob(input: Input, spec: RestoreSpec): KubeObject {
  const options = [
    // A retry must succeed if the previous pod was lost just after it finished the restore.
    '--skip-if-restored',
    ...option('backup', spec.backup),
    ...option('versions-above', spec.versionsAbove),
    ...(spec.skipsUsers ? ['--skip-users'] : []),
    ...keyspaceOptions(input.resource, spec),
  ];
  const template = mkvPod({ ...input, spec, command: ['restore'], options, isReadOnly: true });
  return workload(input.resource, {
    kind: KINDS.job,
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
    ...(keyspace.replaces ? ['--replace'] : []),
    ...option('at', keyspace.at),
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

function workload(
  resource: Resource,
  {
    kind: { apiVersion, kind },
    spec,
    annotations,
  }: {
    readonly kind: Kind;
    readonly spec: JsonObject;
    readonly annotations?: Readonly<Record<string, string>>;
  },
): KubeObject & { readonly spec: JsonObject } {
  const metadata = {
    name: workloadName(resource),
    namespace: resource.metadata.namespace ?? 'default',
    labels: { ...labelsOf(resource), [LABELS.managedBy]: MANAGER },
    annotations: { ...annotations, [HASH_ANNOTATION]: hashOf(spec) },
    ownerReferences: [{ ...referenceTo(resource), controller: true }],
  };
  return { apiVersion, kind, metadata, spec };
}
