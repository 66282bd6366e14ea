import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NodeCluster } from './node-cluster.ts';

/** Far less than anybody who asks would wait. */
const SOON_MS = 2_000;
const DEADLINE_MS = 10_000;

test('every node soon reports a lost Prophet majority, and names the missing members', async () => {
  const cluster = await NodeCluster.start(4);
  for (const name of ['n1', 'n3']) await cluster.settle(cluster.member(name).node.stop());
  for (const name of ['n2', 'n4']) {
    const { node, clock } = cluster.member(name);
    const context = { deadline: clock.now() + DEADLINE_MS };
    const questions = [
      () => node.admin.cluster(context),
      () => node.admin.stores(context),
      () => node.admin.shards({ isLocal: false }, context),
    ];
    for (const ask of questions) {
      const askedAt = clock.now();
      await assert.rejects(cluster.settle<unknown>(ask()), (error: unknown) => {
        assert.ok(error instanceof MatrixError);
        assert.equal(error.code, 'UNAVAILABLE');
        assert.equal(error.outcome, 'not-applied');
        assert.match(
          error.text,
          /no quorum: 1 of 3 members reachable, no response from n1, n3\. Start/,
        );
        return true;
      });
      assert.ok(clock.now() - askedAt < SOON_MS, `${name} took ${clock.now() - askedAt} ms`);
    }
  }
});

test('lesson 21: Prophet members that lost their majority report it, and stay ready', async () => {
  for (const isLeaderLeft of [true, false]) {
    const cluster = await NodeCluster.start(3);
    const warning = (name: string): string =>
      cluster
        .member(name)
        .node.admin.health()
        .checks.find((check) => check.name === 'prophet')?.warning ?? '';
    const { leader } = (await cluster.view('n1')).prophet;
    const follower = leader === 'n1' ? 'n2' : 'n1';
    const left = isLeaderLeft ? leader : follower;
    assert.equal(warning(left), '');
    const lost = [...cluster.members.values()].filter(({ name }) => name !== left);
    await cluster.settle(Promise.all(lost.map(({ node }) => node.stop())));
    await cluster.until(() => warning(left) !== '', `${left} misses a leader of Prophet`);
    assert.match(warning(left), /Prophet has no leader/);
    assert.equal(cluster.member(left).node.admin.health().isReady, true);
  }
});
