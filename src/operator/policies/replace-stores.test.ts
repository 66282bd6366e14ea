// Which volumes count as lost with their Node. The pod is always unschedulable and its store down.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTime } from '../../lib/kernel/clock.ts';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import type { NodeSelectorRequirement, NodeSelectorTerm } from '../kube/objects.ts';
import type { World } from '../model/world.ts';
import {
  actionsIn,
  conditionIn,
  crashing,
  databaseWith,
  HOSTNAME,
  MINUTE,
  NOW,
  type PodFacts,
  storeFacts,
  volumeOf,
  withNodes,
  worldOf,
} from '../testing/test-world.ts';

const ZONE = 'topology.kubernetes.io/zone';
const VOLUME = 'pv-demo-data-3';
const REPLACED = ['replace-volume demo-data-3'];

function downWith(facts: PodFacts): World {
  const stores = [0, 1, 2, 3].map((n) =>
    storeFacts(n + 1, `demo-data-${n}`, { state: n === 3 ? 'Down' : 'Up' }),
  );
  const since = formatTime(NOW - 11 * MINUTE);
  return worldOf({
    pods: { 'demo-data-3': facts },
    database: databaseWith({ stores }),
    status: { stores: [{ id: '4', pod: 'demo-data-3', state: 'Down', since }] },
  });
}

function worldWith(terms: readonly NodeSelectorTerm[] | undefined, selectedNode?: string): World {
  const down = downWith({ unscheduled: '0/3 nodes are available: 3 Insufficient memory.' });
  const world = withNodes(down, ['worker-0', 'worker-1', 'worker-2']);
  const annotations = selectedNode ? { 'volume.kubernetes.io/selected-node': selectedNode } : {};
  const claims = world.claims.map((pvc) => ({
    ...pvc,
    metadata: { ...pvc.metadata, annotations },
  }));
  return { ...world, claims, volumes: new Map([[VOLUME, volumeOf(VOLUME, terms)]]) };
}

function anyOf(key: string, ...values: string[]): NodeSelectorRequirement {
  return { key, operator: 'In', values };
}

function term(...matchExpressions: NodeSelectorRequirement[]): NodeSelectorTerm {
  return { matchExpressions };
}

const GONE = anyOf(HOSTNAME, 'worker-3');

const KEPT: Readonly<Record<string, readonly NodeSelectorTerm[] | undefined>> = {
  'has no affinity': undefined,
  'has only an empty term': [{}],
  'is in a zone that has no Node at the moment': [term(anyOf(ZONE, 'b'))],
  'is in a zone of its CSI driver': [term(anyOf('topology.ebs.csi.aws.com/zone', 'b'))],
  'needs a Node with its CSI driver': [term(anyOf('csi.example.com/node', 'true'))],
  'is also on a Node that exists': [term(anyOf(HOSTNAME, 'worker-3', 'worker-1'))],
  'has a second term for a Node that exists': [term(GONE), term(anyOf(HOSTNAME, 'worker-1'))],
  'has a second term for a zone': [term(GONE), term(anyOf(ZONE, 'b'))],
  'is on a Node that lacks another label': [term(anyOf(HOSTNAME, 'worker-1'), anyOf(ZONE, 'b'))],
  'is on a Node whose driver has not registered': [term(anyOf('openebs.io/nodename', 'worker-1'))],
  'names a Node that exists': [{ matchFields: [anyOf('metadata.name', 'worker-1')] }],
  ...Object.fromEntries(
    ['NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt'].map((operator) => [
      `selects hosts with ${operator}`,
      [term({ ...GONE, operator })],
    ]),
  ),
};

for (const [what, terms] of Object.entries(KEPT)) {
  test(`a volume that ${what} is kept, although its selected-node is gone`, () => {
    const world = worldWith(terms, 'worker-3');
    assert.deepEqual(actionsIn(world), []);
    assert.equal(conditionIn(world, 'Ready').reason, 'PodUnschedulable');
  });
}

const LOST: Readonly<Record<string, readonly NodeSelectorTerm[]>> = {
  'its hostname': [term(GONE)],
  'its name': [{ matchFields: [anyOf('metadata.name', 'worker-3')] }],
  'the label of a local CSI driver': [term(anyOf('topology.topolvm.io/node', 'worker-3'))],
  'hostname and zone': [term(anyOf(ZONE, 'a'), GONE)],
  'each of its terms': [term(GONE), {}, term(anyOf(HOSTNAME, 'worker-4'))],
};

for (const [what, terms] of Object.entries(LOST)) {
  test(`a static volume that is pinned to a deleted Node by ${what} is replaced`, () => {
    assert.deepEqual(actionsIn(worldWith(terms)), REPLACED);
    assert.match(conditionIn(worldWith(terms), 'Degraded').message, /worker-3.*is gone/);
  });
}

test('a volume is kept when the operator cannot read it or the Nodes', () => {
  const world = worldWith([term(GONE)], 'worker-3');
  for (const unknown of [{ volumes: undefined }, { volumes: new Map() }, { nodes: undefined }]) {
    assert.deepEqual(actionsIn({ ...world, ...unknown }), []);
  }
});

test('a crashing sidecar hides neither a corrupt database nor a hung node', () => {
  const sidecar = crashing('agent');
  const waiting = { reason: 'CrashLoopBackOff' };
  const corrupt = { sidecar, isReady: false, waiting, exitCode: NODE_EXIT_CODES.damaged };
  assert.deepEqual(actionsIn(downWith(corrupt)), REPLACED);
  assert.deepEqual(actionsIn(downWith({ sidecar })), ['restart-pod demo-data-3']);
});

test('the wait starts again when the Node disappears, because it may be registering again', () => {
  const since = formatTime(NOW - MINUTE);
  const world = withNodes(downWith({ unscheduled: 'no Node fits', since }), ['worker-0']);
  assert.deepEqual(actionsIn(world), []);
  assert.deepEqual(actionsIn({ ...world, now: NOW + 10 * MINUTE }), REPLACED);
});
