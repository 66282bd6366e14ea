// Specs that the CRDs of backups and restores must accept or reject, as changes to a valid one.

import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';

const S3 = { bucket: 'backups', credentialsSecret: 's3' };
const s3 = (more: JsonObject): JsonObject => ({ destination: { s3: { ...S3, ...more } } });

/** The schedule does not fire during a test, unless that runs on a leap day. */
export const BACKUP = { cluster: 'demo', destination: { s3: S3 }, schedule: '0 0 29 2 *' };
export const RESTORE = { cluster: 'demo', source: { persistentVolumeClaim: { claimName: 'old' } } };

/** A CronJob must accept each of these too. */
export const SCHEDULES: readonly string[] = [
  '* * * * *',
  '*/15 0-6/2 1,15 JAN-jun mon-FRI',
  '5/20 23 31 12 6',
  '00 03 01 01 0',
  '@hourly',
  '@midnight',
];

export const ACCEPTED: readonly JsonObject[] = [
  s3({ endpoint: 'http://[::1]:8333/s3', prefix: 'prod/$(HOME) v1..2/', caConfigMap: 'ca' }),
  { destination: { s3: { bucket: 'backups', serviceAccountName: 'backup' } } },
  { destination: { persistentVolumeClaim: { claimName: 'backups', path: 'demo' } } },
  { timeZone: 'America/Argentina/Buenos_Aires', rate: '64MiB', timeout: '1h30m', keep: 1 },
  { keyspace: 'tenant', schedule: undefined, continuous: { fullEvery: '6h' } },
  { keyspace: 'team-a/tenant', verifyEvery: '0s' },
  { pod: { resources: { limits: { cpu: 0.5 } }, tolerations: [{ operator: 'Exists' }] } },
];

export const REJECTED: readonly (readonly [change: JsonObject, message: RegExp])[] = [
  [{ cluster: 'kv/demo' }, /spec.cluster.*in the same namespace/],
  [{ destination: {} }, /spec.destination.*either s3 or persistentVolumeClaim/],
  [{ destination: { s3: S3, ...RESTORE.source } }, /either s3 or persistentVolumeClaim/],
  [{ destination: { s3: { bucket: 'backups' } } }, /either credentialsSecret, or serviceAcc/],
  [s3({ bucket: 's3://backups' }), /bucket.*without s3:\/\//],
  [s3({ prefix: 'a/../b' }), /prefix.*relative path/],
  [s3({ prefix: '/a' }), /prefix.*relative path/],
  [s3({ endpoint: 's3.example.com' }), /endpoint.*must be a URL/],
  [s3({ endpoint: 'https://user:secret@s3.example.com' }), /endpoint.*without credentials/],
  [{ schedule: '0 0 3 * * *' }, /schedule.*five fields/],
  [{ schedule: 'TZ=UTC 0 3 * * *' }, /schedule.*five fields/],
  [{ schedule: '@every 1h' }, /schedule.*five fields/],
  [{ schedule: '0, 3 * * *' }, /schedule.*five fields/],
  [{ schedule: '60 * * * *' }, /schedule.*a minute from 0 to 59/],
  [{ schedule: '*/0 * * * *' }, /schedule.*a minute from 0 to 59/],
  [{ schedule: '0 24 * * *' }, /schedule.*an hour from 0 to 23/],
  [{ schedule: '0 0 L * *' }, /schedule.*a day of the month/],
  [{ schedule: '0 0 * 13 *' }, /schedule.*a month from 1 to 12/],
  [{ schedule: '0 0 * * 7' }, /schedule.*a day of the week from 0 to 6/],
  [{ timeZone: 'Europe/Atlantis' }, /timeZone.*tz database/],
  [{ timeZone: '+01:00' }, /timeZone.*tz database/],
  [{ schedule: undefined }, /either schedule or continuous/],
  [{ continuous: {} }, /either schedule or continuous/],
  [{ schedule: undefined, continuous: { fullEvery: '5s' } }, /fullEvery.*at least 1m/],
  [{ keyspace: 'a/b/c' }, /spec.keyspace.*name of a MatrixKVKeyspace/],
  [{ verifyEvery: '30s' }, /spec.verifyEvery.*at least 1m/],
  [{ keep: 0 }, /spec.keep/],
  [{ rate: '50Mi' }, /spec.rate.*such as 50MB/],
  [{ timeout: '1d' }, /spec.timeout.*such as 30m/],
  [{ pod: { resources: { limits: { memory: '1GB' } } } }, /limits.memory.*a quantity such as/],
];

export const REJECTED_RESTORES: typeof REJECTED = [
  [{ as: 'copy' }, /must have keyspace/],
  [{ keyspace: 'a', withUsers: true }, /must have as/],
  [{ replace: true }, /must have keyspace/],
  [{ at: '2027-01-03T12:30:00Z' }, /must have keyspace/],
  [{ atRevision: 7 }, /must have keyspace/],
  [{ keyspace: 'a', at: 'latest', atRevision: 7 }, /both at and atRevision/],
  [{ keyspace: 'a', at: '2027-01-03T12:30:00' }, /spec.at.*with its zone/],
  [{ keyspace: 'a', skipUsers: true }, /only to a cluster/],
  [{ keyspace: 'a', versionsAbove: 7 }, /only to a cluster/],
];
