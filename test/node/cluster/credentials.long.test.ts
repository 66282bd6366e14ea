// Wrong, expired and revoked credentials at a node with `--auth`, over real sockets.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { connect as connectHttp2 } from 'node:http2';
import { Agent } from 'node:https';
import { after, test } from 'node:test';
import { connect } from 'node:tls';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { service as healthService } from 'grpc-health-check';
import { SignJWT, UnsecuredJWT } from 'jose';
import { clientSubject, writeCertificate } from '../../../src/cli/certs/issuing.ts';
import { dialOperations } from '../../../src/client/grpc-dial.ts';
import { AccessControl } from '../../../src/lib/auth/access-control.ts';
import { tokenId } from '../../../src/lib/auth/policy.ts';
import { hashToken } from '../../../src/lib/auth/token-secret.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import {
  DAY_MS,
  TestAuthority,
  writeTlsDirectory,
} from '../../../src/lib/tls/testing/test-authority.ts';
import { KV } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import {
  FRAME_KINDS,
  HEAD_BYTES,
  smallFrame,
  writeHead,
} from '../../../src/lib/wire/streams/frame-reader.ts';
import { FRAMES_PREFACE } from '../../../src/lib/wire/tcp/first-bytes.ts';
import { encodeScanToken } from '../../../src/node/features/kv/server/scan-routes.ts';
import { MemoryPolicy } from '../../../src/node/server/testing/memory-policy.ts';
import { ManualClock } from '../../../src/node/server/testing/memory-services.ts';
import { eventually } from '../../harness/until.ts';
import {
  ACCOUNT,
  AUDIENCE,
  type AuthNode,
  authority,
  createSigner,
  grpcCaller,
  type HttpCall,
  ISSUER,
  onPrefix,
  openStream,
  type Presented,
  startAuthNode,
} from './auth-node.ts';
import { authenticate, OperationStream, type StreamRequest } from './operation-stream.ts';

const PROTOCOLS = ['native', 'grpc'] as const;
const EVERY_KEY = [onPrefix('read', ''), onPrefix('write', '')];
const put = { key: utf8('k'), value: utf8('v') };
const PUT: StreamRequest = { case: 'put', value: put };
const PUT_RPC = '/matrixkv.v1.KV/Put';
const PUT_MESSAGE = KV.methods.put.request.encode(put);
const ALICE = 'matrixkv://demo/user/alice';

/** `OK`, or `CODE: message`. */
async function resultOf(node: AuthNode, path: string, call: HttpCall): Promise<string> {
  const { status, body } = await node.https(path, call);
  if (status < 400) return 'OK';
  const { code, error } = JSON.parse(body);
  return `${code}: ${error}`;
}

/** Opens one connection per protocol. The result writes a key on each of them. */
function connectAll(node: AuthNode, presented: Presented): () => Promise<string[]> {
  const { token } = presented;
  const http = [{}, { expect: 'fallback' }].map((headers) => {
    const agent = new Agent({ keepAlive: true });
    after(() => agent.destroy());
    return { ...presented, method: 'PUT', body: 'v', headers, agent };
  });
  const { call } = grpcCaller(node.clientAddress, presented);
  const streams = PROTOCOLS.map((protocol) =>
    openStream(node.peerAddress, { ...presented, protocol }),
  );
  let first = token === undefined ? [] : [authenticate(token)];
  return () => {
    const requests = [...first, PUT];
    first = [];
    return Promise.all([
      ...http.map((request) => resultOf(node, '/v1/kv/k', request)),
      call(PUT_RPC, PUT_MESSAGE),
      ...streams.map(async (stream) => String((await stream.send(...requests)).at(-1))),
    ]);
  };
}

async function assertAll(write: () => Promise<string[]>, expected: RegExp): Promise<void> {
  for (const result of await write()) assert.match(result, expected);
}

test('a wrong token is rejected in every protocol, even with a valid certificate', async () => {
  const node = await startAuthNode();
  await node.addUser(ACCOUNT, ...EVERY_KEY);
  await node.addUser('alice', ...EVERY_KEY);
  const { sign, jwk } = node.signer;
  const now = Math.floor(Date.now() / 1000);
  const claims = { iss: ISSUER, aud: AUDIENCE, sub: ACCOUNT, exp: now + 3600 };
  const withPublicKey = new SignJWT(claims).setProtectedHeader({ alg: 'HS256', kid: jwk.kid });
  const cases: readonly (readonly [string, RegExp])[] = [
    [`mkv_${'0'.repeat(64)}`, /API token is unknown or was revoked: create one/],
    [await sign({ exp: now - 3600 }), /service account token expired at \d{4}-/],
    [await sign({ exp: now - 1 }), /service account token expired at/],
    [await sign({ exp: undefined }), /claim exp is missing/],
    [await sign({ nbf: now + 3600 }), /not valid yet: check the clocks/],
    [await sign({ aud: 'matrixkv/prod' }), /request one for the audience matrixkv\/demo$/],
    [await sign({ iss: 'https://other.example' }), /issuer is not https:\/\/kubernetes.example/],
    [await sign({ sub: 'alice' }), /subject is not system:serviceaccount:NAMESPACE:NAME/],
    [new UnsecuredJWT(claims).encode(), /algorithm is not one of RS256/],
    [await withPublicKey.sign(utf8(JSON.stringify(jwk))), /algorithm is not one of RS256/],
    [await (await createSigner(jwk.kid)).sign(), /not signed by a key in --service-account-keys/],
    ['hunter2', /neither an API token nor a JWT/],
    ['two words', /credentials are malformed/],
  ];
  const files = await authority.issue('matrixkv://demo/admin');
  for (const [token, reason] of cases) {
    await assertAll(
      connectAll(node, { token, files }),
      RegExp(`^UNAUTHENTICATED: .*${reason.source}`),
    );
    assert.ok(!JSON.stringify(node.auditLines).includes(token));
  }
  assert.equal(node.kv.calls.length, 0);
  await assertAll(connectAll(node, { token: await sign() }), /^OK$/);
});

test('a certificate that does not identify a client of the cluster is rejected', async () => {
  const node = await startAuthNode();
  await node.addUser('alice', ...EVERY_KEY);
  const other = await TestAuthority.create('other');
  const uris = [ALICE, 'matrixkv://demo/admin'];
  const cases = [
    [
      await authority.issue('matrixkv://prod/admin'),
      /is for matrixkv:\/\/prod\/admin, but a client/,
    ],
    [await authority.issue('matrixkv://demo/user'), /is for matrixkv:\/\/demo\/user, but/],
    [await authority.issue(ALICE, { uris }), /alice and matrixkv:\/\/demo\/admin, but/],
    [
      await authority.issue(ALICE, { notAfter: node.clock.wallNow() - 1000 }),
      /certificate expired at .*mkv certs admin --force/,
    ],
    [await other.issue('matrixkv://demo/admin'), /"CN=other", which is not a trusted authority/],
  ] as const;
  for (const [files, reason] of cases) {
    await assertAll(connectAll(node, { files }), RegExp(`^UNAUTHENTICATED: .*${reason.source}`));
  }
  assert.equal(node.kv.calls.length, 0);
  await assertAll(connectAll(node, { files: await authority.issue(ALICE) }), /^OK$/);
});

test("a former user's certificate does not work for the next user of its name", async () => {
  const node = await startAuthNode();
  const issue = async () => {
    const directory = `${node.directory}/alice`;
    const certificate = new X509Certificate(authority.cert);
    const subject = clientSubject('demo', { type: 'user', name: 'alice' });
    const signer = { directory, certificate, key: authority.key, trusted: authority.cert };
    await writeCertificate(signer, { directory, subject, days: 1 });
    const read = (name: string) => readFile(`${directory}/${name}`, 'utf8');
    return { ca: authority.cert, cert: await read('tls.crt'), key: await read('tls.key') };
  };
  const old = await issue();
  await node.addUser('alice', ...EVERY_KEY);
  const open = connectAll(node, { files: old });
  await assertAll(open, /^OK$/);
  node.clock.advance(Date.now() - node.clock.wallNow());
  await node.policy.change({ type: 'delete-user', name: 'alice' });
  const next = await issue();
  await node.addUser('alice', ...EVERY_KEY);
  const revoked = /^UNAUTHENTICATED: .*former user alice: issue a new one/;
  await assertAll(open, revoked);
  for (const files of [old, await authority.issue(ALICE)])
    await assertAll(connectAll(node, { files }), revoked);
  await assertAll(connectAll(node, { files: next }), /^OK$/);
});

test('open connections follow every change of the policy', async () => {
  const node = await startAuthNode();
  const token = await node.addUser('alice', ...EVERY_KEY);
  const write = connectAll(node, { token });
  await assertAll(write, /^OK$/);
  const role = { name: 'alice', permissions: [onPrefix('write', '')] };
  await node.policy.change({ type: 'revoke-permissions', role });
  await assertAll(write, /^PERMISSION_DENIED: .*User alice .*`mkv user add alice --write PREFIX`$/);
  await node.policy.change({ type: 'grant-permissions', role });
  await assertAll(write, /^OK$/);
  node.policy.problem = 'The policy is too old';
  await assertAll(write, /^UNAVAILABLE: .*The policy is too old$/);
  await assertAll(connectAll(node, { files: node.nodeFiles }), /^OK$/);
  node.policy.problem = undefined;
  await node.policy.change({ type: 'delete-token', id: tokenId({ hash: hashToken(token) }) });
  await assertAll(write, /^UNAUTHENTICATED: .*revoked/);
  assert.equal(node.kv.calls.length, 3 * 5);
});

test('credentials expire on open connections', async () => {
  const node = await startAuthNode();
  await node.addUser(ACCOUNT, ...EVERY_KEY);
  const writers = [
    { token: await node.signer.sign() },
    { token: await node.addUser('alice', ...EVERY_KEY) },
    {
      files: await authority.issue('matrixkv://demo/admin', { notAfter: Date.now() + DAY_MS / 2 }),
    },
  ].map((presented) => connectAll(node, presented));
  for (const write of writers) await assertAll(write, /^OK$/);
  node.clock.advance(0.6 * DAY_MS);
  for (const write of writers) await assertAll(write, /^UNAUTHENTICATED: .* expired at /);
});

test('an HTTP client must connect again, and so presents its renewed certificate', async () => {
  const node = await startAuthNode();
  const token = await node.addUser('alice', ...EVERY_KEY);
  const notAfter = node.clock.wallNow() + 600_000;
  const files = await authority.issue(ALICE, { notAfter });
  const open = (call: HttpCall = {}) => {
    const agent = new Agent({ keepAlive: true });
    after(() => agent.destroy());
    return async () => {
      const { status, headers } = await node.https('/v1/kv/k', { ...call, files, agent });
      return `${status} ${headers.connection}`;
    };
  };
  node.clock.advance(600_000 - 20_000);
  const [fast, fallback] = [open(), open({ headers: { expect: 'fallback' } })];
  const [idle, withToken] = [open(), open({ token })];
  for (const get of [fast, fallback, idle, withToken]) assert.equal(await get(), '404 keep-alive');
  node.clock.advance(15_000);
  for (const get of [fast, fallback]) assert.equal(await get(), '404 close');
  node.clock.advance(10_000);
  assert.equal(await idle(), '401 close');
  assert.equal(await withToken(), '404 keep-alive');
});

test('a gRPC client with a rejected certificate must connect again', async () => {
  const node = await startAuthNode();
  const files = await (await TestAuthority.create('other')).issue(ALICE);
  const session = connectHttp2(`https://${node.clientAddress}`, { ...files, ca: authority.cert });
  after(() => session.destroy());
  const headers = { ':method': 'POST', ':path': PUT_RPC, 'content-type': 'application/grpc' };
  const [response] = await once(session.request(headers).end().resume(), 'response');
  assert.equal(response['grpc-status'], '16');
  await eventually('the node sends GOAWAY', () => session.closed);
});

test('a certificate is outdated a minute before it expires, or after half of a shorter time', () => {
  const clock = new ManualClock();
  const proof = { type: 'proof', method: 'certificate', user: 'a', isTrusted: () => true } as const;
  const access = new AccessControl({
    clock,
    observer: NOOP_OBSERVER,
    policy: new MemoryPolicy(clock),
    verifiers: { certificate: () => ({ ...proof, expiresAt }) },
  });
  const expiresAt = clock.wallNow() + DAY_MS;
  for (const ms of [DAY_MS - 60_000, 30_000, 15_000]) {
    const { certificateState } = access.connect({});
    clock.advance(ms - 1);
    assert.equal(certificateState(), 'current');
    clock.advance(1);
    assert.equal(certificateState(), 'outdated');
  }
});

test('removing an authority ends the open connections of its certificates, and no others', async () => {
  const node = await startAuthNode();
  const other = await TestAuthority.create('other');
  const trust = async (ca: string): Promise<void> => {
    await writeTlsDirectory(node.directory, { ...node.nodeFiles, ca });
    await node.security.reload();
  };
  await trust(authority.cert + other.cert);
  const removed = connectAll(node, { files: await other.issue('matrixkv://demo/admin') });
  const kept = connectAll(node, { files: await authority.issue('matrixkv://demo/admin') });
  for (const write of [removed, kept]) await assertAll(write, /^OK$/);
  await trust(authority.cert);
  await assertAll(removed, /^UNAUTHENTICATED: .*authority of the client certificate is no longer/);
  await assertAll(kept, /^OK$/);
});

test('the key file is reloaded as people save it, and removing a key ends its tokens', async () => {
  const node = await startAuthNode();
  await node.addUser(ACCOUNT, ...EVERY_KEY);
  const second = await createSigner('second', 'RS256');
  const save = async (content: string | Buffer | undefined): Promise<string | undefined> => {
    await (content === undefined ? rm(node.keysFile) : writeFile(node.keysFile, content));
    await node.security.reload();
    return node.security.verifiers.serviceAccounts?.problem;
  };
  const old = connectAll(node, { token: await node.signer.sign() });
  const early = { token: await second.sign(), agent: new Agent({ keepAlive: true }) };
  after(() => early.agent.destroy());
  await assertAll(old, /^OK$/);
  assert.match(await resultOf(node, '/v1/kv', early), /not signed by a key/);

  assert.match((await save('{"keys":[')) ?? '', /not a JSON Web Key Set/);
  assert.match((await save('{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}')) ?? '', /secret key/);
  assert.match((await save(undefined)) ?? '', /ENOENT/);
  await assertAll(old, /^OK$/);

  const json = JSON.stringify({ keys: [second.jwk] }, null, 2).replaceAll('\n', '\r\n');
  assert.equal(await save(Buffer.from(`\ufeff${json}`)), undefined);
  await assertAll(
    old,
    /^UNAUTHENTICATED: .*key that signed the service account token is no longer/,
  );
  node.clock.advance(1000);
  assert.equal(await resultOf(node, '/v1/kv', early), 'OK');
});

test('a stream runs each operation with the token that precedes it', async () => {
  const node = await startAuthNode();
  await node.addUser(ACCOUNT, ...EVERY_KEY);
  const reader = await node.addUser('reader', onPrefix('read', ''));
  for (const protocol of PROTOCOLS) {
    const stream = openStream(node.clientAddress, { protocol });
    const [valid, wrong] = [await node.signer.sign(), await node.signer.sign({ aud: 'x' })];
    const large: StreamRequest = { case: 'put', value: { ...put, value: Buffer.alloc(500_000) } };
    const results: string[][] = await Promise.all([
      stream.send(PUT, authenticate(valid), large, authenticate(wrong), PUT),
      stream.send(authenticate(reader), PUT),
    ]);
    const [denied, forbidden] = ['UNAUTHENTICATED', 'PERMISSION_DENIED'];
    assert.deepEqual(
      results.flat().map((result) => result.split(':')[0]),
      [denied, 'OK', 'OK', denied, denied, 'OK', forbidden],
    );
  }
});

test('a user learns nothing about keys outside the granted prefixes', async () => {
  const node = await startAuthNode();
  const token = await node.addUser(
    'alice',
    onPrefix('read', 'team-1/'),
    onPrefix('write', 'team-1/'),
  );
  const foreign = encodeScanToken({ isReverse: false, next: utf8('team-2/') });
  const writes = ['team-1/b', 'team-2/a'].map((key) => ({ type: 'put', key, value: 'new' }));
  const requests: readonly (readonly [string, HttpCall])[] = [
    ['/v1/kv?start=team-1', {}],
    ['/v1/kv?start=team-1/', {}],
    ['/v1/kv?prefix=team-1', {}],
    ['/v1/kv?prefix=team-10/', {}],
    ['/v1/kv?end=team-10&reverse', {}],
    [`/v1/kv?continue=${foreign}`, {}],
    [`/v1/count?continue=${foreign}`, {}],
    ['/v1/batch', { method: 'POST', body: JSON.stringify({ writes }) }],
    ['/get?key=team-2/a', {}],
    ['/v1/kv/team-2/a', { method: 'HEAD' }],
    ['/v1/kv/team-1', {}],
    ['/v1/kv/team-2/a', { headers: { 'if-none-match': '*' } }],
    ['/v1/kv/team-2/a', { method: 'PUT', body: 'new', headers: { 'if-none-match': '*' } }],
    ['/v1/kv/team-2/a', { method: 'DELETE', headers: { 'if-match': '"1"' } }],
  ];
  const agent = new Agent({ keepAlive: true });
  after(() => agent.destroy());
  const sendAll = async (): Promise<string[]> => {
    const bodies: string[] = [];
    for (const [path, call] of requests) {
      const { status, body } = await node.https(path, { ...call, token, agent });
      assert.equal(status, 403, path);
      bodies.push(body);
    }
    return bodies;
  };
  const whileAbsent = await sendAll();
  assert.match(
    whileAbsent[0] ?? '',
    /from \\"team-1\\" to the end, because a range must lie within one/,
  );
  assert.deepEqual(node.kv.calls, []);
  for (const key of ['team-1/a', 'team-10/a', 'team-2/a']) {
    await node.https(`/v1/kv/${key}`, { method: 'PUT', body: 'v', files: node.nodeFiles });
  }
  assert.deepEqual(await sendAll(), whileAbsent);
  const keysAt = async (path: string): Promise<string[]> =>
    JSON.parse((await node.https(path, { token })).body).items.map(
      ({ key }: { key: string }) => key,
    );
  assert.deepEqual(await keysAt('/v1/kv?prefix=team-1/'), ['team-1/a']);
  assert.deepEqual(await keysAt(`/v1/kv?prefix=team-1/&continue=${foreign}`), []);
});

test('an API token in plain text is rejected, and its id is logged as exposed', async () => {
  const [open, strict] = [await startAuthNode({ isAuth: false }), await startAuthNode()];
  const token = await open.addUser('alice');
  const get = (node: AuthNode, authorization: string): Promise<Response> =>
    fetch(`http://${node.clientAddress}/v1/auth/whoami`, { headers: { authorization } });
  const exposed = /sent without TLS, so others may have read it: revoke it/;
  const response = await get(open, `Bearer ${token}`);
  assert.equal(response.status, 401);
  assert.match(await response.text(), exposed);
  assert.match(
    await grpcCaller(open.peerAddress, { token }, true).call(PUT_RPC, PUT_MESSAGE),
    exposed,
  );
  const target = { address: open.clientAddress, secureContext: undefined };
  const stream = new OperationStream((events) => dialOperations(target, events));
  for (const result of await stream.send(authenticate(token), PUT)) assert.match(result, exposed);
  stream.close();
  const rejection = await get(strict, `Bearer ${token}`);
  assert.equal(rejection.status, 400);
  assert.match(await rejection.text(), exposed);
  assert.match(
    await grpcCaller(strict.clientAddress, { token }, true).call(PUT_RPC, PUT_MESSAGE),
    exposed,
  );
  assert.doesNotMatch(await (await get(strict, 'Basic cHJveHk6')).text(), exposed);
  await eventually('both requests are logged', () => strict.auditLines.length === 2);
  for (const line of [...open.auditLines, ...strict.auditLines]) {
    assert.equal(line['message'], 'API token was exposed in plain text');
    assert.equal(line['tokenId'], tokenId({ hash: hashToken(token) }));
  }
  assert.deepEqual([open.auditLines.length, open.kv.calls], [4, []]);

  // Without --auth, other credentials are ignored, and so is an API token over TLS.
  assert.deepEqual(await (await get(open, 'Basic cHJveHk6')).json(), { authEnabled: false });
  await assertAll(connectAll(open, { token: `mkv_${'0'.repeat(64)}` }), /^OK$/);
});

test('a caller without permissions holds nothing of the shared memory budget', async () => {
  const node = await startAuthNode();
  const { admission } = node;
  const open = () => connect({ host: '127.0.0.1', port: node.port, ca: authority.cert });
  const head = 'PUT /v1/kv/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n';
  for (const extra of [
    '',
    'Expect: 100-continue\r\n',
    `Authorization: Bearer ${await node.signer.sign()}\r\n`,
  ]) {
    const socket = open();
    socket.write(`${head}${extra}\r\n${'x'.repeat(2000)}`);
    assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 40[13] /);
    socket.destroy();
  }
  const [{ code }] = await once(grpcCaller(node.clientAddress, {}).open(PUT_RPC), 'error');
  assert.equal(code, 16, 'The call fails before it has sent a message');

  // The start of a stream's first message, which could still hold a token.
  const socket = open().resume();
  after(() => socket.destroy());
  socket.write(unfinishedStream(1_000_000));
  await eventually('the message is counted', () => admission.anonymous.requestBytes === 1_000_000);
  assert.deepEqual([admission.requestBytes, admission.requestsInFlight], [0, 0]);
  socket.destroy();
  await eventually('the memory is released', () => admission.anonymous.requestBytes === 0);
});

test('a stream does not keep an oversized token in memory', async () => {
  const node = await startAuthNode();
  const present = async (): Promise<void> => {
    const stream = openStream(node.clientAddress, { protocol: 'native' });
    const [result] = await stream.send(authenticate('x'.repeat(1_000_000)));
    assert.match(result ?? '', /^UNAUTHENTICATED: The credentials are malformed/);
  };
  const bytes = await retainedBytesOf(present, 10);
  assert.ok(bytes < 500_000, `Each stream retains ${bytes} bytes`);
});

test('the health service forgets the name that a closed watch has asked for', async () => {
  const node = await startAuthNode();
  const { path, requestSerialize } = must(healthService['Watch'], 'The service has Watch');
  const { open } = grpcCaller(node.clientAddress, {});
  let count = 0;
  const watch = async (): Promise<void> => {
    count += 1;
    const stream = open(path);
    stream.end(requestSerialize({ service: String(count).padEnd(8000, 'x') }));
    await once(stream, 'data');
    stream.cancel();
  };
  const bytes = await retainedBytesOf(watch, 300);
  assert.ok(bytes < 6000, `Each watch retains ${bytes} bytes`);
});

test('the rejection of a certificate shortens the name of its issuer', async () => {
  const node = await startAuthNode();
  const files = await (await TestAuthority.create('x'.repeat(40_000))).issue(ALICE);
  const shortened = /^UNAUTHENTICATED: .* signed by "CN=x{253}\.\.\.", which is not a trusted/;
  await assertAll(connectAll(node, { files }), shortened);
});

test('whoami describes the caller, and the probes show details only to a monitor', async () => {
  const node = await startAuthNode();
  const token = await node.addUser('alice', onPrefix('read', 'shop/'), { type: 'monitor' });
  const whoami = async (presented: Presented) =>
    JSON.parse((await node.https('/v1/auth/whoami', presented)).body);
  assert.deepEqual(await whoami({ token }), {
    authEnabled: true,
    user: 'alice',
    method: 'token',
    roles: ['alice'],
    permissions: [{ type: 'read', prefix: 'shop/' }, { type: 'monitor' }],
    expiresAt: new Date(node.clock.wallNow() + DAY_MS / 2).toISOString(),
  });
  const account = await whoami({ token: await node.signer.sign() });
  assert.deepEqual(
    [account.user, account.method, account.permissions],
    [ACCOUNT, 'service-account', []],
  );
  const monitor = await whoami({ files: await authority.issue('matrixkv://demo/monitor') });
  assert.deepEqual([monitor.user, monitor.method], ['matrixkv://demo/monitor', 'certificate']);
  assert.equal((await node.https('/readyz?verbose')).body, 'readyz ok\n');
  assert.equal((await node.https('/readyz?verbose', { token: 'mkv_wrong' })).body, 'readyz ok\n');
  assert.match((await node.https('/readyz?verbose', { token })).body, /\[\+\] storage ok/);
});

test('the audit log records changes, superusers and a limited number of denials', async () => {
  const node = await startAuthNode();
  const token = await node.addUser('root', { type: 'admin' });
  const who = { audit: true, user: 'root', method: 'token', address: '127.0.0.1' };
  await node.https('/v1/auth/users', { token });
  await node.https('/v1/shards/split', { token, method: 'POST', body: '{"key":"m"}' });
  assert.deepEqual(node.auditLines.splice(0), [
    {
      ...who,
      tokenId: tokenId({ hash: hashToken(token) }),
      message: 'Administrative request',
      action: 'POST /v1/shards/split',
      path: '/v1/shards/split',
      details: { key: '"m"' },
      result: 'OK',
    },
  ]);
  const created = await node.https('/v1/auth/tokens', {
    token,
    method: 'POST',
    body: '{"user":"root"}',
  });
  const secret = JSON.parse(created.body).token;
  await node.https(`/v1/auth/tokens/${secret}`, { token, method: 'DELETE' });
  assert.ok(!JSON.stringify(node.auditLines).includes(secret));
  assert.deepEqual(
    node.auditLines.splice(0).map(({ result }) => result),
    ['OK', 'INVALID_ARGUMENT'],
  );

  const superuser = openStream(node.clientAddress, { protocol: 'native', files: node.nodeFiles });
  await superuser.send(PUT, PUT, { case: 'get', value: put });
  assert.deepEqual(
    node.auditLines.splice(0).map(({ user, action }) => `${user} ${action}`),
    ['matrixkv://demo/node put', 'matrixkv://demo/node get'],
  );

  await openStream(node.clientAddress, { protocol: 'native' }).send(...Array(25).fill(PUT));
  node.clock.advance(1000);
  assert.deepEqual(
    node.auditLines.map(({ reason, suppressed }) => reason ?? suppressed),
    [...Array(10).fill('missing'), 15],
  );
});

test('the audit log records a prefix whose JSON escape resembles the start of a JWT', async () => {
  const node = await startAuthNode();
  const token = await node.addUser('root', { type: 'admin' });
  const permissions = [{ type: 'read', prefix: '\u001eyJa.eyJb.c' }];
  const call = { token, method: 'POST', body: JSON.stringify({ permissions }) };
  assert.equal(await resultOf(node, '/v1/auth/roles/r/grant', call), 'OK');
  assert.partialDeepStrictEqual(node.auditLines, [{ details: { permissions } }]);
  await node.https(`/v1/auth/tokens/${await node.signer.sign()}`, { token, method: 'DELETE' });
  assert.equal(node.auditLines.at(-1)?.['path'], '/v1/auth/tokens/[redacted]');
});

/** The average growth of the heap per run. An equal number of runs warms up the code first. */
async function retainedBytesOf(run: () => Promise<void>, runs: number): Promise<number> {
  setFlagsFromString('--expose-gc');
  const collectGarbage: () => void = runInNewContext('gc');
  const heapAfterRuns = async (): Promise<number> => {
    for (let done = 0; done < runs; done += 1) await run();
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };
  const before = await heapAfterRuns();
  return ((await heapAfterRuns()) - before) / runs;
}

/** The opening of a native stream, and the header of a message of this size. */
function unfinishedStream(bytes: number): Buffer {
  const header = new Uint8Array(HEAD_BYTES);
  writeHead(header, FRAME_KINDS.message, bytes);
  const opening = smallFrame(FRAME_KINDS.open, utf8('/matrixkv.v1.Operations/Operate'));
  return Buffer.concat([FRAMES_PREFACE, opening, header]);
}
