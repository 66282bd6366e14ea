// Verifies the node certificate as Node.js and OpenSSL do. Go accepts every name that they accept.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { checkServerIdentity } from 'node:tls';
import { TestAuthority } from '../../lib/tls/testing/test-authority.ts';
import { clusterOf } from '../testing/test-world.ts';
import type { MatrixKVCluster } from './custom-resource.ts';
import { KEYSPACES_ANNOTATION, profileOf } from './tls-names.ts';
import { readTlsSpec } from './tls-spec.ts';

const SUFFIXES = ['', '.kv', '.kv.svc', '.kv.svc.cluster.local', '.kv.svc.cluster.local.'];
const authority = await TestAuthority.create();

for (const name of [
  'demo',
  'demo-peers',
  'tenant-etcd',
  'demo-data-0.demo-peers',
  'demo-data-11.demo-peers',
  'demo-prophet-4.demo-peers',
]) {
  test(`the node certificate is valid for every form of ${name}`, async () => {
    const hosts = hostsOf(withKeyspaces(clusterOf({ data: dataWith(12) })));
    const forms = SUFFIXES.map((suffix) => name + suffix);
    assert.deepEqual(await rejectedAmong(forms, hosts), []);
  });
}

test('spec.tls.hosts adds another cluster domain', async () => {
  const domain = 'kv.svc.example.org';
  const hosts = hostsOf(clusterOf(), [`*.${domain}`, `*.demo-peers.${domain}`]);
  const names = ['demo', 'tenant-etcd', 'demo-data-0.demo-peers'].map((one) => `${one}.${domain}`);
  assert.deepEqual(await rejectedAmong(names, hosts), []);
});

test('most changes of the scale need no new certificate, and a draining pod keeps its name', () => {
  const scaled = (replicas: number): readonly string[] =>
    hostsOf(clusterOf({ data: dataWith(replicas) }));
  assert.deepEqual(scaled(3), scaled(10));
  const data = { replicas: 11, readyReplicas: 11, updatedReplicas: 11 };
  assert.deepEqual(hostsOf(clusterOf({ data: dataWith(3) }, { data })), scaled(11));
});

function dataWith(replicas: number): object {
  return { replicas, storage: { size: '1Gi' } };
}

function withKeyspaces(cluster: MatrixKVCluster): MatrixKVCluster {
  const annotations = { [KEYSPACES_ANNOTATION]: 'true' };
  return { ...cluster, metadata: { ...cluster.metadata, annotations } };
}

function hostsOf(cluster: MatrixKVCluster, hosts: readonly string[] = []): readonly string[] {
  const tls = readTlsSpec({ hosts });
  return profileOf({ cluster, clusterId: 'id', tls, keyspaceServices: ['tenant-etcd'] }, 'node')
    .hosts;
}

async function rejectedAmong(
  names: readonly string[],
  hosts: readonly string[],
): Promise<readonly string[]> {
  const { cert } = await authority.issue('matrixkv://id/node', { hosts });
  const certificate = new X509Certificate(cert);
  return names.filter(
    (name) =>
      checkServerIdentity(name, certificate.toLegacyObject()) !== undefined ||
      // OpenSSL leaves it to its caller to remove the final dot.
      certificate.checkHost(name.replace(/\.$/, '')) === undefined,
  );
}
