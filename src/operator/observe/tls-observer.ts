// Observes the TLS side of a cluster: its objects, its certificates and its nodes' reports. It also
// builds the endpoints of the nodes, because those need the operator's certificate.

import { createSecureContext } from 'node:tls';
import type { Clock } from '../../lib/kernel/clock.ts';
import { parseObject } from '../../lib/kernel/json-reader.ts';
import { authoritiesIn } from '../../lib/tls/chain.ts';
import { trustOptions } from '../../lib/tls/trust-anchors.ts';
import type { ClusterSpec } from '../cluster/custom-resource.ts';
import {
  issuedSecretName,
  secretName,
  TLS_ANNOTATIONS,
  TLS_KEYS,
  trustName,
  uriOf,
} from '../cluster/tls-names.ts';
import { HOLDERS, type Holder, readTlsSpec, type TlsSpec } from '../cluster/tls-spec.ts';
import type { DatabaseClient } from '../database/database-client.ts';
import type { NodeEndpoint, NodeReport, NodeTls } from '../database/database-view.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import type { Certificate, ConfigMap, KubeObject, Secret } from '../kube/objects.ts';
import { modeOf, modesInUse, usesTls } from '../model/tls-mode.ts';
import type { Leaf, Leaves, TlsState } from '../model/tls-state.ts';
import { type ClusterObjects, clusterIdOf, conditionOf, ownPods } from '../model/world.ts';
import type { AccountKeys, TlsOptions } from '../objects/tls-objects.ts';
import { AccountKeySource } from './account-keys.ts';
import { ApiDiscovery } from './api-discovery.ts';
import { keyPairIn, leafIn, ownAuthoritiesIn } from './certificates.ts';
import { readKeyspaceServices } from './keyspace-services.ts';
import { readTlsObjects, type TlsObjects } from './tls-objects.ts';

export interface TlsObserverOptions {
  readonly clock: Clock;
  readonly kube: KubeClient;
  readonly database: DatabaseClient;
  readonly tlsOptions: TlsOptions;
}

export interface TlsObservation {
  readonly tls: TlsState | undefined;
  /** The cluster's objects, including those of TLS. */
  readonly owned: readonly KubeObject[];
  readonly conflicts: readonly string[];
  /** By pod, ready ones first. */
  readonly endpoints: ReadonlyMap<string, NodeEndpoint>;
}

type Input = ClusterObjects & { readonly spec: ClusterSpec };
type Found = Input & { readonly found: TlsObjects };

export class TlsObserver {
  readonly #options: TlsObserverOptions;
  readonly #discovery: ApiDiscovery;
  readonly #accountKeys: AccountKeySource;

  constructor(options: TlsObserverOptions) {
    this.#options = options;
    this.#discovery = new ApiDiscovery(options);
    this.#accountKeys = new AccountKeySource({ ...options, discovery: this.#discovery });
  }

  /** Sends no request for a cluster without TLS. Rejects with TlsForbiddenError. */
  async observe(input: Input): Promise<TlsObservation> {
    const { cluster, owned } = input;
    if (input.spec.tls === undefined && cluster.status?.tls === undefined && !usesTls(input)) {
      return { tls: undefined, owned, conflicts: [], endpoints: endpointsOf(input, undefined) };
    }
    const { kube, clock, tlsOptions: options } = this.#options;
    const found = await readTlsObjects(cluster, { kube, discovery: this.#discovery });
    const all = { ...input, found };
    const { trust, hasCertManager, hasPodMonitors } = found;
    const spec = input.spec.tls ?? lastSpecIn(trust);
    const trusted = authoritiesIn(trust?.data?.[TLS_KEYS.ca] ?? '');
    const published = leavesOf((holder) =>
      leafNamed(all, { holder, name: secretName(cluster, holder) }),
    );
    const issuedLeaf = (holder: Holder): Leaf | string =>
      issuedLeafOf(all, { holder, now: clock.wallNow() });
    const issuerProblems = spec.issuerRef === undefined ? [] : HOLDERS.map(issuedLeaf);
    const endpoints = endpointsOf(input, nodeTlsOf(all, { trusted, published }));
    const isOpening = input.spec.tls?.mode !== 'Require' && modesInUse(input).includes('Require');
    const needsReports = trusted.length > 1 || !usesTls(input) || isOpening;
    const tls: TlsState = {
      spec,
      options,
      trusted,
      published,
      hasCertManager,
      hasPodMonitors,
      keyspaceServices: await readKeyspaceServices(cluster, kube),
      own: ownAuthoritiesIn(secretNamed(found, secretName(cluster, 'ca'))),
      issued: leavesOf(issuedLeaf),
      issuerProblem: issuerProblems.find((result) => typeof result === 'string') ?? '',
      secrets: found.secrets.map(({ apiVersion, kind, metadata }) => ({
        apiVersion,
        kind,
        metadata,
      })),
      reports: needsReports ? await this.#reportsOf(endpoints) : new Map(),
      ...(await this.#accountKeys.observe(lastAccountsIn(trust))),
    };
    const cached = owned.filter(
      ({ kind, metadata }) => kind !== KINDS.configMap.kind || metadata.name !== trustName(cluster),
    );
    return {
      tls,
      endpoints,
      owned: [...cached, ...(trust === undefined ? [] : [trust]), ...found.others],
      conflicts: conflictsOf(all, spec),
    };
  }

  async #reportsOf(endpoints: TlsObservation['endpoints']): Promise<TlsState['reports']> {
    const reports = new Map<string, NodeReport>();
    await Promise.all(
      [...endpoints].map(async ([pod, endpoint]) => {
        const report = await this.#options.database.report(endpoint);
        if (report !== undefined) reports.set(pod, report);
      }),
    );
    return reports;
  }
}

/** Each pod is dialed in its own mode. One with TLS is skipped rather than dialed in plain text. */
function endpointsOf(input: Input, tls: NodeTls | undefined): TlsObservation['endpoints'] {
  const endpoints = new Map<string, NodeEndpoint>();
  for (const pod of ownPods(input)) {
    const host = pod.status?.podIP;
    if (host === undefined) continue;
    if (modeOf(pod) === 'Off') endpoints.set(pod.metadata.name, { host });
    else if (tls !== undefined) endpoints.set(pod.metadata.name, { host, tls });
  }
  return endpoints;
}

function nodeTlsOf(
  all: Found,
  { trusted, published }: Pick<TlsState, 'trusted' | 'published'>,
): NodeTls | undefined {
  // Without authorities of its own, the context would trust the public ones.
  if (trusted.length === 0) return undefined;
  const secret = secretNamed(all.found, secretName(all.cluster, 'operator'));
  const secureContext = createSecureContext({
    ...trustOptions(trusted.map(({ pem }) => pem).join('')),
    minVersion: 'TLSv1.3',
    ...(published.operator && keyPairIn(secret)),
  });
  return { secureContext, clusterId: clusterIdOf(all) };
}

/** Returns the certificate that cert-manager has issued, or why there is none. */
function issuedLeafOf(
  all: Found,
  { holder, now }: { readonly holder: Holder; readonly now: number },
): Leaf | string {
  const { cluster, found } = all;
  if (!found.hasCertManager) {
    const denial = found.certificatesDenial && ` (${found.certificatesDenial})`;
    return `spec.tls.issuerRef needs cert-manager, and an operator that may manage its Certificates${denial}`;
  }
  const name = issuedSecretName(cluster, holder);
  const leaf = leafNamed(all, { holder, name });
  if (typeof leaf !== 'string' && leaf.notAfter > now) return leaf;
  const certificate: Certificate | undefined = found.others.find(
    ({ kind, metadata }) =>
      kind === KINDS.certificate.kind && metadata.name === secretName(cluster, holder),
  );
  const ready = certificate && conditionOf(certificate, 'Ready');
  const cause = ready?.status === 'False' ? ` (${ready.message})` : '';
  const target = `-n ${cluster.metadata.namespace ?? 'default'} ${secretName(cluster, holder)}`;
  return `Secret ${name} ${typeof leaf === 'string' ? leaf : 'has expired'}${cause}: see kubectl describe certificate ${target}`;
}

function leafNamed(
  all: Found,
  { holder, name }: { readonly holder: Holder; readonly name: string },
): Leaf | string {
  return leafIn(secretNamed(all.found, name), uriOf(clusterIdOf(all), holder));
}

function secretNamed({ secrets }: TlsObjects, name: string): Secret | undefined {
  return secrets.find(({ metadata }) => metadata.name === name);
}

function leavesOf(read: (holder: Holder) => Leaf | string): Leaves {
  const valid = (holder: Holder): Leaf | undefined => {
    const leaf = read(holder);
    return typeof leaf === 'string' ? undefined : leaf;
  };
  return { node: valid('node'), operator: valid('operator'), monitor: valid('monitor') };
}

/** Reports conflicts only for Secrets that the cluster needs: a user's issuer may use NAME-ca. */
function conflictsOf(all: Found, { issuerRef }: TlsSpec): readonly string[] {
  const { cluster, spec, found } = all;
  if (spec.tls === undefined && !usesTls(all)) return [];
  const unneeded =
    issuerRef === undefined
      ? HOLDERS.map((holder) => issuedSecretName(cluster, holder))
      : [secretName(cluster, 'ca')];
  return found.conflicts
    .filter(({ name }) => !unneeded.includes(name))
    .map(({ message }) => message);
}

function lastSpecIn(trust: ConfigMap | undefined): TlsSpec {
  try {
    return readTlsSpec(parseObject(trust?.metadata.annotations?.[TLS_ANNOTATIONS.spec] ?? ''));
  } catch {
    return readTlsSpec({}); // The operator's own authority serves until the last pod has left TLS.
  }
}

function lastAccountsIn(trust: ConfigMap | undefined): AccountKeys | undefined {
  const { [TLS_KEYS.accountIssuer]: issuer, [TLS_KEYS.accountKeys]: keys } = trust?.data ?? {};
  return issuer === undefined || keys === undefined ? undefined : { issuer, keys };
}
