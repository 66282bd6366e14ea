import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { concernsKeyspaces } from './cluster-changes.ts';

function clusterWith(status: object, generation = 1): MatrixKVCluster {
  const metadata = { name: 'demo', namespace: 'kv', generation };
  return { metadata, status: { tls: { mode: 'Require' }, ...status } } as MatrixKVCluster;
}

function isRelevant(before: MatrixKVCluster, after: MatrixKVCluster): boolean {
  return concernsKeyspaces({ cluster: after, previous: before });
}

test('a new or deleted cluster concerns keyspaces', () => {
  assert.ok(concernsKeyspaces({ cluster: clusterWith({}), previous: undefined }));
});

test('the progress of a rollout concerns keyspaces only while TLS changes', () => {
  const progress = { data: { readyReplicas: 3 }, conditions: [{ type: 'Ready', status: 'False' }] };
  assert.ok(!isRelevant(clusterWith({}), clusterWith(progress)));
  for (const tls of [{ mode: 'Prefer' }, { mode: 'Require', rotation: 'Trusting' }]) {
    assert.ok(isRelevant(clusterWith({ tls }), clusterWith({ tls, ...progress })));
  }
});

test('the spec, availability, a restore, the version and the authorities concern keyspaces', () => {
  for (const after of [
    clusterWith({}, 2),
    clusterWith({ conditions: [{ type: 'Available', status: 'False' }] }),
    clusterWith({ conditions: [{ type: 'Restored', status: 'True' }] }),
    clusterWith({ clusterVersion: 13 }),
    clusterWith({ tls: { mode: 'Require', authorities: [{ fingerprint: 'new' }] } }),
  ]) {
    assert.ok(isRelevant(clusterWith({}), after), JSON.stringify(after));
  }
});
