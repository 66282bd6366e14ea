// A cluster below the oldest cluster version upgrades by stopping all nodes. It needs the full Git
// history, and installs the packages of each release.

import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';
import { installRelease } from './release-modules.ts';

const NODES = [0, 1, 2];
const PATIENCE_MS = 60_000;
const REJECTION = /"code":"UNSUPPORTED".*Handshake was rejected/;

async function put(url: string, key: string): Promise<number> {
  return (await fetch(`${url}/v1/kv/${key}?timeout=10000`, { method: 'PUT', body: key })).status;
}

async function assertKeys(url: string, expected: readonly string[]): Promise<void> {
  const { items } = await (await fetch(`${url}/v1/kv?timeout=30000`)).json();
  assert.deepEqual(
    items.map(({ key, value }: Record<string, string>) => [key, value]),
    expected.map((key) => [key, key]),
  );
}

// The first reports no cluster version, and the second is 0.1.0.
for (const commit of ['eb52e34b', '272e17ff']) {
  test(`a cluster of ${commit} upgrades without one member, and then rejects it`, async (t) => {
    await using release = await installRelease(commit);
    const earlierMain = resolve(release.path, 'src/node/main.ts');
    const nodes = await PlainNodes.prepare({ nodes: NODES.length });
    t.after(() => nodes.close());
    for (const index of NODES) nodes.startRelease(earlierMain, index);
    await nodes.untilReady(NODES, PATIENCE_MS);
    assert.equal(await put(nodes.url(2), 'earlier'), 201);
    await nodes.killAll();

    for (const index of [0, 1]) await nodes.start(index);
    await nodes.untilReady([0, 1], PATIENCE_MS);
    assert.equal(await put(nodes.url(0), 'later'), 201);
    await assertKeys(nodes.url(1), ['earlier', 'later']);

    nodes.startRelease(earlierMain, 2);
    await until({ what: 'the earlier node is rejected', withinMs: PATIENCE_MS }, () =>
      [0, 1].some((index) => REJECTION.test(nodes.output(index))) ? '' : nodes.output(0),
    );
    // The node may not listen at all.
    const status = await put(nodes.url(2), 'rejected').catch(() => undefined);
    assert.notEqual(status, 201, 'The earlier node has accepted a write');

    // Its acknowledgements must not count towards a quorum.
    await nodes.kill(1);
    assert.ok((await put(nodes.url(0), 'later')) >= 500, 'The earlier node has made a quorum');
    await nodes.start(1);

    await nodes.kill(2);
    await nodes.start(2);
    await nodes.untilReady(NODES, PATIENCE_MS);
    await assertKeys(nodes.url(2), ['earlier', 'later']);
    await until({ what: 'the newest cluster version', withinMs: PATIENCE_MS }, async () => {
      const { clusterVersion } = await (await fetch(`${nodes.url(2)}/v1/cluster`)).json();
      return clusterVersion === SUPPORTED_CLUSTER_VERSION ? '' : `version ${clusterVersion}`;
    });

    await nodes.stop(2);
    const { code } = await nodes.startRelease(earlierMain, 2).ended;
    assert.ok(code !== 0, 'The earlier release has opened an upgraded directory');
  });
}
