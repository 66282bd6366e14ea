// Builds the CronJob of a MatrixKVBackup and the Job of a MatrixKVRestore.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { LABELS, MANAGER } from '../cluster/names.ts';
import { referenceTo } from '../cluster/ownership.ts';
import { part } from '../cluster/spec-fields.ts';
import { KINDS, type Kind } from '../kube/kube-client.ts';
import type { Job, KubeObject } from '../kube/objects.ts';
import { hashOf } from '../objects/hash.ts';
import { HASH_ANNOTATION, specHashOf } from '../objects/owned-object.ts';
import { type MkvPodInput, mkvPod } from './mkv-pod.ts';
import { labelsOf, workloadName } from './names.ts';
import type { BackupSpec, Resource, RestoreSpec } from './resources.ts';

type Input = Omit<MkvPodInput, 'spec' | 'command' | 'options' | 'isReadOnly'>;

/** On the Job of a restore: the hash of the resource's spec. */
const REQUEST_ANNOTATION = 'matrixkv.io/request-hash';

/** The schedule is the real retry. */
const BACKUP_RETRIES = 2;
/** Each lost pod counts. The pauses between the attempts add up to about ten minutes. */
const RESTORE_RETRIES = 6;

export function backupCronJob(input: Input, spec: BackupSpec): KubeObject {
  const { keep, rate, schedule } = spec;
  const options = [`--keep=${keep}`, ...(rate === undefined ? [] : [`--rate=${rate}`])];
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
          template,
        },
      },
    },
  });
}

/** It has no deadline, because it blocks nothing and may wait for a Secret or a volume. */
export function restoreJob(input: Input, spec: RestoreSpec): KubeObject {
  const options = [
    // A pod may be lost between the end of the restore and its own exit.
    '--skip-if-restored',
    ...(spec.backup === undefined ? [] : [`--backup=${spec.backup}`]),
    ...(spec.versionsAbove === undefined ? [] : [`--versions-above=${spec.versionsAbove}`]),
    ...(spec.skipsUsers ? ['--skip-users'] : []),
  ];
  const template = mkvPod({ ...input, spec, command: ['restore'], options, isReadOnly: true });
  return workload(input.resource, {
    kind: KINDS.job,
    spec: { backoffLimit: RESTORE_RETRIES, template },
    annotations: { [REQUEST_ANNOTATION]: hashOf(input.resource.spec) },
  });
}

/** Whether a restore's Job has the current spec. One without a hash predates every change. */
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
