import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_ID } from '../../../src/lib/kernel/ids.ts';
import { lossRecord, readLoss } from '../../../src/node/core/storage/loss-record.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { NodeCluster } from './node-cluster.ts';

test('lesson 24: a node that forgot its Prophet membership does not vote again, and keeps serving', async () => {
  const cluster = await NodeCluster.start(3);
  const { node: before, state } = cluster.member('n3');
  await cluster.settle(before.stop());
  await new MemoryEngine({ state }).write([
    lossRecord({ reason: 'the log was cut', before: NO_ID }),
  ]);
  await cluster.killAndRestart('n3', state);
  await cluster.untilReady();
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
