// The names of a cluster's TLS objects and of their contents, and the names in its certificates.

import { clientUri, nodeUri } from '../../lib/tls/identity.ts';
import type { MatrixKVCluster } from './custom-resource.ts';
import { COMPONENTS, peerServiceName, podName } from './names.ts';
import { count, part } from './spec-fields.ts';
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
  /** On the trust ConfigMap: a copy of `spec.tls`, which pods need until TLS is off. */
  spec: 'matrixkv.io/tls-spec',
} as const;

/** Marks a cluster that has had a MatrixKVKeyspace. Only its certificate gets keyspace names. */
export const KEYSPACES_ANNOTATION = 'matrixkv.io/keyspaces';

/** On the Service of a keyspace: the cluster that needs its names before it gets the keyspace. */
export const MOVING_TO_ANNOTATION = 'matrixkv.io/moving-to';

/** The name label of a keyspace's objects. It differs from a cluster's, so none adopts them. */
export const KEYSPACE_APPLICATION = 'matrixkv-keyspace';

/** Limits keyspace names in the node certificate: clients reject a chain above about 64 KiB. */
export const KEYSPACE_SERVICES_MAX = 200;

/** The node certificate lists pod names in blocks of this size, so scaling rarely reissues it. */
const POD_NAMES_STEP = { prophet: 5, data: 10 } as const;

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

/** cert-manager writes this Secret. No pod mounts it, because its ca.crt changes abruptly. */
export function issuedSecretName(cluster: MatrixKVCluster, holder: Holder): string {
  return `${secretName(cluster, holder)}-issued`;
}

/** Names the NetworkPolicy of the continuous backups. */
export function followersPolicyName(cluster: MatrixKVCluster): string {
  return `${cluster.metadata.name}-continuous-backups`;
}

/** Names the NetworkPolicy and the PodMonitor. The suffix avoids a clash with the user's own. */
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
  input: {
    readonly cluster: MatrixKVCluster;
    readonly clusterId: string;
    readonly tls: TlsSpec;
    readonly keyspaceServices: readonly string[];
  },
  holder: Holder,
): CertificateProfile {
  const { cluster, clusterId, tls, keyspaceServices } = input;
  const hosts = [...hostsOf(cluster), ...shortHostsOf(cluster, keyspaceServices), ...tls.hosts];
  return {
    commonName: secretName(cluster, holder),
    uri: uriOf(clusterId, holder),
    hosts: holder === 'node' ? [...new Set(hosts)] : [],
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
  const hasKeyspaces = cluster.metadata.annotations?.[KEYSPACES_ANNOTATION] !== undefined;
  const keyspaces = hasKeyspaces ? domains.slice(1).map((domain) => `*.${domain}`) : [];
  return [name, peers, ...qualified, ...keyspaces, 'localhost', '127.0.0.1'];
}

/**
 * Lists short names one by one, because Node.js and OpenSSL match no wildcard against a name with
 * fewer than three labels.
 */
function shortHostsOf(
  cluster: MatrixKVCluster,
  keyspaceServices: readonly string[],
): readonly string[] {
  const { metadata, spec = {}, status } = cluster;
  const pods = COMPONENTS.flatMap((component) => {
    const wanted = count(part(spec, component), 'replicas') ?? 1;
    const step = POD_NAMES_STEP[component];
    const length = Math.ceil(Math.max(wanted, status?.[component]?.replicas ?? 0) / step) * step;
    return Array.from({ length }, (_, ordinal) => podName(cluster, { component, ordinal }));
  });
  return [
    ...pods.map((pod) => `${pod}.${peerServiceName(cluster)}`),
    ...keyspaceServices.flatMap((name) => [name, `${name}.${metadata.namespace ?? 'default'}`]),
  ];
}
