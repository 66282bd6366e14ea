// A reconcile against an API server that, as on EKS, lists a key that signs no tokens.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { FakeApiServer } from '../../../test/deploy/operator/fake-api-server.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { TestAuthority } from '../../lib/tls/testing/test-authority.ts';
import { Controller } from '../controller.ts';
import { DatabaseClient } from '../database/database-client.ts';
import { connectApiServer } from '../kube/api-server.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { EventInput } from '../runtime/event-recorder.ts';
import { clusterOf, TLS_OPTIONS } from '../testing/test-world.ts';
import { liveSource } from './cluster-objects.ts';

const KEY = { namespace: 'kv', name: 'demo' };
const DISCOVERY = '/.well-known/openid-configuration';
const MINUTE_MS = 60_000;
const authority = await TestAuthority.create();
const serverFiles = await authority.issue('https://issuer');
setDefaultCACertificates([authority.cert]);

async function createSigner(kid: string) {
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const sign = (iss: string): Promise<string> =>
    new SignJWT({ iss, sub: 'system:serviceaccount:system:operator' })
      .setProtectedHeader({ alg: 'ES256', kid })
      .sign(privateKey);
  return { jwk: { ...(await exportJWK(publicKey)), kid }, sign };
}
const unused = await createSigner('unused');
const first = await createSigner('first');
const second = await createSigner('second');

/** Caches age only when the test says so. Timers run normally. */
class SkippingClock extends SystemClock {
  skippedMs = 0;

  override now(): number {
    return this.skippedMs;
  }
}

async function setUp(t: TestContext) {
  /** By path. A string is the target of a redirect. */
  const documents = new Map<string, object | string>();
  const requests: (string | undefined)[] = [];
  const server = createServer(serverFiles, ({ url = '', headers }, response) => {
    requests.push(headers.authorization);
    const document = documents.get(url);
    if (typeof document === 'string') response.writeHead(302, { location: document }).end();
    else if (document === undefined) response.writeHead(429).end('Rate exceeded');
    else response.end(JSON.stringify(document));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const issuer = `https://127.0.0.1:${(server.address() as AddressInfo).port}/id/1`;
  documents.set(`/id/1${DISCOVERY}`, { issuer, jwks_uri: `${issuer}/keys` });
  documents.set('/id/1/keys', { keys: [first.jwk] });

  const fake = await FakeApiServer.start();
  fake.documents.set(DISCOVERY, { issuer });
  fake.documents.set('/openid/v1/jwks', { keys: [unused.jwk] });
  fake.token = await first.sign(issuer);
  const cluster = clusterOf({ tls: {}, clusterID: 'demo' });
  fake.objects.put({ ...cluster, metadata: KEY });
  const clock = new SkippingClock();
  const kube = connectApiServer({ clock, timeoutMs: 60_000, credentials: fake.credentials });
  t.after(async () => {
    kube.close();
    server.close().closeAllConnections();
    await fake.close();
  });
  const events: EventInput[] = [];
  const controller = new Controller({
    clock,
    kube,
    random: new SeededRandom(1),
    observer: NOOP_OBSERVER,
    caches: liveSource(kube),
    imageRepository: 'matrixkv/matrixkv',
    mayReadNodes: false,
    platformAssignsUserIds: false,
    tlsOptions: TLS_OPTIONS,
    events: { record: (event) => events.push(event) },
    database: new DatabaseClient(() => Promise.reject(new Error('no pod runs'))),
  });
  /** Returns TLSReady, and the ids of the keys that the nodes get. */
  const reconcile = async (afterMs = 0) => {
    clock.skippedMs += afterMs;
    for (let round = 0; round < 3; round++) await controller.reconcile(KEY);
    const { status } = await controller.reconcile(KEY);
    const ready = status?.conditions?.find(({ type }) => type === 'TLSReady');
    const trust = fake.objects.get(KINDS.configMap, { ...KEY, name: 'demo-trust' });
    const { keys } = JSON.parse(Object(trust).data['service-account-keys.json']);
    const kids: string[] = keys.map(({ kid }: { kid: string }) => kid);
    return { state: [ready?.reason, ...kids], message: ready?.message ?? '' };
  };
  return { issuer, documents, requests, fake, events, reconcile };
}

test("the issuer is not asked if the API server's keys verify the operator's token", async (t) => {
  const { issuer, fake, requests, reconcile } = await setUp(t);
  fake.token = await unused.sign(issuer);
  assert.deepEqual((await reconcile()).state, ['CertificatesValid', 'unused']);
  assert.deepEqual(requests, []);
});

test("nodes get the issuer's keys, also after a rotation, and keep them during its outage", async (t) => {
  const { issuer, documents, fake, requests, reconcile } = await setUp(t);
  assert.deepEqual((await reconcile()).state, ['CertificatesValid', 'first']);
  assert.deepEqual(requests, [undefined, undefined], 'Responses are cached, and no token is sent');

  documents.set('/id/1/keys', { keys: [first.jwk, second.jwk] });
  assert.deepEqual((await reconcile(MINUTE_MS)).state, ['CertificatesValid', 'first', 'second']);

  documents.clear();
  requests.length = 0;
  fake.token = await second.sign(issuer);
  const outage = await reconcile(MINUTE_MS);
  assert.deepEqual(outage.state, ['ServiceAccountKeysUnavailable', 'first', 'second']);
  assert.match(outage.message, /last known keys.*status 429: Rate exceeded/);
  assert.equal(requests.length, 1, 'A failure is cached too');
});

test('an API server without keys does not hide those of the issuer', async (t) => {
  const { fake, reconcile } = await setUp(t);
  fake.documents.set('/openid/v1/jwks', { keys: [] });
  assert.deepEqual((await reconcile()).state, ['CertificatesValid', 'first']);
});

test("a condition and an event say why the operator's token does not verify", async (t) => {
  const { issuer, documents, events, reconcile } = await setUp(t);
  const valid = new Map(documents);
  const cases: readonly (readonly [string, object | string, RegExp])[] = [
    ['/keys', { keys: [second.jwk] }, /issuer's keys do not verify it either.*no applicable key/],
    ['/keys', { keys: [{ ...second.jwk, kid: 'first' }] }, /signature verification failed/],
    ['/keys', { keys: [first.jwk, { kty: 'oct', k: 'AA' }] }, /secret key/],
    ['/keys', { keys: [first.jwk], padding: 'x'.repeat(300_000) }, /too large/],
    ['/keys', `${issuer}/elsewhere`, /redirect/],
    [DISCOVERY, { issuer, jwks_uri: issuer.replace('https', 'http') }, /not an https URL/],
    [DISCOVERY, { issuer: `${issuer}0`, jwks_uri: `${issuer}/keys` }, /names another issuer/],
  ];
  for (const [path, document, expected] of cases) {
    for (const [name, value] of valid) documents.set(name, value);
    documents.set(`/id/1${path}`, document);
    const { state, message } = await reconcile(MINUTE_MS);
    assert.deepEqual(state, ['ServiceAccountTokensRejected', 'unused']);
    assert.match(message, expected);
  }
  const warning = events.find(({ reason }) => reason === 'ServiceAccountTokensRejected');
  assert.equal(warning?.type, 'Warning');
});

test("the operator's token must name the issuer that the nodes expect", async (t) => {
  const { fake, reconcile } = await setUp(t);
  fake.token = await unused.sign('https://old.invalid');
  const { state, message } = await reconcile();
  assert.deepEqual(state, ['ServiceAccountTokensRejected', 'unused']);
  assert.match(message, /names the issuer https:\/\/old.invalid/);
});

test('a token that a pod would not get is not checked', async (t) => {
  const { fake, requests, reconcile } = await setUp(t);
  for (const token of ['k8s-aws-v1.abc', await first.sign('kubernetes/serviceaccount')]) {
    fake.token = token;
    assert.deepEqual((await reconcile()).state, ['CertificatesValid', 'unused']);
  }
  assert.deepEqual(requests, []);
});
