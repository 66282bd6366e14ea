// Upgrades a cluster from 0.2.0, and checks the steps of CHANGELOG.md around that.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Cluster, NODES } from './cluster.ts';
import { OLD } from './release.ts';

/**
 * Each step shows what happens to a user who skips it, and that it works. It runs on 0.2.0 until
 * it yields, and continues after the upgrade.
 */
export type Steps = Readonly<Record<string, (cluster: Cluster) => AsyncGenerator<void>>>;

export async function testUpgrade(
  cluster: Cluster,
  steps: Steps,
  upgradeNodes: () => Promise<void>,
): Promise<void> {
  for (const index of NODES) cluster.start(index, OLD);
  await cluster.untilReady(NODES);
  await cluster.oldMkv.ok('keyspace create default --retention 0');
  const running = Object.entries(steps).map(([name, step]) => ({ name, step: step(cluster) }));
  for (const { name, step } of running)
    await test(`on 0.2.0, ${name}`, async () => void (await step.next()));
  await test('the nodes upgrade one at a time', upgradeNodes);
  for (const { name, step } of running)
    await test(`after the upgrade, ${name}`, async () => assert.ok((await step.next()).done));
}
