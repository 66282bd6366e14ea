// Builds the objects that only a cluster with TLS has, except its Secrets: those contain keys, so
// `execute/certificates.ts` builds them.

import { isIP } from 'node:net';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { allowedNamespacesOf } from '../cluster/allowed-namespaces.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import {
  CLIENT_PORT,
  FOLLOWER_PORT,
  instanceLabels,
  LABELS,
  PEER_PORT,
  selectorOf,
} from '../cluster/names.ts';
import {
  type CertificateProfile,
  followersPolicyName,
  issuedSecretName,
  nodesObjectName,
  secretName,
  TLS_ANNOTATIONS,
  TLS_KEYS,
  trustName,
} from '../cluster/tls-names.ts';
import type { Holder, TlsSpec } from '../cluster/tls-spec.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';
import { pruneProtection } from './claim-template.ts';
import { ownedObject } from './owned-object.ts';
import { CONTAINER } from './pod-template.ts';

/** The operator's options that apply to clusters with TLS. */
export interface TlsOptions {
  readonly operatorNamespace: string;
  /** The NetworkPolicy peers that scrape metrics. If empty, any pod that is named Prometheus. */
  readonly metricsFrom: readonly JsonObject[];
  /** Undefined if the operator creates no PodMonitors. */
  readonly podMonitors: PodMonitorOptions | undefined;
}

interface PodMonitorOptions {
  readonly labels: Readonly<Record<string, string>>;
  /** '' selects the default of Prometheus. */
  readonly interval: string;
}

/** What nodes need to verify service account tokens. */
export interface AccountKeys {
  readonly issuer: string;
  /** A JSON Web Key Set. */
  readonly keys: string;
}

/** The first label also admits the `helm test` pod, but the chart's `podLabels` may replace it. */
const OPERATOR_LABELS = [
  { 'app.kubernetes.io/part-of': 'matrixkv' },
  { [LABELS.operator]: 'true' },
];

const NAMESPACE_LABEL = 'kubernetes.io/metadata.name';

const ANY_PROMETHEUS = {
  namespaceSelector: {},
  podSelector: {
    matchExpressions: [
      { key: LABELS.name, operator: 'In', values: ['prometheus', 'prometheus-agent'] },
    ],
  },
};

export function trustConfigMap(
  cluster: MatrixKVCluster,
  input: { readonly tls: TlsSpec; readonly ca: string; readonly accounts: AccountKeys | undefined },
): KubeObject {
  const { tls, ca, accounts } = input;
  const annotations = { [TLS_ANNOTATIONS.spec]: JSON.stringify(tls.source) };
  const data = {
    [TLS_KEYS.ca]: ca,
    [TLS_KEYS.accountKeys]: accounts?.keys ?? '{"keys":[]}',
    ...(accounts && { [TLS_KEYS.accountIssuer]: accounts.issuer }),
  };
  const head = { ...KINDS.configMap, name: trustName(cluster), annotations };
  return ownedObject(cluster, head, { data });
}

/**
 * Restricts only ingress, because the operator cannot know what sidecars connect to. For the same
 * reason the cluster's namespace may reach every port. Clients also get the peer port, because the
 * client library dials a shard's leader there; the peer service requires a node certificate.
 */
export function networkPolicy(
  cluster: MatrixKVCluster,
  { tls, options }: { readonly tls: TlsSpec; readonly options: TlsOptions },
): KubeObject {
  const { clients } = tls.networkPolicy;
  const values = allowedNamespacesOf(cluster).map(({ name }) => name);
  const tenants = {
    namespaceSelector: { matchExpressions: [{ key: NAMESPACE_LABEL, operator: 'In', values }] },
  };
  const ingress = [
    { from: [{ podSelector: {} }] },
    { from: monitorsOf(options), ports: ports(CLIENT_PORT) },
    // A rule with an empty `from` would admit everyone.
    ...(clients.length === 0 ? [] : [{ from: clients, ports: ports(CLIENT_PORT, PEER_PORT) }]),
    ...(values.length === 0 ? [] : [{ from: [tenants], ports: ports(CLIENT_PORT) }]),
  ];
  return ownedObject(
    cluster,
    { ...KINDS.networkPolicy, name: nodesObjectName(cluster) },
    {
      spec: {
        podSelector: { matchLabels: selectorOf(cluster) },
        policyTypes: ['Ingress'],
        ingress,
      },
    },
  );
}

/**
 * A continuous backup reports its keyspaces and the errors of its location, which no tenant may
 * read. The policy also admits the operator where the namespace denies ingress by default.
 */
export function followersPolicy(cluster: MatrixKVCluster, options: TlsOptions): KubeObject {
  const spec = {
    podSelector: { matchLabels: { [LABELS.follows]: cluster.metadata.name } },
    policyTypes: ['Ingress'],
    ingress: [
      { from: [{ podSelector: {} }] },
      { from: monitorsOf(options), ports: ports(FOLLOWER_PORT) },
    ],
  };
  return ownedObject(
    cluster,
    { ...KINDS.networkPolicy, name: followersPolicyName(cluster) },
    { spec },
  );
}

/** The operator, and the pods that scrape metrics. */
function monitorsOf({ operatorNamespace, metricsFrom }: TlsOptions): readonly JsonObject[] {
  const operators = OPERATOR_LABELS.map((matchLabels) => ({
    namespaceSelector: { matchLabels: { [NAMESPACE_LABEL]: operatorNamespace } },
    podSelector: { matchLabels },
  }));
  return [...operators, ...(metricsFrom.length > 0 ? metricsFrom : [ANY_PROMETHEUS])];
}

function ports(...numbers: number[]): readonly JsonObject[] {
  return numbers.map((port) => ({ port, protocol: 'TCP' }));
}

/** Scrapes the pods that have TLS, with the same target labels as the chart's own PodMonitor. */
export function podMonitor(
  cluster: MatrixKVCluster,
  { labels, interval }: PodMonitorOptions,
): KubeObject {
  const { name, namespace = 'default' } = cluster.metadata;
  const secret = secretName(cluster, 'monitor');
  const source = (field: string): JsonObject => ({
    sourceLabels: [`__meta_kubernetes_pod_${field}`],
  });
  const endpoint = {
    port: 'http',
    scheme: 'https',
    ...(interval === '' ? {} : { interval }),
    tlsConfig: {
      serverName: `${name}.${namespace}.svc`,
      ca: { configMap: { name: trustName(cluster), key: TLS_KEYS.ca } },
      cert: { secret: { name: secret, key: TLS_KEYS.cert } },
      keySecret: { name: secret, key: TLS_KEYS.key },
    },
    relabelings: [
      { action: 'keep', ...source('container_name'), regex: CONTAINER },
      {
        action: 'replace',
        ...source('label_app_kubernetes_io_instance'),
        targetLabel: 'matrixkv_cluster',
      },
      { action: 'replace', ...source('name'), targetLabel: 'instance' },
    ],
  };
  const spec = {
    selector: {
      matchLabels: selectorOf(cluster),
      matchExpressions: [
        { key: LABELS.tls, operator: 'Exists' },
        { key: LABELS.unmonitored, operator: 'DoesNotExist' },
      ],
    },
    podTargetLabels: [LABELS.instance, LABELS.component],
    podMetricsEndpoints: [endpoint],
  };
  const head = { ...KINDS.podMonitor, name: nodesObjectName(cluster), labels };
  return ownedObject(cluster, head, { spec });
}

export function certificate(
  cluster: MatrixKVCluster,
  input: { readonly tls: TlsSpec; readonly holder: Holder; readonly profile: CertificateProfile },
): KubeObject {
  const { tls, holder, profile } = input;
  const secret = { name: issuedSecretName(cluster, holder), labels: instanceLabels(cluster) };
  const head = { ...KINDS.certificate, name: secretName(cluster, holder) };
  return ownedObject(cluster, head, { spec: certificateSpec({ tls, secret, profile }) });
}

/** cert-manager renews a certificate after two thirds of its lifetime, like the operator. */
export function certificateSpec(input: {
  readonly tls: TlsSpec;
  readonly secret: { readonly name: string; readonly labels: Readonly<Record<string, string>> };
  readonly profile: CertificateProfile;
}): JsonObject {
  const { tls, secret, profile } = input;
  const { commonName, uri, hosts, durationMs } = profile;
  return {
    secretName: secret.name,
    secretTemplate: { labels: secret.labels, annotations: pruneProtection() },
    issuerRef: tls.issuerRef,
    commonName,
    uris: [uri],
    ...(hosts.length > 0 && {
      dnsNames: hosts.filter((host) => isIP(host) === 0),
      ipAddresses: hosts.filter((host) => isIP(host) !== 0),
    }),
    duration: `${durationMs / 1000}s`,
    privateKey: { algorithm: 'ECDSA', size: 256, rotationPolicy: 'Always' },
    usages: ['digital signature', 'client auth', ...(hosts.length > 0 ? ['server auth'] : [])],
  };
}
