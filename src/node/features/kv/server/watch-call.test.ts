import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Client, credentials, status } from '@grpc/grpc-js';
import { eventually } from '../../../../../test/harness/until.ts';
import { WATCH_TOKEN_LENGTH_MAX } from '../../../../lib/api/kv/kv-limits.ts';
import { utf8 } from '../../../../lib/kernel/bytes.ts';
import type { ServerLimits } from '../../../server/limits.ts';
import { startMemoryNode } from '../../../server/testing/memory-node.ts';
import { openGrpcWatch } from '../../../server/testing/watch-clients.ts';

const key = utf8('a');

async function start(limits: Partial<ServerLimits> = {}) {
  const node = await startMemoryNode({ limits });
  const client = new Client(`127.0.0.1:${node.port}`, credentials.createInsecure());
  after(() => {
    client.close();
    return node.close();
  });
  const change = (version: number, value = utf8('v')): void =>
    node.kv.history.add({ type: 'put', key, value, version });
  return { ...node, client, change };
}

test('Watch streams changes, resumes at a token, and frees its slot when cancelled', async () => {
  const { client, change, admission, requests } = await start({ requestsInFlightMax: 1 });
  const first = openGrpcWatch(client, { start: key });
  const { token, events } = await first.next();
  assert.deepEqual(events, []);
  change(1);
  assert.equal((await first.next()).events[0]?.version, 1);
  const second = openGrpcWatch(client, { start: key, token });
  assert.equal((await second.next()).events[0]?.version, 1);
  assert.deepEqual([admission.watchers, admission.requestsInFlight], [2, 0]);
  for (const { call } of [first, second]) call.cancel();
  await eventually(
    'the watch is released',
    () => admission.watchers === 0 && admission.requestBytes === 0,
  );
  assert.equal(requests.totals().reads.requests, 0);
});

test('Watch accepts the longest token under any value limit, and reports its errors', async () => {
  const { client, change, kv } = await start({ valueBytesMax: 16, watchersMax: 1 });
  const token = '0'.repeat(WATCH_TOKEN_LENGTH_MAX);
  const fails = (request: object, code: number, details: RegExp): Promise<void> =>
    assert.rejects(openGrpcWatch(client, request).next(), { code, details });
  await fails({ token: `${token}0` }, status.INVALID_ARGUMENT, /Watch token has 524289 bytes/);
  await fails({ start: key, end: key }, status.INVALID_ARGUMENT, /range to watch is empty/);
  change(1);
  kv.history.trim();
  await fails({ token }, status.OUT_OF_RANGE, /HISTORY_GONE/);
  await openGrpcWatch(client, {}).next();
  await fails({}, status.RESOURCE_EXHAUSTED, /1 watches are open/);
});

test('a shutdown ends all watches, and does not wait for one that is not read', async () => {
  // The test would time out if the shutdown waited for the grace period.
  const { client, change, admission, kv, close } = await start({ closeGraceMs: 3_600_000 });
  const [idle, slow] = [openGrpcWatch(client, { end: key }), openGrpcWatch(client, {})];
  await Promise.all([idle.next(), slow.next()]);
  const value = new Uint8Array(2 ** 20);
  for (let version = 1; version <= 200; version += 1) change(version, value);
  let polls = 0;
  let quietRounds = 0;
  await eventually('the watch stalls', () => {
    quietRounds = polls === kv.calls.length ? quietRounds + 1 : 0;
    polls = kv.calls.length;
    return quietRounds > 50;
  });
  assert.ok(polls < 100, `${polls} polls`);
  assert.equal(Math.floor(admission.responseBytes / value.length), 1);
  const ended = assert.rejects(idle.next(), { code: status.UNAVAILABLE, details: /shutting down/ });
  await close();
  await ended;
  assert.deepEqual([admission.watchers, admission.responseBytes], [0, 0]);
});
