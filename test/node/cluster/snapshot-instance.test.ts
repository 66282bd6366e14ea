// The instance id in cluster snapshots, in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SnapshotCluster } from './snapshot-cluster.ts';

test('the instance id outlasts the first store, and a restart of all nodes', async () => {
  const cluster = await SnapshotCluster.start(['a'], { nodes: 4 });
  const { nodes } = cluster;
  const { instanceId } = await cluster.create();
  assert.match(instanceId ?? '', /^[0-9a-f]{16}$/);

  const [first] = await nodes.stores('n1');
  const { node, context } = cluster.at('n4');
  await nodes.settle(node.admin.drain(first?.id ?? 0, context));
  while ((await nodes.stores('n4'))[0]?.state !== 'removed') await nodes.run(1000);
  const others = [...nodes.members.keys()].filter((name) => name !== first?.name);
  nodes.kill(first?.name ?? '');
  for (const name of others) await nodes.restart(name);
  await nodes.run(5000);
  for (const name of others) {
    assert.equal((await nodes.settle(cluster.begin(name))).instanceId, instanceId);
  }
});
