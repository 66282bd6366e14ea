// The MatrixKVBackup and MatrixKVRestore types, and the readers of their specs. The API server
// validates each object against its CRD in deploy/crds and fills in defaults.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import type { ClusterCondition } from '../cluster/custom-resource.ts';
import { count, duration, fail, HOUR_MS, part, text } from '../cluster/spec-fields.ts';
import { storedNameIn } from '../keyspace/stored-name.ts';
import { parseKey } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { Period } from '../status/period.ts';
import { Schedule } from './schedule.ts';

export interface MatrixKVBackup extends KubeObject {
  readonly spec?: JsonObject;
  readonly status?: BackupStatus;
}

export interface MatrixKVRestore extends KubeObject {
  readonly spec?: JsonObject;
  readonly status?: RestoreStatus;
}

export type Resource = MatrixKVBackup | MatrixKVRestore;

export interface S3Location {
  readonly type: 's3';
  readonly bucket: string;
  readonly path: string;
  readonly endpoint: string | undefined;
  readonly region: string;
  readonly credentialsSecret: string | undefined;
  readonly serviceAccountName: string | undefined;
  readonly caConfigMap: string | undefined;
}

export interface VolumeLocation {
  readonly type: 'volume';
  readonly claimName: string;
  readonly path: string;
}

/** The fields that backups and restores share. */
export interface CommonSpec {
  readonly location: S3Location | VolumeLocation;
  readonly encryptionKey: { readonly secretName: string; readonly key: string } | undefined;
  readonly pod: JsonObject;
}

/** The fields that scheduled and continuous backups have. */
export interface SharedBackupSpec extends CommonSpec {
  readonly keyspace: string | undefined;
  readonly isSuspended: boolean;
  readonly keep: number;
  readonly rate: string | undefined;
}

export interface BackupSpec extends SharedBackupSpec {
  readonly schedule: Schedule;
  readonly timeoutMs: number;
}

export interface ContinuousSpec extends SharedBackupSpec {
  readonly fullEveryMs: number;
}

export interface RestoreSpec extends CommonSpec {
  readonly backup: string | undefined;
  readonly at: string | undefined;
  readonly versionsAbove: number | undefined;
  readonly skipsUsers: boolean;
  /** Undefined for the restore of a cluster. */
  readonly keyspace: KeyspaceChoice | undefined;
}

export interface KeyspaceChoice {
  readonly name: string;
  readonly as: string | undefined;
  readonly withUsers: boolean;
  readonly replaces: boolean;
  readonly atRevision: number | undefined;
}

/** A completed Job. The optional fields are absent if its pod's result was lost. */
export interface Success {
  readonly job: string;
  readonly completedAt: string;
  readonly name?: string;
  readonly takenAt?: string;
  /** Of the oldest backup of the schedule that remained after this one, and lacks nothing. */
  readonly oldestTakenAt?: string;
  readonly keys?: number;
  readonly sizeBytes?: number;
  /** The backup lacks keyspaces that could not be read. */
  readonly incomplete?: boolean;
  /** The names of the first few missing keyspaces. */
  readonly missingKeyspaces?: readonly string[];
  readonly missingKeyspaceCount?: number;
  /** The revision to which a keyspace was restored. */
  readonly revision?: number;
}

export interface Failure {
  readonly job: string;
  readonly time: string;
  readonly reason: string;
  readonly message: string;
}

/** A verification that has reached a verdict. */
export interface Verification {
  readonly completedAt: string;
  readonly backups?: number;
  readonly keyspaces?: number;
  /** The first problem. Absent if the location is intact. */
  readonly damage?: string;
  /** The names of the first few damaged keyspaces. */
  readonly damagedKeyspaces?: readonly string[];
  /** Absent if the damage may concern any keyspace. */
  readonly damagedKeyspaceCount?: number;
}

interface CommonStatus {
  readonly observedGeneration?: number;
  readonly lastFailure?: Failure;
  readonly conditions?: readonly ClusterCondition[];
}

export interface BackupStatus extends CommonStatus {
  readonly lastBackup?: Success;
  /** The location that the following fields describe. */
  readonly location?: string;
  readonly restorable?: Period;
  readonly lastVerification?: Verification;
  readonly nextVerificationAt?: string;
}

export interface RestoreStatus extends CommonStatus {
  readonly phase?: 'Pending' | 'Running' | 'Completed' | 'Failed';
  /** When the first Job was created. A Job created later is the replacement of a deleted one. */
  readonly startedAt?: string;
  readonly restored?: Success;
}

/** Throws an Error that names the field if the spec is invalid. */
export function readBackupSpec(backup: MatrixKVBackup): BackupSpec {
  const { spec = {} } = backup;
  return {
    ...readSharedBackupSpec(backup),
    schedule: new Schedule({
      expression: required(spec, 'schedule'),
      timeZone: required(spec, 'timeZone'),
    }),
    timeoutMs: duration(spec, 'spec.timeout') ?? fail('The spec lacks timeout'),
  };
}

/** Throws an Error that names the field if the spec is invalid. */
export function readContinuousSpec(backup: MatrixKVBackup): ContinuousSpec {
  const fullEveryMs = duration(part(backup.spec ?? {}, 'continuous'), 'spec.continuous.fullEvery');
  return {
    ...readSharedBackupSpec(backup),
    fullEveryMs: fullEveryMs ?? fail('The spec lacks fullEvery'),
  };
}

/** How long a continuous backup keeps each moment. */
export function windowMsOf(backup: MatrixKVBackup): number {
  const { keep, fullEveryMs } = readContinuousSpec(backup);
  return keep * fullEveryMs;
}

export function isContinuous({ spec = {} }: Resource): boolean {
  return isObject(spec['continuous']);
}

export function isSuspended({ spec = {} }: Pick<Resource, 'spec'>): boolean {
  return spec['suspend'] === true;
}

/** The name in the cluster. Undefined if the resource concerns the whole cluster. */
export function keyspaceNameOf(resource: Resource): string | undefined {
  return storedNameAt(resource, 'keyspace');
}

/** Whether `spec.keyspace` has the form NAMESPACE/NAME. */
export function namesNamespace({ spec = {} }: Resource): boolean {
  return text(spec, 'keyspace')?.includes('/') === true;
}

/** Whether the backup shares the pod of others. */
export function isPooled(resource: Resource): boolean {
  return isContinuous(resource) && namesNamespace(resource);
}

/** 0 turns the verification off. */
export function verifyEveryMsOf({ spec = {} }: MatrixKVBackup): number {
  return duration(spec, 'spec.verifyEvery') ?? 24 * HOUR_MS;
}

/** Identifies the destination within its namespace. */
export function locationOf({ spec = {} }: MatrixKVBackup): string {
  const location = readLocation(part(spec, 'destination'));
  const root =
    location.type === 's3'
      ? `${location.endpoint?.replace(/\/+$/, '') ?? 's3:/'}/${location.bucket}`
      : `pvc:${location.claimName}`;
  return `${root}/${location.path}`.replace(/\/$/, '');
}

/** The status, unless it describes an earlier destination. */
export function statusAtLocation(backup: MatrixKVBackup): BackupStatus {
  const { status = {} } = backup;
  return status.location === locationOf(backup) ? status : {};
}

/** Throws an Error that names the field if the spec is invalid. */
export function readRestoreSpec(restore: MatrixKVRestore): RestoreSpec {
  const { spec = {} } = restore;
  return {
    ...readCommonSpec(spec, 'source'),
    backup: text(spec, 'backup'),
    at: text(spec, 'at'),
    versionsAbove: count(spec, 'versionsAbove'),
    skipsUsers: spec['skipUsers'] === true,
    keyspace: readKeyspaceChoice(restore),
  };
}

function readKeyspaceChoice(restore: MatrixKVRestore): KeyspaceChoice | undefined {
  const { spec = {} } = restore;
  const name = keyspaceNameOf(restore);
  if (name === undefined) return undefined;
  return {
    name,
    as: storedNameAt(restore, 'as'),
    withUsers: spec['withUsers'] === true,
    replaces: spec['replace'] === true,
    atRevision: count(spec, 'atRevision'),
  };
}

/** The field has the name of a keyspace, or NAMESPACE/NAME of a MatrixKVKeyspace. */
function storedNameAt({ metadata, spec = {} }: Resource, field: string): string | undefined {
  const name = text(spec, field);
  return name && storedNameIn(metadata.namespace, parseKey(name));
}

export function readSharedBackupSpec(backup: MatrixKVBackup): SharedBackupSpec {
  const { spec = {} } = backup;
  return {
    ...readCommonSpec(spec, 'destination'),
    keyspace: keyspaceNameOf(backup),
    isSuspended: isSuspended({ spec }),
    keep: count(spec, 'keep') ?? fail('The spec lacks keep'),
    rate: text(spec, 'rate'),
  };
}

function readCommonSpec(spec: JsonObject, location: 'destination' | 'source'): CommonSpec {
  const key = spec['encryptionKey'];
  return {
    location: readLocation(part(spec, location)),
    encryptionKey: isObject(key)
      ? { secretName: required(key, 'secretName'), key: required(key, 'key') }
      : undefined,
    pod: part(spec, 'pod'),
  };
}

function readLocation(location: JsonObject): CommonSpec['location'] {
  const { s3 } = location;
  if (!isObject(s3)) {
    const claim = part(location, 'persistentVolumeClaim');
    const path = text(claim, 'path') ?? '';
    return { type: 'volume', claimName: required(claim, 'claimName'), path };
  }
  return {
    type: 's3',
    bucket: required(s3, 'bucket'),
    path: text(s3, 'prefix') ?? '',
    endpoint: text(s3, 'endpoint'),
    region: required(s3, 'region'),
    credentialsSecret: text(s3, 'credentialsSecret'),
    serviceAccountName: text(s3, 'serviceAccountName'),
    caConfigMap: text(s3, 'caConfigMap'),
  };
}

function required(object: JsonObject, name: string): string {
  return text(object, name) ?? fail(`The spec lacks ${name}`);
}
