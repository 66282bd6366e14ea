import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sampleTopology } from '../testing/samples.ts';
import { zonesOf } from './nodes.ts';

test('topologyOf() lists members without a store, and gives a membership to the newest store', () => {
  const members = ['node1', 'prophet-0'].map(
    (name) => ({ name, address: '', state: 'voter', isUp: true }) as const,
  );
  const { nodes } = sampleTopology({
    cluster: { prophet: { leader: 'prophet-0', term: 1, members } },
    stores: [{ state: 'down' }, {}, { name: 'node1' }],
  });
  assert.deepEqual(
    nodes.map(({ id, state, member, isProphetLeader }) => [
      id,
      state,
      member?.name,
      isProphetLeader,
    ]),
    [
      ['3', 'up', 'node1', false],
      ['1', 'down', undefined, false],
      ['2', 'up', undefined, false],
      ['member:prophet-0', 'up', 'prophet-0', true],
    ],
  );
});

test('topologyOf() lists a member whose store was drained once, with the state of the member', () => {
  const members = [{ name: 'node1', address: '', state: 'voter', isUp: false }] as const;
  const { nodes } = sampleTopology({
    cluster: { prophet: { leader: 'node2', term: 1, members } },
    stores: [{ state: 'removed' }],
  });
  assert.deepEqual(
    nodes.map(({ id, name, state }) => `${id} ${name} ${state}`),
    ['1 node1 unreachable', '2 node2 up', '3 node3 up'],
  );
});

test('zonesOf() groups the nodes that are not removed, in natural order', () => {
  const [a, b] = [{ labels: { zone: 'a' } }, { labels: { zone: 'b' } }];
  const stores = [b, { ...a, name: 'node10' }, a, { ...b, state: 'removed' } as const];
  assert.deepEqual(
    zonesOf(sampleTopology({ stores })).map(([zone, nodes]) => [
      zone,
      ...nodes.map(({ name }) => name),
    ]),
    [
      ['a', 'node3', 'node10'],
      ['b', 'node1'],
    ],
  );
});
