// The obstacles of a move that need no running cluster to find.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_KEYSPACE_SETTINGS } from '../../lib/api/keyspace/keyspace-service.ts';
import { invalidSpecStatus } from '../status/conditions.ts';
import { no } from '../status/finding.ts';
import { clusterOf, NOW, worldOf } from '../testing/test-world.ts';
import { findClusterObstacle, findObstacle } from './obstacles.ts';

test('findObstacle() rejects the keyspace that a node creates at its first call', () => {
  assert.equal(obstacleOf('shop'), undefined);
  assert.match(obstacleOf('default') ?? '', /would create it again/);
});

test('findClusterObstacle() names the error in a spec, which keeps certificates from nodes', () => {
  const status = invalidSpecStatus(clusterOf(), 'spec.data is wrong', NOW);
  const obstacle = findClusterObstacle(worldOf({ status }));
  assert.equal(obstacle, 'cluster demo has an invalid spec: spec.data is wrong');
});

function obstacleOf(name: string): string | undefined {
  const metadata = { name, namespace: 'kv', uid: 'uid-1' };
  const resource = { apiVersion: 'matrixkv.io/v1alpha1', kind: 'MatrixKVKeyspace', metadata };
  const owner = { uid: 'uid-1', firstUid: 'uid-1', released: false };
  const sizes = { keys: 0, leases: 0, sizeBytes: 0, liveBytes: 0 };
  const content = { source: '', shardId: 2, revision: 1, compactedRevision: 0, ...sizes };
  const keyspace = {
    name,
    phase: 'open',
    owner,
    ...content,
    ...DEFAULT_KEYSPACE_SETTINGS,
  } as const;
  const side = { cluster: worldOf(), backedUp: { finding: no('NoBackup', '') } };
  return findObstacle({
    resource,
    source: { ...side, keyspace },
    target: { ...side, keyspace: undefined },
  });
}
