// Nodes are ready once they are registered, which is a moment before there is a shard. From then on
// the cluster can do without one of three.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeCluster } from './node-cluster.ts';

/** From before the first shard is written until it has a leader. */
const PAUSES_MS = [0, 250, 500, 1_000, 1_500, 2_000, 3_000];
const NAMES = ['n1', 'n2', 'n3'];

test('a new cluster survives the loss of any one node, however soon after it became ready', async () => {
  for (const pauseMs of PAUSES_MS) {
    for (const gone of NAMES) {
      const cluster = await NodeCluster.start(NAMES.length);
      await cluster.run(pauseMs);
      await cluster.settle(cluster.member(gone).node.stop());
      const end = await cluster.write(gone === 'n1' ? 'n2' : 'n1', 'key', 'value');
      assert.equal(end, 'done', `${end} as ${gone} went after ${pauseMs} ms`);
    }
  }
});
