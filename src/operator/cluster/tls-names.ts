// The names of a cluster's TLS objects and of their contents, and the names in its certificates.

import { clientUri, nodeUri } from '../../tls/identity.ts';
import type { MatrixKVCluster } from './custom-resource.ts';
import { peerServiceName } from './names.ts';
import type { Holder, TlsSpec } from './tls-spec.ts';

/** The keys in the Secrets and in the trust ConfigMap. */
export const TLS_KEYS = {
  cert: 'tls.crt',
  key: 'tls.key',
  ca: 'ca.crt',
  previousCert: 'previous.crt',
  previousKey: 'previous.key',
  accountKeys: 'service-account-keys.json',
  accountIssuer: 'service-account-issuer',
} as const;

export const TLS_ANNOTATIONS = {
  /** On the authority's Secret: the `authorityGeneration` that it was created for. */
  generation: 'matrixkv.io/authority-generation',
  /** On a certificate's Secret: the hash of its `CertificateProfile`. */
  profile: 'matrixkv.io/profile-hash',
  /** On the trust ConfigMap: `spec.tls`, which pods depend on for a while after its removal. */
  spec: 'matrixkv.io/tls-spec',
} as const;

/** On a cluster that has had a MatrixKVKeyspace. Other clusters keep their node certificate. */
export const KEYSPACES_ANNOTATION = 'matrixkv.io/keyspaces';

export interface CertificateProfile {
  readonly commonName: string;
  readonly uri: string;
  readonly hosts: readonly string[];
  readonly durationMs: number;
}

export function trustName({ metadata }: MatrixKVCluster): string {
  return `${metadata.name}-trust`;
}

export function secretName({ metadata }: MatrixKVCluster, holder: Holder | 'ca'): string {
  return `${metadata.name}-${holder}`;
}

/** cert-manager writes this Secret. No pod mounts it, because its ca.crt changes in one step. */
export function issuedSecretName(cluster: MatrixKVCluster, holder: Holder): string {
  return `${secretName(cluster, holder)}-issued`;
}

/** The NetworkPolicy and the PodMonitor. Users often give their own the name of the cluster. */
export function nodesObjectName({ metadata }: MatrixKVCluster): string {
  return `${metadata.name}-nodes`;
}

export function audienceOf({ metadata: { name, namespace = 'default' } }: MatrixKVCluster): string {
  return `matrixkv/${name}.${namespace}`;
}

export function uriOf(clusterId: string, holder: Holder): string {
  if (holder === 'node') return nodeUri({ cluster: clusterId });
  return clientUri(
    clusterId,
    holder === 'operator' ? { type: 'admin', name: 'operator' } : { type: 'monitor' },
  );
}

export function profileOf(
  input: { readonly cluster: MatrixKVCluster; readonly clusterId: string; readonly tls: TlsSpec },
  holder: Holder,
): CertificateProfile {
  const { cluster, clusterId, tls } = input;
  return {
    commonName: secretName(cluster, holder),
    uri: uriOf(clusterId, holder),
    hosts: holder === 'node' ? [...new Set([...hostsOf(cluster), ...tls.hosts])] : [],
    durationMs: tls.durationMs,
  };
}

/** The loopback names serve `kubectl exec` and `kubectl port-forward`. */
function hostsOf(cluster: MatrixKVCluster): readonly string[] {
  const { name, namespace = 'default' } = cluster.metadata;
  const peers = peerServiceName(cluster);
  const domains = [namespace, `${namespace}.svc`, `${namespace}.svc.cluster.local`];
  const qualified = [name, peers, `*.${peers}`].flatMap((host) =>
    domains.map((domain) => `${host}.${domain}`),
  );
  // With wildcards, only the first keyspace waits for the nodes to load a new certificate.
  const hasKeyspaces = cluster.metadata.annotations?.[KEYSPACES_ANNOTATION] !== undefined;
  const keyspaces = hasKeyspaces ? domains.slice(1).map((domain) => `*.${domain}`) : [];
  return [name, peers, ...qualified, ...keyspaces, 'localhost', '127.0.0.1'];
}
