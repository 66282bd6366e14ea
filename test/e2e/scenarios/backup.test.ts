// Disaster recovery as docs/operate/kubernetes-backup.md describes it, with its two examples.

import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { must } from '../../../src/lib/kernel/assert.ts';
import { BUCKET, type Seaweed } from '../../cli/backup/seaweed.ts';
import {
  applyExample,
  createSecrets,
  locationOf,
  PREFIX,
  SKIP_WITHOUT_S3,
  startS3,
  untilStatus,
  untilVerified,
} from '../backups.ts';
import { run } from '../command.ts';
import { CONFIG } from '../database.ts';
import { saveEvidence } from '../evidence.ts';
import { apply, kubectl } from '../kubernetes.ts';
import { seconds } from '../load.ts';
import { readSession } from '../session.ts';

const [OLD, NEW] = ['backup-old', 'backup-new'];
const MKV = fileURLToPath(new URL('../../../bin/mkv.js', import.meta.url));
/** Enough for several shards. */
const ENTRIES = Array.from({ length: 500 }, (_, index): [string, string] => [
  `shop/${String(index).padStart(3, '0')}`,
  randomBytes(2_500).toString('hex'),
]);
const DIGESTS = ENTRIES.map(([key, value]) => [key, hash('sha256', value)]);

/**
 * Runs in a pod as the user with the token: writes the given entries, and prints the digests of all
 * of them. `kubectl exec` may truncate a long output.
 */
const CLIENT = `
  import { hash } from 'node:crypto';
  import { readFileSync } from 'node:fs';
  import { json } from 'node:stream/consumers';
  import { connect } from 'matrixkv/client';
  const { token, entries } = await json(process.stdin);
  const ca = readFileSync(process.env.MKV_TLS_DIR + '/ca.crt', 'utf8');
  const kv = await connect({ endpoints: ['https://demo:8080'], tls: { ca }, token, timeoutMs: 60_000 });
  while (entries.length > 0) {
    await Promise.all(entries.splice(0, 25).map(([key, value]) => kv.put(key, value)));
  }
  const found = await Array.fromAsync(kv.scan({ prefix: 'shop/' }));
  console.log(JSON.stringify(found.map((item) => [item.name, hash('sha256', item.text)])));
  await kv.close();`;

test('a scheduled backup restores a deleted namespace into another', {
  skip: SKIP_WITHOUT_S3,
}, async (context) => {
  const s3 = await startS3();
  try {
    const token = await fillAndBackUp(s3);
    await kubectl('delete', 'namespace', OLD, '--timeout=120s');
    const start = performance.now();
    await restore(s3, token);
    context.diagnostic(`restored ${seconds(performance.now() - start)} after the deletion`);
  } catch (error) {
    await saveEvidence(`${readSession().evidence}/backup`);
    throw error;
  } finally {
    await s3.close();
    await kubectl('delete', 'namespace', OLD, NEW, '--ignore-not-found', '--timeout=120s');
  }
});

/** Returns the token of a user. */
async function fillAndBackUp(s3: Seaweed): Promise<string> {
  await createCluster(OLD, {});
  await untilReason(OLD, 'AllHealthy');
  await mkv(OLD, 'user', 'add', 'alice', '--read', 'shop/', '--write', 'shop/');
  const token = (await mkv(OLD, 'token', 'create', 'alice', '--ttl', '1h')).trim();
  assert.deepEqual(await runClient(OLD, { token, entries: ENTRIES }), DIGESTS);
  await applyExample('schedule', OLD, { destination: locationOf(s3), schedule: '* * * * *' });
  const { lastBackup } = await untilStatus(OLD, 'backups/nightly', (one) => one.lastBackup);
  assert.equal(lastBackup?.keys, ENTRIES.length);
  await untilVerified(OLD, 'nightly');
  const { restorable } = await untilStatus(
    OLD,
    'backups/nightly',
    (one) => one.lastBackup?.name !== lastBackup?.name,
  );
  assert.equal(restorable?.from, lastBackup?.takenAt);
  return token;
}

async function restore(s3: Seaweed, token: string): Promise<void> {
  await createCluster(NEW, { awaitRestore: true });
  await applyExample('schedule', NEW, { destination: locationOf(s3), suspend: true, keep: 1 });
  await untilReason(NEW, 'AwaitingRestore');
  await assert.rejects(mkv(NEW, 'get', 'shop/000'), /awaits a restore/);
  await assert.rejects(mkv(NEW, 'set', 'shop/000', 'early'), /awaits a restore/);

  // A backup of the empty cluster would become the newest one.
  const backups = await listBackups(s3);
  await kubectl('create', 'job', 'early', '--from=cronjob/nightly-backup', '-n', NEW);
  await untilStatus(NEW, 'backups/nightly', ({ lastFailure }) =>
    lastFailure?.message.includes('awaits a restore'),
  );
  await kubectl('delete', 'job', 'early', '-n', NEW, '--cascade=foreground');
  assert.equal(await listBackups(s3), backups);

  await applyExample('restore', NEW, { source: locationOf(s3) });
  const { restored } = await untilStatus(NEW, 'restores/demo', (one) => one.restored);
  assert.ok(backups.includes(must(restored?.name, 'The status names the backup')), backups);
  assert.equal(restored?.keys, ENTRIES.length);
  await untilReason(NEW, 'AllHealthy');
  assert.deepEqual(await runClient(NEW, { token, entries: [] }), DIGESTS);
  await backUpToVolume();
}

async function backUpToVolume(): Promise<void> {
  await apply({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'backups', namespace: NEW },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  const destination = { persistentVolumeClaim: { claimName: 'backups', path: 'prod/demo' } };
  await applyExample('schedule', NEW, { destination, suspend: true });
  await untilStatus(NEW, 'backups/nightly', (one) => one.observedGeneration === 2);
  await kubectl('create', 'job', 'now', '--from=cronjob/nightly-backup', '-n', NEW);
  const { lastBackup } = await untilStatus(NEW, 'backups/nightly', (one) => one.lastBackup);
  assert.deepEqual([lastBackup?.job, lastBackup?.keys], ['now', ENTRIES.length]);
  await applyExample('schedule', NEW, { destination });
  await untilVerified(NEW, 'nightly');
}

/** Creates the namespace, the two Secrets and the cluster. */
async function createCluster(namespace: string, spec: object): Promise<void> {
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } });
  await createSecrets(namespace);
  const { repository, version } = readSession().image;
  const each = { storage: { size: '1Gi' }, config: CONFIG };
  await apply({
    apiVersion: 'matrixkv.io/v1alpha1',
    kind: 'MatrixKVCluster',
    metadata: { name: 'demo', namespace },
    spec: {
      version,
      image: { repository },
      ...spec,
      prophet: { replicas: 1, ...each },
      data: { replicas: 3, ...each },
    },
  });
}

function listBackups({ environment }: Seaweed): Promise<string> {
  const location = `s3://${BUCKET}/${PREFIX}`;
  return run([process.execPath, MKV, 'backup', 'list', location, '-o', 'json'], { environment });
}

function mkv(namespace: string, ...args: readonly string[]): Promise<string> {
  return kubectl('exec', '-n', namespace, 'demo-data-0', '--', 'mkv', '--timeout=60s', ...args);
}

async function runClient(namespace: string, input: object): Promise<unknown> {
  const exec = ['kubectl', 'exec', '-i', '-n', namespace, 'demo-data-0', '--'];
  const command = [...exec, 'node', '--input-type=module', '--eval', CLIENT];
  return JSON.parse(await run(command, { input: JSON.stringify(input) }));
}

function untilReason(namespace: string, reason: string): Promise<unknown> {
  return untilStatus(namespace, 'clusters/demo', ({ conditions }) =>
    conditions?.some((one) => one.type === 'Ready' && one.reason === reason),
  );
}
