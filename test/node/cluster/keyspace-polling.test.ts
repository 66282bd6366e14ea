// The operator polls all keyspaces of a cluster, most of which may be idle.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startKeyspaces } from './keyspace-cluster.ts';

test('a survey and a status wake no keyspace, and count as no request', async () => {
  const { cluster, create, put, admin, status } = await startKeyspaces();
  await create('k');
  await put('a', '1');
  await cluster.run(15_000);
  const { shardId } = await status('k');
  const isAsleep = (name: string): boolean | undefined =>
    cluster.member(name).node.storage.store.replica(shardId)?.isHibernating;
  for (const node of ['n1', 'n2', 'n3', 'n4']) {
    const { keyspaces } = await admin((all, limit) => all.survey(limit), node);
    assert.equal(keyspaces[0]?.keys, 1);
    await admin((all, limit) => all.status('k', limit), node);
    assert.deepEqual(['n1', 'n2', 'n3'].map(isAsleep), [true, true, true], node);
    assert.ok(
      cluster
        .member(node)
        .node.etcd.usage()
        .every(({ requests }) => requests === 0),
    );
  }
  await put('a', '2');
  assert.ok(['n1', 'n2', 'n3'].map(isAsleep).includes(false));
});
