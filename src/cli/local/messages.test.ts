import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NODE_EXIT_CODES } from '../../kernel/cluster/node-exit-codes.ts';
import { planCluster } from './cluster-file.ts';
import { exitLine } from './messages.ts';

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
