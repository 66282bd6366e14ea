import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readLoss } from '../../../src/node/core/storage/loss-record.ts';
import { NodeCluster } from './node-cluster.ts';

test('lesson 24: a node that forgot its Prophet membership does not vote again, and keeps serving', async () => {
  const cluster = await NodeCluster.start(3, { forgetful: 'n3' });
  const { node, disk } = cluster.member('n3');
  const { checks } = node.admin.health();
  const member = checks.find(({ name }) => name === 'prophet');
  assert.match(
    member?.warning ?? '',
    /stays out of its group until you run `mkv prophet replace`: .*the log was cut/,
  );
  for (const name of ['n1', 'n2', 'n3']) {
    assert.equal(await cluster.write(name, 'a', name), 'done');
    assert.equal(await cluster.read('n3', 'a'), name);
  }
  await cluster.until(() => readLoss(disk.engine)?.before !== 0, 'Prophet gives an id that is new');
  assert.deepEqual(cluster.failures, []);
});
