// Builds the worlds of backups and restores for tests. Times are in minutes after NOW.

import { formatTime } from '../../lib/kernel/clock.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { BackupWorld } from '../backup/backup-world.ts';
import type { BackupStatus, MatrixKVBackup, MatrixKVRestore } from '../backup/resources.ts';
import { referenceTo } from '../cluster/ownership.ts';
import { KINDS, type Kind } from '../kube/kube-client.ts';
import type { ContainerState, KubeObject, Pod } from '../kube/objects.ts';
import { clusterOf, MINUTE, NOW } from './test-world.ts';

export type World = BackupWorld<MatrixKVBackup>;

export const S3 = { bucket: 'backups', region: 'us-east-1', credentialsSecret: 's3' };
export const VOLUME = { destination: { persistentVolumeClaim: { claimName: 'backups' } } };
export const CONTINUOUS = { continuous: { fullEvery: '1h' } };
export const TLS = { mode: 'Require', audience: '', authorities: [] } as const;
const SCHEDULE = { schedule: '0 * * * *', timeZone: 'Etc/UTC', timeout: '30m' };

export function at(minutes: number): string {
  return formatTime(NOW + minutes * MINUTE);
}

export function objectOf(
  { apiVersion, kind }: Kind,
  name: string,
  owner?: KubeObject,
  minutes = 0,
): KubeObject {
  const ownerReferences = owner ? [{ ...referenceTo(owner), controller: true }] : [];
  const metadata = { name, namespace: 'kv', uid: name, creationTimestamp: at(minutes) };
  return { apiVersion, kind, metadata: { ...metadata, ownerReferences } };
}

export function backupOf(
  name: string,
  spec: JsonObject = {},
  status: BackupStatus = {},
): MatrixKVBackup {
  const defaults = { cluster: 'demo', destination: { s3: S3 }, keep: 7, ...SCHEDULE };
  return { ...objectOf(KINDS.backup, name), spec: { ...defaults, ...spec }, status };
}

export function restoreOf(spec: JsonObject = {}): MatrixKVRestore {
  return {
    ...objectOf(KINDS.restore, 'once'),
    spec: { cluster: 'demo', source: { s3: S3 }, ...spec },
  };
}

export function backupWorld(
  resource: MatrixKVBackup,
  minutes = 0,
  facts: Partial<World> = {},
): World {
  return {
    resource,
    cluster: clusterOf({}, { clusterVersion: 18 }),
    workload: undefined,
    jobs: [],
    pods: [],
    accountPullSecrets: [],
    obstacle: '',
    imageRepository: 'matrixkv',
    platformAssignsUserIds: false,
    now: NOW + minutes * MINUTE,
    ...facts,
  };
}

export function mkvPodOf(
  owner: KubeObject,
  state: ContainerState,
  status: Pod['status'] = {},
): Pod {
  const containerStatuses = [{ name: 'mkv', ready: false, restartCount: 0, state }];
  const { metadata, ...type } = objectOf(KINDS.pod, 'pod', owner);
  const { creationTimestamp = at(0) } = owner.metadata;
  return {
    ...type,
    metadata: { ...metadata, creationTimestamp },
    status: { podIP: '::1', ...status, containerStatuses },
  };
}
