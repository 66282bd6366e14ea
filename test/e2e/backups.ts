// The examples of docs/operate/kubernetes-backup.md, and their S3 server. It runs on this machine,
// outside Kubernetes, so it outlives a namespace.

import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { isIPv4 } from 'node:net';
import { parse } from 'yaml';
import { must } from '../../src/lib/kernel/assert.ts';
import type { BackupStatus, RestoreStatus } from '../../src/operator/backup/resources.ts';
import { conditionOf } from '../../src/operator/model/world.ts';
import { BUCKET, Seaweed, SKIP_WITHOUT_SEAWEED, WRITER } from '../cli/backup/seaweed.ts';
import { run } from './command.ts';
import { NAMESPACE, untilTrue } from './database.ts';
import { apply, look } from './kubernetes.ts';
import { readSession } from './session.ts';

const WAIT_MS = 300_000;
/** The kubelet must not expand the variable. */
export const PREFIX = 'demo/$(AWS_REGION)';
export const VOLUME = { persistentVolumeClaim: { claimName: 'backups' } };
const KEY = randomBytes(32).toString('base64');

export const SKIP_WITHOUT_S3 = readSession().ownsMachines
  ? SKIP_WITHOUT_SEAWEED
  : 'An external cluster cannot reach the S3 server on this machine';

/** It listens on this machine's address on the network of the kind Nodes. */
export async function startS3(): Promise<Seaweed> {
  const format = '{{range .IPAM.Config}}{{.Gateway}} {{end}}';
  const gateways = await run(['docker', 'network', 'inspect', 'kind', '--format', format]);
  const host = must(gateways.split(/\s+/).find(isIPv4), 'The network has an IPv4 gateway');
  return await Seaweed.start({ host });
}

export async function createSecrets(namespace: string): Promise<void> {
  const secrets = {
    s3: { AWS_ACCESS_KEY_ID: WRITER.accessKeyId, AWS_SECRET_ACCESS_KEY: WRITER.secretAccessKey },
    'backup-key': { key: `${KEY}\n` },
  };
  for (const [name, stringData] of Object.entries(secrets)) {
    await apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, stringData });
  }
}

export async function createBackupVolume(): Promise<void> {
  await apply({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: VOLUME.persistentVolumeClaim.claimName, namespace: NAMESPACE },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
}

export async function applyExample(
  file: string,
  namespace: string,
  spec: object,
  name?: string,
): Promise<void> {
  const url = new URL(`../../deploy/examples/backup/${file}.yaml`, import.meta.url);
  const example = parse(await readFile(url, 'utf8'));
  const metadata = { name: name ?? example.metadata.name, namespace };
  await apply({ ...example, metadata, spec: { ...example.spec, ...spec } });
}

export function locationOf({ endpoint }: Seaweed, prefix = PREFIX): object {
  return { s3: { endpoint, bucket: BUCKET, prefix, credentialsSecret: 's3' } };
}

/** Returns the reason of the condition Complete. */
export async function restoreKeyspace(name: string, spec: object): Promise<string | undefined> {
  await applyExample('restore-keyspace', NAMESPACE, spec, name);
  const status = await untilStatus(
    NAMESPACE,
    `restores/${name}`,
    ({ phase }) => phase === 'Completed',
  );
  return conditionOf({ status }, 'Complete')?.reason;
}

export function untilReason(
  namespace: string,
  resource: string,
  reasons: Readonly<Record<string, string>>,
): Promise<unknown> {
  return untilStatus(namespace, resource, (status) =>
    Object.entries(reasons).every(
      ([type, reason]) => conditionOf({ status }, type)?.reason === reason,
    ),
  );
}

/** Returns a time after this call that the backup covers. */
export async function savedMoment(backup: string): Promise<string> {
  const now = Date.now();
  const { restorable } = await untilStatus(
    NAMESPACE,
    `backups/${backup}`,
    (status) => Date.parse(status.restorable?.until ?? '') > now,
  );
  return must(restorable?.until, 'The backup covers a period');
}

export async function untilVerified(namespace: string, backup: string): Promise<void> {
  await untilStatus(
    namespace,
    `backups/${backup}`,
    (status) =>
      conditionOf({ status }, 'Verified')?.reason === 'Intact' && status.lastVerification?.backups,
  );
}

export async function untilStatus(
  namespace: string,
  resource: string,
  isReached: (status: BackupStatus & RestoreStatus) => unknown,
  withinMs = WAIT_MS,
): Promise<BackupStatus & RestoreStatus> {
  const path = `/apis/matrixkv.io/v1alpha1/namespaces/${namespace}/matrixkv${resource}`;
  let status: BackupStatus & RestoreStatus = {};
  await untilTrue(`${path} has the expected status`, {
    withinMs,
    problem: async () => {
      status = (await look<{ readonly status?: typeof status }>(path)).status ?? {};
      return isReached(status) ? '' : JSON.stringify(status);
    },
  });
  return status;
}
