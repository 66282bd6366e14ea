import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { isolateAwsSdk } from '../../lib/backup/testing/aws-isolation.ts';
import { DAY_MS, TestAuthority } from '../../lib/tls/testing/test-authority.ts';
import { runMkv } from '../testing/run-mkv.ts';
import { parseLocation } from './location.ts';
import { readS3Environment } from './s3-environment.ts';

test('parseLocation() accepts the usual spellings of a bucket', () => {
  const cases: [string, string][] = [
    ['s3://backups', ''],
    ['s3://backups/', ''],
    ['S3://backups/Prod', 'Prod/'],
    [' s3://backups//my cluster/a%20b//\r\n', 'my cluster/a%20b/'],
    ['s3://backups/ops@example.com', 'ops@example.com/'],
  ];
  for (const [text, prefix] of cases) {
    assert.deepEqual(parseLocation(text), { type: 's3', bucket: 'backups', prefix }, text);
  }
});

test('parseLocation() accepts the usual spellings of a directory', () => {
  const cases: [string, string][] = [
    ['/var/my backups//', '/var/my backups'],
    ['backups', resolve('backups')],
    ['s3-copy', resolve('s3-copy')],
    ['at-2026-12-26T21:00', resolve('at-2026-12-26T21:00')],
    ['~', homedir()],
    ['~/backups/', join(homedir(), 'backups')],
    ['file:///var/my%20backups/', '/var/my backups'],
    ['FILE://localhost/var/my backups', '/var/my backups'],
  ];
  for (const [text, path] of cases) {
    assert.deepEqual(parseLocation(text), { type: 'directory', path }, text);
  }
});

test('parseLocation() never treats a mistyped URL as a directory, and echoes no secret', () => {
  const urls = [
    's3:',
    's3:backups',
    's3:/backups',
    's3//backups',
    's3:\\\\backups',
    '"s3://backups"',
    './s3://backups',
    'gs://backups',
    'https://id:hunter2@host/backups',
    'host:/backups',
  ];
  const cases: (readonly [string, RegExp])[] = [
    ...urls.map((url) => [url, /URL that is not supported/] as const),
    ['', /is empty/],
    ['backups\r', /whitespace/],
    ['s3://', /no valid bucket/],
    ['s3:///backups', /no valid bucket/],
    ['s3://minio:9000/backups', /no valid bucket.*--s3-endpoint/],
    ['s3://id:hunter2/x@backups', /must not contain credentials/],
    ['s3://backups?key=hunter2', /must not contain a query/],
    ['s3://backups/a/../b', /\.\. in its prefix/],
    ['file://backups/a', /not a file URL/],
    ['file:///a#b', /not a file URL/],
    ['~alice/backups', /use the full path/],
  ];
  for (const [text, message] of cases) {
    assert.throws(() => parseLocation(text), { exitCode: 2, message }, text);
    assert.throws(() => parseLocation(text), { message: /^(?!.*hunter2)/ }, text);
  }
});

test('readS3Environment() trims values, and prefers the most specific endpoint', async () => {
  const environment = {
    AWS_ENDPOINT_URL: 'http://general',
    AWS_ENDPOINT_URL_S3: 'HTTP://specific:9000/\n',
    AWS_ACCESS_KEY_ID: 'id\n',
    AWS_SECRET_ACCESS_KEY: 'secret\r\n',
    AWS_SESSION_TOKEN: '',
  };
  assert.deepEqual(await readS3Environment(environment, undefined), {
    endpoint: 'http://specific:9000',
    region: 'us-east-1',
    credentials: { accessKeyId: 'id', secretAccessKey: 'secret' },
    trust: undefined,
  });
  assert.equal((await readS3Environment(environment, 'https://flag')).endpoint, 'https://flag');
  assert.equal((await readS3Environment({}, undefined)).region, undefined);
  assert.equal((await readS3Environment({ AWS_DEFAULT_REGION: 'eu' }, undefined)).region, 'eu');
});

test('AWS_CA_BUNDLE may hold an intermediate authority, until that expires', async (t) => {
  isolateAwsSdk();
  const parent = await TestAuthority.inHierarchy('root');
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-bundle-'));
  t.after(() => rm(directory, { recursive: true }));
  const bundle = join(directory, 'ca.crt');
  for (const [notAfter, notes] of [
    [Date.now() + DAY_MS, /^No backups/],
    [Date.now() - DAY_MS, /CERT_HAS_EXPIRED/],
  ] as const) {
    const authority = await TestAuthority.inHierarchy('storage', { parent, notAfter });
    await writeFile(bundle, authority.cert);
    await using server = createServer(await authority.issue('s3://test'), (_request, response) =>
      response.end('<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>'),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const environment = {
      // A TCP server has such an address.
      AWS_ENDPOINT_URL_S3: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
      AWS_ACCESS_KEY_ID: 'id',
      AWS_SECRET_ACCESS_KEY: 'secret',
      AWS_CA_BUNDLE: bundle,
    };
    assert.match((await runMkv(['backup', 'list', 's3://bucket'], { environment })).notes, notes);
  }
});

test('readS3Environment() rejects unusable settings', async () => {
  const cases: [Record<string, string>, RegExp][] = [
    [{ AWS_ENDPOINT_URL: 'minio:9000' }, /must be a URL such as https:/],
    [{ AWS_ENDPOINT_URL: 'https://id:secret@host' }, /must not contain credentials/],
    [{ AWS_ACCESS_KEY_ID: 'id' }, /Set both/],
    [{ AWS_CA_BUNDLE: import.meta.filename }, /Cannot read a PEM certificate/],
  ];
  for (const [environment, message] of cases) {
    await assert.rejects(readS3Environment(environment, undefined), { exitCode: 2, message });
  }
});
