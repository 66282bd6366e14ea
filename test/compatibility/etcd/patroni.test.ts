// Patroni manages two real PostgreSQL servers on a keyspace, with the configuration of the manual.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findFreePorts } from '../../harness/free-ports.ts';
import { callJson } from '../../harness/http-calls.ts';
import { pause } from '../../harness/until.ts';
import { createKeyspace, findLeader, startNodes } from './cluster.ts';
import { installPatroni, TTL_SECONDS } from './patroni-members.ts';

const firstPort = await findFreePorts(3);
const hostOf = (index: number): string => `127.0.0.1:${firstPort + (index % 3)}`;
const nodes = await startNodes((index) => ['--etcd-listen', `${hostOf(index)}=patroni`]);
await createKeyspace(nodes.urls(), 'patroni');

const post = (index: number, { path, body = {} }: { path: string; body?: object }) =>
  callJson(`http://${hostOf(index)}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });

test('Patroni keeps its primary when a node dies, and fails over when the primary dies', async (t) => {
  const startMember = await installPatroni(t);
  // Patroni knows only the node that dies, so it must learn the others from `MemberList`.
  const victim = await findLeader([0, 1, 2].map((index) => `http://${hostOf(index)}`));
  const etcd3 = { hosts: [hostOf(victim)] };
  const readLeaderKey = async (): Promise<{ value: string; create_revision: string }> => {
    const body = { key: btoa('/service/test/leader') };
    const { kvs } = (await post(victim + 1, { path: 'kv/range', body })) as { kvs: [never] };
    return kvs[0];
  };

  const first = await startMember({ name: 'first', etcd3 });
  await first.untilIs('primary');
  const second = await startMember({ name: 'second', etcd3 });
  await second.untilIs('synchronous');
  await first.sql('CREATE TABLE items AS SELECT generate_series(1, 1000) AS id');
  const leaderKey = await readLeaderKey();
  assert.equal(atob(leaderKey.value), 'first');

  await nodes.kill(victim);
  // These writes outlast the TTL, so Patroni must renew its lease on another node.
  const inserts = TTL_SECONDS + 5;
  for (let count = 0; count < inserts; count += 1) {
    await first.sql('INSERT INTO items SELECT max(id) + 1 FROM items');
    await pause(1000);
  }
  assert.deepEqual(await readLeaderKey(), leaderKey);
  assert.equal(await second.sql('SELECT pg_is_in_recovery()'), 't');

  await first.crash();
  await second.untilIs('primary');
  assert.equal(atob((await readLeaderKey()).value), 'second');
  assert.equal(await second.sql('SELECT count(DISTINCT id) FROM items'), String(1000 + inserts));
  assert.equal(await second.sql('INSERT INTO items VALUES (0)'), 'INSERT 0 1');
});
