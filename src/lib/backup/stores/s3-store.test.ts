// The responses that a working S3 server does not send on demand. test/cli/backup runs the store
// against SeaweedFS.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { SystemClock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { SeededRandom } from '../../kernel/random.ts';
import { isolateAwsSdk } from '../testing/aws-isolation.ts';
import type { S3Settings } from './s3-settings.ts';
import { type S3Limits, S3Store } from './s3-store.ts';

isolateAwsSdk();

type Reply = (response: ServerResponse, request: IncomingMessage) => void;

const NO_RETRIES = { retryMs: 0, openRetryMs: 0 };

function send(status: number, body: string, headers: Record<string, string> = {}): Reply {
  return (response) => response.writeHead(status, headers).end(body);
}

function reject(status: number, code: string, extra = ''): Reply {
  return send(status, `<Error><Code>${code}</Code><Message>No</Message>${extra}</Error>`);
}

function listing(content = '<IsTruncated>false</IsTruncated>'): Reply {
  return send(200, `<ListBucketResult><Name>bucket</Name>${content}</ListBucketResult>`);
}

function halfOfBody(then: (response: ServerResponse) => void): Reply {
  return (response) => {
    response.writeHead(200, { 'content-length': '4' }).write('da', () => then(response));
  };
}

/** Opens a store whose requests get these replies in order. The last one repeats. */
async function open(
  t: TestContext,
  replies: Reply[],
  changes: { limits?: Partial<S3Limits>; settings?: Partial<S3Settings> } = {},
): Promise<S3Store> {
  const server = createServer((request, response) => {
    const reply = replies.length > 1 ? replies.shift() : replies[0];
    request.resume().on('end', () => reply?.(response, request));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  // A TCP server has such an address.
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const credentials = { accessKeyId: 'id', secretAccessKey: 'secret' };
  const store = await S3Store.open({
    settings: {
      bucket: 'bucket',
      prefix: 'a/',
      endpoint,
      region: 'r',
      credentials,
      ...changes.settings,
    },
    clock: new SystemClock(),
    random: new SeededRandom(1),
    limits: changes.limits ?? {},
  });
  t.after(() => store.close());
  return store;
}

test('get() retries a server error, a 404 from a proxy and a body that breaks off', async (t) => {
  const broken = halfOfBody((response) => response.destroy());
  for (const failure of [reject(503, 'SlowDown'), send(404, 'no backend'), broken]) {
    const store = await open(t, [listing(), failure, send(200, 'data')]);
    assert.equal(Buffer.from((await store.get('x', 4)) ?? []).toString(), 'data');
  }
});

test('get() times out if the server hangs before or within the body', async (t) => {
  for (const hang of [() => {}, halfOfBody(() => {})]) {
    const limits = { retryMs: 0, openRetryMs: 60_000, idleTimeoutMs: 100 };
    const replies = [listing()];
    const store = await open(t, replies, { limits });
    replies[0] = hang;
    await assert.rejects(store.get('x', 4), { code: 'UNAVAILABLE', text: /does not respond/ });
  }
});

test('an abort ends a hanging body', async (t) => {
  const controller = new AbortController();
  const store = await open(t, [listing(), halfOfBody(() => controller.abort())]);
  await assert.rejects(store.get('x', 4, controller.signal), { name: 'AbortError' });
});

test('get() distinguishes a missing object from a missing bucket', async (t) => {
  const store = await open(t, [listing(), reject(404, 'NoSuchKey'), reject(404, 'NoSuchBucket')]);
  assert.equal(await store.get('x', 4), undefined);
  await assert.rejects(store.get('x', 4), /the bucket bucket does not exist/);
});

test('get() limits a body without a declared length', async (t) => {
  const endless: Reply = (response) => response.writeHead(200).write('too long');
  const store = await open(t, [listing(), endless]);
  await assert.rejects(store.get('x', 4), { code: 'TOO_LARGE' });
});

test('delete() accepts the NoSuchKey of storage that reports it', async (t) => {
  const store = await open(t, [listing(), reject(404, 'NoSuchKey'), reject(403, 'AccessDenied')]);
  await store.delete('x');
  await assert.rejects(store.delete('x'), /allow s3:DeleteObject/);
});

test('delete() sends no further attempt once its check fails', async (t) => {
  const replies = [listing(), reject(503, 'SlowDown'), send(204, '')];
  const store = await open(t, replies);
  const expired = new MatrixError('UNAVAILABLE', 'The lock has expired');
  const beforeAttempt = (): void => {
    if (replies.length === 1) throw expired;
  };
  await assert.rejects(store.delete('x', undefined, beforeAttempt), expired);
});

test('put() sends a plain body with Content-MD5, which Object Lock requires', async (t) => {
  let names: string[] = [];
  let digest: unknown;
  const record: Reply = (response, { headers }) => {
    names = Object.keys(headers);
    digest = headers['content-md5'];
    response.end();
  };
  await (await open(t, [listing(), record])).put('x', new Uint8Array(3 * 2 ** 20));
  assert.equal(digest, '0d0hDWsTEss0K1bQK9XmUQ==');
  assert.ok(names.includes('content-length'));
  assert.deepEqual(
    names.filter((name) => /checksum|trailer|encoding|expect/.test(name)),
    [],
  );
});

test('list() follows a token without IsTruncated, and rejects one that repeats', async (t) => {
  const page = (key: string, rest: string): Reply =>
    listing(`<Contents><Key>a/${key}</Key></Contents>${rest}`);
  const more = page('x/1', '<NextContinuationToken>t</NextContinuationToken>');
  const store = await open(t, [listing(), more, page('x/2', '<IsTruncated>false</IsTruncated>')]);
  const names = await Readable.from(store.list('x/'))
    .map(({ name }) => name)
    .toArray();
  assert.deepEqual(names, ['x/1', 'x/2']);
  const looping = await open(t, [listing(), more]);
  await assert.rejects(Readable.from(looping.list('x/')).toArray(), { text: /same page/ });
});

test('list() and get() name the remedy for an archived object', async (t) => {
  const inClass = (name: string): Reply =>
    listing(
      `<Contents><Key>a/x/1</Key><StorageClass>${name}</StorageClass></Contents><IsTruncated>false</IsTruncated>`,
    );
  const archived = [inClass('GLACIER'), inClass('DEEP_ARCHIVE'), reject(403, 'InvalidObjectState')];
  const store = await open(t, [listing(), inClass('GLACIER_IR'), ...archived]);
  const list = (): Promise<unknown[]> => Readable.from(store.list('x/')).toArray();
  assert.equal((await list()).length, 1);
  for (const call of [list, list, () => store.get('x/1', 4)]) {
    await assert.rejects(call(), { code: 'UNSUPPORTED', text: /is archived.*lifecycle rule/ });
  }
});

test("every rejection keeps the server's own message", async (t) => {
  const message = `User: arn:aws:sts::1:assumed-role/${'x'.repeat(200)}\nis not authorized to perform: kms:GenerateDataKey`;
  for (const code of [
    'AccessDenied',
    'AllAccessDisabled',
    'NoSuchBucket',
    'InvalidBucketName',
    'InvalidRegion',
    'InvalidAccessKeyId',
    'SignatureDoesNotMatch',
    'ExpiredToken',
    'InvalidToken',
    'Other',
    'InvalidObjectState',
    'RequestTimeTooSkewed',
    'RequestTimeout',
    'QuotaExceeded',
  ]) {
    const body = `<Error><Code>${code}</Code><Message>${message}</Message><Region>r</Region></Error>`;
    const store = await open(t, [listing(), send(403, body)], { limits: NO_RETRIES });
    const text = new RegExp(`^(?!.*allow s3:).*${code}: User: .* perform: kms:GenerateDataKey`);
    await assert.rejects(store.put('x', new Uint8Array(1)), { text });
  }
  for (const page of [
    'Blocked by rule 7',
    '<html><body><h1>Blocked by rule 7</h1></body></html>',
  ]) {
    for (const status of [403, 502]) {
      const opening = open(t, [send(status, page)], { limits: NO_RETRIES });
      await assert.rejects(opening, { text: /Blocked by rule 7/ });
    }
  }
});

test('put() reports a full storage without retries, so that a prune can continue', async (t) => {
  for (const full of [reject(507, 'XMinioStorageFull'), reject(403, 'QuotaExceeded')]) {
    const store = await open(t, [listing(), full, send(200, '')]);
    await assert.rejects(store.put('x', new Uint8Array(1)), { code: 'DISK_FULL' });
  }
});

test('open() names the remedy for each wrong setting', async (t) => {
  const moved = '<Error><Code>PermanentRedirect</Code></Error>';
  const cases: [Reply, RegExp, Partial<S3Settings>?][] = [
    [send(301, moved, { 'x-amz-bucket-region': 'eu-west-1' }), /Set AWS_REGION=eu-west-1$/],
    [reject(400, 'AuthorizationHeaderMalformed', '<Region>garage</Region>'), /AWS_REGION=garage$/],
    [listing(), /region is missing or invalid/, { region: undefined }],
    [listing(), /no credentials were found/, { credentials: undefined }],
    [reject(400, 'ExpiredToken'), /Renew AWS_SESSION_TOKEN/],
    [send(200, '<html><body>Console</body></html>'), /not an S3 listing.*--s3-endpoint/],
    [send(200, '{"json":true}'), /not as S3 does.*--s3-endpoint/],
    [listing('<IsTruncated>true</IsTruncated>'), /not an S3 listing/],
  ];
  for (const [reply, text, settings = {}] of cases) {
    await assert.rejects(open(t, [reply], { limits: NO_RETRIES, settings }), { text });
  }
});
