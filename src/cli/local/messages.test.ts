import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import { planCluster } from './cluster-file.ts';
import { exitLine, readyText } from './messages.ts';
import { planEtcdPort } from './ports.ts';

function lineFor(code: number): string {
  const cluster = planCluster({ nodes: 2, port: 8080 }, undefined);
  const [node] = cluster.nodes;
  assert.ok(node !== undefined);
  const exit = { code, signal: undefined, reason: 'It says why', isWanted: false };
  return exitLine({ cluster, directory: 'data', isNew: false }, node, exit);
}

test('exitLine() advises another start only where it can help', () => {
  const advice = /It says why\. Start it again: npx mkv local start node0/;
  assert.match(lineFor(NODE_EXIT_CODES.failed), advice);
  for (const fault of ['foreign', 'damaged'] as const) {
    assert.match(lineFor(NODE_EXIT_CODES[fault]), /node0 exited with code \d: It says why$/);
  }
  const remedy =
    /Restore the directory, or run `npx mkv .* prophet replace node0`\. Then: .* start node0/;
  assert.match(lineFor(NODE_EXIT_CODES.forgottenMember), remedy);
});

test('only a cluster on the default ports takes port 2379, and the banner names the endpoint', async () => {
  const etcdLine = async (port: number, problem?: string) => {
    const cluster = planCluster({ port }, undefined);
    const details = {
      tookMs: 1,
      supervisor: { pidOf: () => 1, stateOf: () => '' },
      etcdPort: await planEtcdPort(cluster, async () => problem),
      terminal: { strong: (text: string) => text },
    };
    const text = readyText({ cluster, directory: 'data', isNew: true }, details);
    return /^etcd API: (.*)$/m.exec(text)?.[1];
  };
  assert.equal(await etcdLine(8080), "http://127.0.0.1:2379, the default port of etcd's clients");
  assert.equal(
    await etcdLine(8080, 'EADDRINUSE'),
    'pass --endpoints http://127.0.0.1:8080 to etcdctl, because port 2379 is in use',
  );
  assert.equal(await etcdLine(9180), 'pass --endpoints http://127.0.0.1:9180 to etcdctl');
});
