import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JsonObject } from '../../../lib/kernel/json-reader.ts';
import { conditionOf } from '../../model/world.ts';
import { backupOf, backupWorld, CONTINUOUS, S3, TLS, VOLUME } from '../../testing/backup-worlds.ts';
import { clusterOf } from '../../testing/test-world.ts';
import { planBackup } from '../plan-backup.ts';
import { planContinuous } from '../plan-continuous.ts';
import { type MatrixKVBackup, readRestoreSpec } from '../resources.ts';
import { poolDeployment, poolNameOf } from './pool-deployment.ts';

const CLUSTER = clusterOf({}, { clusterVersion: 18, tls: TLS });

function tenantOf(name: string, spec: JsonObject = {}): MatrixKVBackup {
  const destination = { s3: { ...S3, bucket: `bucket-${name}`, credentialsSecret: `s3-${name}` } };
  const encryptionKey = { secretName: `key-${name}`, key: 'v1' };
  return backupOf(name, {
    ...CONTINUOUS,
    keyspace: `${name}/app`,
    destination,
    encryptionKey,
    ...spec,
  });
}

test('tenants share a pod, in which each has its own location, key and retention', () => {
  const [a, b] = [tenantOf('a'), tenantOf('b', { keep: 30 })];
  const input = { ...backupWorld(a), cluster: CLUSTER, certificatesHash: '' };
  const deployment = poolDeployment([b, a], input);
  assert.deepEqual(deployment, poolDeployment([a, b], input));
  const { metadata, spec } = Object(deployment).spec.template;
  assert.partialDeepStrictEqual(
    JSON.parse(metadata.annotations['matrixkv.io/targets']).targets[1],
    {
      location: 's3://bucket-b',
      keyspaces: ['1ns-b-app'],
      allowMissing: true,
      keyFile: '/mnt/targets/b/key',
      schedule: 'b',
      keep: 30,
      s3: { credentialsDirectory: '/mnt/targets/b' },
    },
  );
  const [, ...sources] = spec.volumes[0].projected.sources;
  assert.deepEqual(
    sources.map(({ secret }: { secret: JsonObject }) => [secret['name'], secret['optional']]),
    ['key-a', 's3-a', 'key-b', 's3-b'].map((name) => [name, true]),
  );
  assert.doesNotMatch(JSON.stringify(spec.containers), /bucket-a|s3-a|key-file|MKV_SCHEDULE/);
});

test('only the settings of a pod separate pools', () => {
  const identity = { s3: { bucket: 'backups', region: 'eu', serviceAccountName: 'a' } };
  const specs = [
    {},
    { keep: 1 },
    VOLUME,
    { destination: identity },
    { pod: { labels: { a: 'b' } } },
  ];
  const names = specs.map((spec, index) => poolNameOf(tenantOf(`t${index}`, spec)));
  assert.deepEqual(
    names.map((name) => names.indexOf(name)),
    [0, 0, 2, 3, 4],
  );
});

test('a tenant gets no Deployment of its own, and waits for an mkv that can run a pool', () => {
  assert.equal(planContinuous(backupWorld(tenantOf('a'))).write, undefined);
  const cluster = clusterOf({}, { clusterVersion: 17 });
  const plan = planContinuous(backupWorld(tenantOf('a'), 0, { cluster }));
  assert.equal(conditionOf(plan, 'Ready')?.reason, 'ClusterVersionTooLow');
});

test('a schedule and a restore name a keyspace of another namespace', () => {
  const resource = backupOf('nightly', { keyspace: 'team-a/app' });
  const { write } = planBackup(backupWorld(resource, 0, { cluster: CLUSTER }));
  assert.match(JSON.stringify(write), /"--keyspace=6ns-team-a-app".*"demo-operator"/);
  const spec = { source: { s3: S3 }, keyspace: 'team-a/app', as: 'kv/copy', withUsers: true };
  assert.partialDeepStrictEqual(readRestoreSpec({ ...resource, spec }).keyspace, {
    name: '6ns-team-a-app',
    as: 'copy',
    withUsers: true,
  });
});
