import assert from 'node:assert/strict';
import { test } from 'node:test';
import { referenceTo } from '../cluster/ownership.ts';
import type { OwnerReference } from '../kube/objects.ts';
import { claimFor, clusterOf } from '../testing/test-world.ts';
import { retainClaims } from './retain-claims.ts';

const CLUSTER = referenceTo(clusterOf());
const SET = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'demo-data', uid: 'set' };
const POD = { apiVersion: 'v1', kind: 'Pod', name: 'demo-data-0', uid: 'pod' };
const FOREIGN = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'backup', uid: 'backup' };

type Owners = readonly OwnerReference[];

test('a PVC keeps foreign owners, and is owned by the cluster only under whenDeleted: Delete', () => {
  const cases: readonly [string, 'frozen' | 'active', Owners, Owners, boolean][] = [
    // whenDeleted, state, owners before, owners after, volumesDeletedWithCluster
    ['Retain', 'active', [], [], false],
    ['Retain', 'active', [FOREIGN], [FOREIGN], false],
    ['Retain', 'active', [SET, FOREIGN], [FOREIGN], true],
    ['Retain', 'frozen', [POD], [], true],
    ['Retain', 'frozen', [CLUSTER], [], true],
    ['Delete', 'active', [], [CLUSTER], true],
    ['Delete', 'active', [FOREIGN, SET], [FOREIGN, CLUSTER], true],
    ['Delete', 'frozen', [], [], false],
    ['Delete', 'frozen', [CLUSTER, POD], [CLUSTER], true],
  ];
  for (const [whenDeleted, state, before, after, isDeleted] of cases) {
    const cluster = clusterOf({ persistentVolumeClaimRetentionPolicy: { whenDeleted } });
    const claim = claimFor(cluster, POD.name);
    const claims = [{ ...claim, metadata: { ...claim.metadata, ownerReferences: before } }];
    const { actions, volumesDeletedWithCluster } = retainClaims(
      { cluster, claims, owned: [] },
      { isFrozen: state === 'frozen' },
    );
    const [action] = actions;
    const owners = action !== undefined && 'owners' in action ? action.owners : before;
    const name = JSON.stringify([whenDeleted, state, before]);
    assert.deepEqual([owners, volumesDeletedWithCluster], [after, isDeleted], name);
  }
});
