import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  type LocalCluster,
  planCluster,
  readCluster,
  replaceCluster,
  writeCluster,
} from './cluster-file.ts';
import { checkProphetMembers } from './prophet-members.ts';

function check(prophets: readonly number[], changes: Partial<LocalCluster> = {}) {
  const cluster = planCluster({}, undefined);
  const nodes = cluster.nodes.map((node, at) => ({ ...node, isProphet: prophets.includes(at) }));
  return checkProphetMembers({ ...cluster, nodes, ...changes }, 'cluster.json');
}

test('removing or adding the role prophet is rejected with the node and the remedy', () => {
  assert.throws(() => check([0, 1]), /set "roles" of node2 to "prophet,data"/);
  assert.throws(() => check([0, 1, 2, 3]), /set "roles" of node3 to "data"/);
});

test('a node with "join" may have the role prophet, but a founder may not have "join"', () => {
  const joining = (name: string) =>
    planCluster({}, undefined).nodes.map((node) =>
      node.name === name ? { ...node, isProphet: true, isJoining: true } : node,
    );
  assert.deepEqual(check([], { nodes: joining('node3') }), {
    prophetMembers: ['node0', 'node1', 'node2'],
  });
  assert.throws(() => check([], { nodes: joining('node2') }), /set "join" of node2 to false/);
});

test('"join" survives a start, but not a reset', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-test-'));
  t.after(() => rm(directory, { recursive: true }));
  const plain = planCluster({}, undefined);
  const nodes = plain.nodes.map((node) =>
    node.isProphet ? node : { ...node, isProphet: true, isJoining: true },
  );
  const edited = { ...plain, nodes, isJoining: true };
  await writeCluster(directory, edited);
  assert.deepEqual(planCluster({}, await readCluster(directory)), edited);
  assert.deepEqual({ ...replaceCluster({}, edited), clusterId: plain.clusterId }, plain);
});

test('a cluster that has grown keeps its members without a warning', () => {
  const grown = planCluster({ nodes: 4 }, planCluster({ nodes: 1 }, undefined));
  assert.deepEqual(checkProphetMembers(grown, 'cluster.json'), { prophetMembers: ['node0'] });
});

test('a file without a record gets one if its roles are the default, else a warning', () => {
  const unrecorded = { prophetMembers: undefined };
  assert.deepEqual(check([0, 1, 2], unrecorded), { prophetMembers: ['node0', 'node1', 'node2'] });
  const { prophetMembers, warning = '' } = check([0, 1], unrecorded);
  assert.equal(prophetMembers, undefined);
  assert.match(warning, /set "roles" of node2 to "prophet,data"/);
});

test('a recovered cluster takes new members, with one warning', () => {
  const clusterId = 'local-1-recovered-1';
  const { prophetMembers, warning = '' } = check([0], { clusterId });
  assert.match(warning, /gives the role prophet to node0\. Unless/);
  assert.deepEqual(check([0], { clusterId, prophetMembers }), { prophetMembers: ['node0'] });
});
