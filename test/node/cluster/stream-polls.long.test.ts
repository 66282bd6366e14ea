// Lifetimes, leases and polls on the stream of operations, and the permissions that they need.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { DAY_MS } from '../../../src/lib/tls/testing/test-authority.ts';
import { eventually } from '../../harness/until.ts';
import { onPrefix, openStream, startAuthNode } from './auth-node.ts';
import { authenticate, type StreamRequest } from './operation-stream.ts';

const key = utf8('a/1');
const value = utf8('v');
const PUT: StreamRequest = { case: 'put', value: { key, value } };
const watch = { start: utf8('a/'), end: utf8('a0'), token: '0' };
const POLL = {
  timeoutMs: 60_000,
  request: { case: 'poll', value: { watch, waitMs: 60_000 } },
} as const;

async function start() {
  const node = await startAuthNode();
  const token = await node.addUser('app', onPrefix('read', 'a/'), onPrefix('write', 'a/'));
  const stream = openStream(node.clientAddress, { protocol: 'native' });
  await stream.send(authenticate(token));
  /** Resolves when the polls wait, with a function that returns their distinct results. */
  const park = async (count: number): Promise<() => Promise<string[]>> => {
    const polls = stream.operate(...Array.from({ length: count }, () => POLL));
    polls.catch(() => {});
    await eventually('the polls wait', () => node.kv.history.waiting === count);
    return async () => [
      ...new Set(
        (await polls).map((one) => (one.case === 'error' ? one.value.code : `${one.case}`)),
      ),
    ];
  };
  const change = (): void => node.kv.history.add({ type: 'put', key, value, version: 1 });
  return { node, stream, park, change };
}

test('a put with a TTL gets the response of a put, and reads report lifetimes', async () => {
  const { node, stream } = await start();
  const call = async (request: StreamRequest) => (await stream.operate({ request }))[0];
  const granted = await call({ case: 'grant', value: { name: key, ttlMs: 2000 } });
  assert.equal(granted?.case, 'grant');
  const { lease } = granted.value;
  assert.equal((await call({ case: 'expiringPut', value: { key, value, lease } }))?.case, 'put');
  await call({ case: 'expiringPut', value: { key: utf8('a/2'), value, ttlMs: 9 } });
  const got = await call({ case: 'get', value: { key } });
  assert.ok(got?.case === 'get' && got.value.leased);
  const page = await call({ case: 'scan', value: watch });
  assert.equal(page?.case, 'scan');
  assert.deepEqual(
    page.value.items.map(({ leased, ttlMs }) => leased || ttlMs),
    [true, 9],
  );
  assert.deepEqual((await call({ case: 'renew', value: { lease } }))?.value, { ttlMs: 2000 });
  assert.equal((await call({ case: 'revoke', value: { lease } }))?.case, 'revoke');
  const rejected = await stream.send(
    { case: 'renew', value: { lease } },
    { case: 'expiringPut', value: { key, value, ttlMs: 0 } },
    { case: 'grant', value: { name: key } },
    { case: 'poll', value: {} },
  );
  assert.deepEqual(
    rejected.map((text) => text.split(':')[0]),
    ['NOT_FOUND', 'INVALID_ARGUMENT', 'INVALID_ARGUMENT', 'INVALID_ARGUMENT'],
  );
  assert.equal(node.requests.totals().writes.requests, 8);
});

test('a put under a lease needs write permission on the name of the lease', async () => {
  const { node, stream } = await start();
  const put = { case: 'expiringPut', value: { key, value, lease: '1.Yi8.2' } } as const;
  const batch: StreamRequest = { case: 'batch', value: { writes: [{ write: put }] } };
  for (const result of await stream.send(put, batch)) {
    assert.match(result, /^PERMISSION_DENIED: User app may not use the leases named .*b\//);
  }
  assert.deepEqual(node.kv.calls, []);
});

test('10,000 polls wait on one stream, and leave the request slots free', async () => {
  const { node, stream, park } = await start();
  const results = await park(10_000);
  const { admission, requests } = node;
  assert.deepEqual(
    [admission.watchers, admission.requestsInFlight, admission.responseBytes],
    [10_000, 0, 0],
  );
  assert.deepEqual(await stream.send({ case: 'get', value: { key } }, PUT), ['OK', 'OK']);
  assert.deepEqual(await results(), ['poll']);
  assert.deepEqual([admission.watchers, admission.requestBytes], [0, 0]);
  assert.equal(requests.totals().reads.requests, 1);
});

test('waiting polls end with their stream', async () => {
  const { node, stream, park } = await start();
  await park(3);
  stream.close();
  await eventually(
    'the watch is released',
    () => node.kv.history.waiting === 0 && node.admission.watchers === 0,
  );
});

test('a shutdown ends waiting polls, and rejects new ones', async () => {
  const { node, stream, park } = await start();
  const results = await park(3);
  await node.http.drain();
  assert.deepEqual(await results(), ['UNAVAILABLE']);
  assert.match(String(await stream.send(POLL.request)), /^UNAVAILABLE: This node is shutting down/);
});

test('a poll returns no events after its permission was revoked', async () => {
  const { node, park, change } = await start();
  const results = await park(1);
  const role = { name: 'app', permissions: [onPrefix('read', 'a/')] };
  await node.policy.change({ type: 'revoke-permissions', role });
  change();
  assert.deepEqual(await results(), ['PERMISSION_DENIED']);
});

for (const isReplaced of [false, true]) {
  test(`a poll outlives its token only if the stream has a new one (${isReplaced})`, async () => {
    const { node, stream, park, change } = await start();
    const results = await park(1);
    const { secret } = await node.policy.createToken({
      user: 'app',
      description: '',
      ttlMs: DAY_MS,
    });
    if (isReplaced) await stream.send(authenticate(secret));
    node.clock.advance(DAY_MS / 2);
    change();
    assert.deepEqual(await results(), [isReplaced ? 'poll' : 'UNAUTHENTICATED']);
  });
}
