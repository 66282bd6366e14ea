// A node's feed learns everything later than the node's own calls to the leader.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { KeyspaceRouter } from '../../../src/node/features/etcd/client/keyspace-router.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const { cluster, create, pairs, put, watch } = await startKeyspaces();
await create('k');

test("kube-apiserver's repeated progress requests get responses while the feed lags", async (t) => {
  const { poll } = KeyspaceRouter.prototype;
  const { clock } = cluster.member('n4');
  async function pollSlowly(this: KeyspaceRouter, ...args: Parameters<typeof poll>) {
    const reply = await poll.apply(this, args);
    await sleep(clock, 300);
    return reply;
  }
  t.mock.method(KeyspaceRouter.prototype, 'poll', pollSlowly);
  const watching = await watch({ key: utf8('quiet') });
  const progress = () => watching.responses.at(-1)?.header?.revision ?? 0;
  const revisions: number[] = [];
  while (revisions.length < 20) {
    revisions.push(await put('busy', 'v'));
    watching.send({ requestUnion: { case: 'progressRequest', value: {} } });
    await cluster.run(100);
  }
  assert.ok(progress() >= (revisions[5] ?? 0), 'the early requests have a response');
  await cluster.run(1000);
  assert.equal(progress(), revisions.at(-1));
  watching.abort();
  await cluster.run(3000);
});

test('a new watch that requires a leader is not ended by an outage that is over', async () => {
  const patient = await watch({ key: utf8('quiet') });
  cluster.isCut = ({ from, to }) => ![from, to].includes('n4');
  await cluster.run(15_000);
  cluster.isCut = () => false;
  await pairs();
  await cluster.run(1000);
  const strict = await watch({ key: utf8('quiet') }, { requiresLeader: true });
  await cluster.run(5000);
  assert.equal(await Promise.race([strict.ended, patient.ended, 'open']), 'open');
});
