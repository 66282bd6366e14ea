// How the client renews its token, against whole nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, type Reloadable } from '../../../src/client/client.ts';
import type { Dial } from '../../../src/client/ports.ts';
import { tokenId } from '../../../src/lib/auth/policy.ts';
import type { PolicyChange } from '../../../src/lib/auth/policy-service.ts';
import { hashToken } from '../../../src/lib/auth/token-secret.ts';
import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { NodeCluster } from '../../node/cluster/node-cluster.ts';

const MINUTE_MS = 60_000;
const REJECTED = { code: 'UNAUTHENTICATED', outcome: 'not-applied', retry: 'no' };
const AUTH = { auth: { maxAgeMs: 60 * MINUTE_MS } };

/** A cluster in which the user `app` may read and write all keys. */
async function start(nodes: number, settings = { isAuthOn: true }) {
  const cluster = await NodeCluster.start(nodes, {
    configOf: () => (settings.isAuthOn ? AUTH : {}),
  });
  const n1 = () => cluster.member('n1');
  const soon = () => ({ deadline: n1().clock.now() + 10_000 });
  const change = (one: PolicyChange) => cluster.settle(n1().node.policyAdmin.change(one, soon()));
  const permissions = (['read', 'write'] as const).map((type) => ({ type, prefix: EMPTY }));
  await change({ type: 'grant-permissions', role: { name: 'all', permissions } });
  await change({ type: 'grant-roles', user: { name: 'app', roles: ['all'] } });
  return {
    cluster,
    createToken: async (ttlMs = 60 * MINUTE_MS): Promise<string> => {
      const request = { user: 'app', description: '', ttlMs };
      return (await cluster.settle(n1().node.policyAdmin.createToken(request, soon()))).secret;
    },
    revoke: (secret: string) =>
      change({ type: 'delete-token', id: tokenId({ hash: hashToken(secret) }) }),
    connect: (token: Reloadable, dial: Dial = cluster.dialFrom('client')) =>
      new Client(
        { clock: n1().clock, random: new SeededRandom(2), dial },
        { endpoints: [...cluster.members.keys()], token },
      ),
  };
}

test('a busy client replaces its token before it expires, and sends each token once', async () => {
  const { cluster, createToken, connect } = await start(1);
  const tokens = [await createToken(1.5 * MINUTE_MS), await createToken()];
  const sent: unknown[] = [];
  const errors: string[] = [];
  let calls = 0;
  const kv = connect(
    () => tokens[Math.min(calls++, 1)] ?? '',
    observed(cluster.dialFrom('client'), { sent, errors }),
  );
  for (let round = 0; round < 11; round += 1) {
    await cluster.settle(kv.put('a', 'b'));
    await cluster.run(10_000);
  }
  assert.deepEqual({ sent, errors, calls }, { sent: tokens, errors: [], calls: 2 });
});

test('calls that are rejected for an expired token share one reload, and are applied once', async () => {
  const { cluster, createToken, connect } = await start(1);
  let token = await createToken(5000);
  let calls = 0;
  const kv = connect(async () => {
    calls += 1;
    return `${token}\n`;
  });
  await cluster.settle(kv.put('a', 'b'));
  token = await createToken();
  await cluster.run(6000);
  calls = 0;
  const keys = Array.from({ length: 100 }, (_, index) => `key ${index}`);
  const results = await cluster.settle(kv.putMany(keys.map((key) => [key, 'value'])));
  assert.ok(results.every(({ applied, existed }) => applied && !existed));
  assert.equal(calls, 1);
});

test('no call fails when a restart turns authentication on after the token was replaced', async () => {
  const settings = { isAuthOn: false };
  const { cluster, createToken, connect } = await start(3, settings);
  let token = 'mkv_ignored';
  const kv = connect(() => token);
  await cluster.settle(kv.put('a', '0'));
  token = await createToken();
  settings.isAuthOn = true;
  let writes = 0;
  let isRestarting = true;
  const writing = (async () => {
    for (; isRestarting; writes += 1) await kv.put('a', String(writes + 1));
  })();
  for (const name of ['n3', 'n2', 'n1']) await cluster.restart(name);
  isRestarting = false;
  await cluster.settle(writing);
  assert.equal((await cluster.settle(kv.get('a')))?.text, String(writes));
  await assert.rejects(cluster.settle(connect('mkv_ignored').get('a')), REJECTED);
});

test('a rejected call ends at once, even if the function never repeats a token', async () => {
  const { cluster, connect } = await start(1);
  let calls = 0;
  for (const token of ['mkv_wrong', () => `mkv_${calls++}`]) {
    const startedAt = cluster.scheduler.now();
    const failure = { ...REJECTED, text: /unknown or was revoked/ };
    await assert.rejects(cluster.settle(connect(token).put('a', 'b')), failure);
    assert.ok(cluster.scheduler.now() - startedAt < 100);
  }
  assert.equal(calls, 2);
});

test('a function that fails or hangs matters only once the token is rejected', async () => {
  const { cluster, createToken, revoke, connect } = await start(1);
  const first = await createToken();
  let load = async (): Promise<string> => first;
  const hang = (): Promise<string> => new Promise(() => {});
  const fail = (): Promise<string> => Promise.reject(new Error('gone'));
  const kv = connect(() => load());
  await cluster.settle(kv.put('a', 'b'));
  for (load of [hang, fail]) {
    await cluster.run(6000);
    cluster.disconnect('client', 'n1');
    assert.equal((await cluster.settle(kv.get('a')))?.text, 'b');
  }
  await revoke(first);
  await assert.rejects(cluster.settle(kv.get('a')), { ...REJECTED, text: /revoked.*failed: gone/ });
  load = hang;
  await assert.rejects(cluster.settle(kv.put('a', 'c')), { ...REJECTED, text: /has not returned/ });
  await assert.rejects(cluster.settle(connect(hang).ready()), { text: /has not returned/ });
  const second = await createToken();
  load = async () => second;
  assert.equal((await cluster.settle(kv.get('a')))?.text, 'b');
});

test('calls fail at once until the function has returned a valid token', async () => {
  const { cluster, createToken, connect } = await start(1);
  const token = await createToken();
  let load = async (): Promise<string> => token;
  const kv = connect(() => load());
  for (const [broken, text] of [
    [() => Promise.reject(new Error('gone')), /^The token function failed: gone/],
    [async () => 'two words', /^The token must be one word/],
  ] as const) {
    load = broken;
    const startedAt = cluster.scheduler.now();
    const calls = [kv.get('a'), kv.put('a', 'b')];
    await cluster.settle(
      Promise.all(calls.map((call) => assert.rejects(call, { ...REJECTED, text }))),
    );
    assert.ok(cluster.scheduler.now() - startedAt < 100);
  }
  load = async () => token;
  assert.equal(await cluster.settle(kv.get('a')), undefined);
});

test('a write whose response was lost before a revocation has an unknown outcome', async () => {
  const { cluster, createToken, revoke, connect } = await start(1);
  const token = await createToken();
  const kv = connect(token);
  await cluster.settle(kv.get('a'));
  cluster.isCut = ({ to }) => to === 'client';
  const result = kv.put('a', 'applied').catch((error) => error);
  await cluster.run(100);
  await revoke(token);
  cluster.disconnect('client', 'n1');
  cluster.isCut = () => false;
  const { code, outcome, cause } = await cluster.settle(result);
  assert.deepEqual([code, outcome, cause.code], ['OUTCOME_UNKNOWN', 'unknown', 'UNAUTHENTICATED']);
  assert.equal(await cluster.read('n1', 'a'), 'applied');
});

interface Observed {
  readonly sent: unknown[];
  readonly errors: string[];
}

/** Records the tokens that the client sends and the error codes that it receives. */
function observed(dial: Dial, { sent, errors }: Observed): Dial {
  return (address, events) => {
    const link = dial(address, {
      onFrame: (frame) => {
        for (const { result } of frame.answers) {
          if (result.case === 'error') errors.push(result.value.code);
        }
        events.onFrame(frame);
      },
      onDrain: () => events.onDrain(),
      onEnd: () => events.onEnd(),
      onClose: (error) => events.onClose(error),
    });
    const write = link.write.bind(link);
    link.write = (frame) => {
      for (const { request } of frame.operations ?? []) {
        if (request?.case === 'authenticate') sent.push(request.value.token);
      }
      return write(frame);
    };
    return link;
  };
}
