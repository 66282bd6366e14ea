// The responses that a working S3 server does not send on demand. test/cli/backup runs the store
// against SeaweedFS.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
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

type Reply = (response: ServerResponse, request: IncomingMessage, body: Buffer) => void;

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

/** A page of the folder `x`. */
function pageOf(names: readonly string[], token?: string): Reply {
  const contents = names.map((name) => `<Contents><Key>a/x/${name}</Key></Contents>`).join('');
  const end =
    token === undefined
      ? '<IsTruncated>false</IsTruncated>'
      : `<NextContinuationToken>${token}</NextContinuationToken>`;
  return listing(contents + end);
}

function namesIn(store: S3Store, startAfter?: string): Promise<string[]> {
  return Readable.from(store.list('x/', undefined, startAfter))
    .map(({ name }) => name.slice(2))
    .toArray();
}

/** Notes the method, and the key or the position in a listing, of each request. */
function noting(log: string[], replies: readonly Reply[]): Reply[] {
  return replies.map((reply) => (response, request, body) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://server');
    const details = ['start-after', 'continuation-token'].map((name) => searchParams.get(name));
    log.push(
      [request.method, pathname.slice('/bucket/'.length), ...details].filter(Boolean).join(' '),
    );
    reply(response, request, body);
  });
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
    const parts: Buffer[] = [];
    request.on('data', (part: Buffer) => parts.push(part));
    request.on('end', () => reply?.(response, request, Buffer.concat(parts)));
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

test('deleteMany() sends one request, with Content-MD5 as its only checksum', async (t) => {
  const requests: unknown[] = [];
  const record: Reply = (response, { headers }, body) => {
    requests.push({
      keys: body.toString().match(/(?<=<Key>)[^<]+/g),
      isIntact: headers['content-md5'] === createHash('md5').update(body).digest('base64'),
      others: Object.keys(headers).filter((name) => /checksum|trailer|encoding/.test(name)),
    });
    response.end('<DeleteResult/>');
  };
  await (await open(t, [listing(), record])).deleteMany(['x', 'ö']);
  assert.deepEqual(requests, [{ keys: ['a/x', 'a/ö'], isIntact: true, others: [] }]);
});

test('deleteMany() retries a busy server, until its check fails', async (t) => {
  const log: string[] = [];
  const store = await open(t, [listing(), ...noting(log, [reject(503, 'SlowDown')])]);
  const expired = new MatrixError('UNAVAILABLE', 'The lock has expired');
  const beforeAttempt = (): void => {
    if (log.length === 2) throw expired;
  };
  await assert.rejects(store.deleteMany(['x', 'y'], undefined, beforeAttempt), expired);
  assert.deepEqual(log, ['POST', 'POST']);
});

test('deleteMany() repeats the keys that failed within a successful response', async (t) => {
  const failed = (key: string, code: string): Reply =>
    send(200, `<DeleteResult><Error><Key>${key}</Key><Code>${code}</Code></Error></DeleteResult>`);
  for (const [key, repeated] of [
    ['a/y', ['DELETE a/y']],
    ['a%2Fy', ['DELETE a/x', 'DELETE a/y']],
  ] as const) {
    const log: string[] = [];
    const store = await open(t, [
      listing(),
      failed(key, 'InternalError'),
      ...noting(log, [send(204, '')]),
    ]);
    await store.deleteMany(['x', 'y']);
    assert.deepEqual(log.sort(), repeated);
  }
  const store = await open(t, [
    listing(),
    failed('a/y', 'AccessDenied'),
    reject(403, 'AccessDenied'),
  ]);
  await assert.rejects(store.deleteMany(['x', 'y']), {
    code: 'PERMISSION_DENIED',
    text: /allow s3:DeleteObject/,
  });
});

test('deleteMany() deletes one by one in storage that lacks DeleteObjects', async (t) => {
  for (const refusal of [
    reject(400, 'NotImplemented'),
    reject(400, 'InvalidArgument'),
    reject(501, 'NotImplemented'),
    send(405, 'The proxy allows no POST'),
  ]) {
    const log: string[] = [];
    const store = await open(t, [listing(), ...noting(log, [refusal, send(204, '')])]);
    await store.deleteMany(['x', 'y']);
    assert.deepEqual(log.sort(), ['DELETE a/x', 'DELETE a/y', 'POST']);
  }
});

test('list() sends StartAfter only for the first page, and reads no page ahead', async (t) => {
  const log: string[] = [];
  const pages = [pageOf(['2'], 't'), pageOf(['3'], 'u'), pageOf(['4'])];
  const store = await open(t, [listing(), ...noting(log, pages)]);
  for await (const { name } of store.list('x/', undefined, 'x/1')) if (name === 'x/3') break;
  assert.deepEqual(log, ['GET a/x/1', 'GET t']);
});

test('list() sorts and skips by itself in storage that does not', async (t) => {
  for (const first of [
    reject(501, 'NotImplemented'),
    pageOf(['1', '2'], 't'),
    pageOf(['5', '4']),
  ]) {
    const log: string[] = [];
    const all = [pageOf(['4', '1'], 't'), pageOf(['5', '2', '3'])];
    const store = await open(t, [listing(), ...noting(log, [first, ...all, ...all])]);
    assert.deepEqual(await namesIn(store, 'x/2'), ['3', '4', '5']);
    assert.deepEqual(await namesIn(store, 'x/4'), ['5']);
    assert.deepEqual(log, ['GET a/x/2', 'GET', 'GET t', 'GET', 'GET t']);
  }
});

test('list() fails once if only a later page is out of order', async (t) => {
  const pages = [pageOf(['2'], 't'), pageOf(['1'])];
  const store = await open(t, [listing(), ...pages, ...pages]);
  await assert.rejects(namesIn(store), { code: 'UNAVAILABLE', text: /not in ascending order/ });
  assert.deepEqual(await namesIn(store), ['1', '2']);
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
