// A user who exhausts a limit of the node does not lock out another user, on any protocol.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { eventually } from '../../harness/until.ts';
import { grpcCaller, onPrefix, openStream, startAuthNode } from './auth-node.ts';
import { authenticate } from './operation-stream.ts';

const LIMIT = 16;
const key = utf8('a');
const POLL = {
  timeoutMs: 60_000,
  request: { case: 'poll', value: { watch: { start: key, token: '0' }, waitMs: 60_000 } },
} as const;

async function start() {
  const node = await startAuthNode({ limits: { watchersMax: LIMIT, requestsInFlightMax: LIMIT } });
  const addUser = async (name: string) => {
    const token = await node.addUser(name, onPrefix('read', ''));
    const stream = openStream(node.clientAddress, { protocol: 'native' });
    await stream.send(authenticate(token));
    return { token, stream };
  };
  return { node, greedy: await addUser('greedy'), other: await addUser('other') };
}

test('a user with all watchers leaves some to another user', async () => {
  const { node, greedy, other } = await start();
  greedy.stream.operate(...Array.from({ length: LIMIT }, () => POLL)).catch(() => {});
  await eventually('the polls wait', () => node.kv.history.waiting === LIMIT);
  assert.match(`${await greedy.stream.send(POLL.request)}`, /OVERLOADED/);
  const shortPoll = { case: 'poll', value: { ...POLL.request.value, waitMs: 1 } } as const;
  assert.deepEqual(await other.stream.send(shortPoll), ['OK']);
});

test("every protocol counts a request against its user's share", async () => {
  const { node, greedy, other } = await start();
  const account = node.admission.openClient(() => {}).ofUser('greedy');
  for (let slot = 0; slot < LIMIT; slot += 1) account.enter(0);
  const rejections = async ({ token, stream }: typeof greedy) => {
    const isRejected = async (path: string, headers = {}) =>
      (await node.https(path, { token, headers })).body.includes('OVERLOADED');
    const { call } = grpcCaller(node.clientAddress, { token });
    return {
      native: `${await stream.send({ case: 'get', value: { key } })}` !== 'OK',
      grpc: (await call('/matrixkv.v1.KV/Get', KV.methods.get.request.encode({ key }))) !== 'OK',
      fastPath: await isRejected('/v1/kv/a'),
      http: await isRejected('/v1/kv/a', { connection: 'close', expect: '100-continue' }),
    };
  };
  const all = (is: boolean) => ({ native: is, grpc: is, fastPath: is, http: is });
  assert.deepEqual(await rejections(greedy), all(true));
  assert.deepEqual(await rejections(other), all(false));
});
