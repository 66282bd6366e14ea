// The store with the role of a pod, whose credentials the SDK gets from STS. One local server plays
// STS and another S3.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { SystemClock } from '../../kernel/clock.ts';
import { SeededRandom } from '../../kernel/random.ts';
import { isolateAwsSdk } from '../testing/aws-isolation.ts';
import { S3Store } from './s3-store.ts';

type Reply = readonly [status: number, body: string];

const LISTING: Reply = [
  200,
  '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>',
];
const EXPIRED: Reply = [400, errorOf('ExpiredToken', 'The provided token has expired.')];

function errorOf(code: string, message: string): string {
  return `<Error><Code>${code}</Code><Message>${message}</Message></Error>`;
}

function session(number: number): Reply {
  const expiration = new Date(Date.now() + 3_600_000).toISOString();
  const credentials = `<AccessKeyId>key${number}</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>token${number}</SessionToken><Expiration>${expiration}</Expiration>`;
  const result = `<AssumeRoleWithWebIdentityResult><Credentials>${credentials}</Credentials></AssumeRoleWithWebIdentityResult>`;
  return [200, `<AssumeRoleWithWebIdentityResponse>${result}</AssumeRoleWithWebIdentityResponse>`];
}

async function serve(t: TestContext, reply: (request: IncomingMessage) => Reply): Promise<string> {
  const server = createServer((request, response) => {
    const [status, body] = reply(request);
    request.resume().on('end', () => response.writeHead(status).end(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  // A TCP server has such an address.
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** `sts` gets the number of its call, and `s3` the session token. */
async function open(
  t: TestContext,
  { sts, s3 }: { sts: (call: number) => Reply; s3: (token: string) => Reply },
): Promise<S3Store> {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-sts-'));
  t.after(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, 'token'), 'jwt');
  const endpoint = await serve(t, ({ method, headers }) => {
    assert.notEqual(method, 'POST', 'The S3 endpoint got a request for STS');
    return s3(String(headers['x-amz-security-token']));
  });
  let calls = 0;
  isolateAwsSdk();
  Object.assign(process.env, {
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_ENDPOINT_URL_STS: await serve(t, () => sts(++calls)),
    AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backup',
    AWS_WEB_IDENTITY_TOKEN_FILE: join(directory, 'token'),
  });
  const store = await S3Store.open({
    settings: { bucket: 'bucket', prefix: '', endpoint, region: 'r' },
    clock: new SystemClock(),
    random: new SeededRandom(1),
    limits: { openRetryMs: 0 },
  });
  t.after(() => store.close());
  return store;
}

test('concurrent requests share new credentials each time their token expires', async (t) => {
  let valid = 1;
  const s3 = (token: string): Reply => (token === `token${valid}` ? LISTING : EXPIRED);
  const store = await open(t, { sts: session, s3 });
  for (valid = 2; valid <= 6; valid += 1) {
    await Promise.all(['a', 'b', 'c', 'd'].map((name) => store.get(name, 1_000)));
  }
});

test('a request fails if its new tokens are rejected too', async (t) => {
  const rejection = { code: 'UNAUTHENTICATED', text: /The provided token has expired/ };
  await assert.rejects(open(t, { sts: session, s3: () => EXPIRED }), rejection);
});

test('a failure of STS keeps its message, and is not blamed on the bucket', async (t) => {
  for (const [status, name, message, code] of [
    [
      403,
      'AccessDenied',
      'Not authorized to perform sts:AssumeRoleWithWebIdentity',
      'PERMISSION_DENIED',
    ],
    [400, 'InvalidIdentityToken', 'No OpenIDConnect provider found', 'UNAUTHENTICATED'],
    [503, 'ServiceUnavailable', 'Try later', 'UNAVAILABLE'],
  ] as const) {
    const sts = (): Reply => [status, `<ErrorResponse>${errorOf(name, message)}</ErrorResponse>`];
    const text = new RegExp(`^(?!.*(allow s3:|127.0.0.1)).*credentials.*${message}`);
    await assert.rejects(open(t, { sts, s3: () => LISTING }), { code, text });
  }
});
