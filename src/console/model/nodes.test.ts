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
