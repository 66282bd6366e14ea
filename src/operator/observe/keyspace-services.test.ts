import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTime } from '../../lib/kernel/clock.ts';
import { LABELS } from '../cluster/names.ts';
import { KEYSPACE_SERVICES_MAX, KEYSPACES_ANNOTATION } from '../cluster/tls-names.ts';
import { clusterOf, MINUTE, NOW } from '../testing/test-world.ts';
import { readKeyspaceServices } from './keyspace-services.ts';

test("readKeyspaceServices() returns the cluster's oldest Services, up to the limit", async () => {
  const items = Array.from({ length: KEYSPACE_SERVICES_MAX + 2 }, (_, index) => ({
    metadata: { name: `k${index}-etcd`, creationTimestamp: formatTime(NOW + index * MINUTE) },
    spec: { selector: { [LABELS.instance]: index === 0 ? 'other' : 'demo' } },
  }));
  const kube = { list: async () => Object({ items: items.toReversed() }) };
  const cluster = clusterOf();
  assert.deepEqual(await readKeyspaceServices(cluster, kube), []);
  const metadata = { ...cluster.metadata, annotations: { [KEYSPACES_ANNOTATION]: 'true' } };
  assert.deepEqual(
    await readKeyspaceServices({ ...cluster, metadata }, kube),
    items.slice(1, -1).map((service) => service.metadata.name),
  );
});
