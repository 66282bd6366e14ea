// Reads the TLS objects of a cluster from the API server, each by its name. They have no caches:
// the operator may not list Secrets, two of the kinds may not exist, and a stale copy of ca.crt
// could bring back an authority.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { instanceLabels } from '../cluster/names.ts';
import { hasLabels, isOwnObject } from '../cluster/ownership.ts';
import {
  followersPolicyName,
  issuedSecretName,
  nodesObjectName,
  secretName,
  trustName,
} from '../cluster/tls-names.ts';
import { HOLDERS } from '../cluster/tls-spec.ts';
import { KINDS, type Kind, type KubeClient, KubeError } from '../kube/kube-client.ts';
import type { ConfigMap, KubeObject, Secret } from '../kube/objects.ts';
import type { ApiDiscovery } from './api-discovery.ts';
import { describeConflict } from './conflicts.ts';

export interface TlsObjects {
  readonly trust: ConfigMap | undefined;
  readonly secrets: readonly Secret[];
  /** The NetworkPolicies, the PodMonitor and the Certificates. */
  readonly others: readonly KubeObject[];
  /** The foreign Secrets. `withConflicts` finds the other kinds. */
  readonly conflicts: readonly { readonly name: string; readonly message: string }[];
  readonly hasCertManager: boolean;
  /** The API server's reason for denying access to Certificates, or '' if it has not. */
  readonly certificatesDenial: string;
  readonly hasPodMonitors: boolean;
}

/** The operator lacks a permission that every cluster with TLS needs. */
export class TlsForbiddenError extends Error {
  override readonly name = 'TlsForbiddenError';
}

export async function readTlsObjects(
  cluster: MatrixKVCluster,
  { kube, discovery }: { readonly kube: KubeClient; readonly discovery: ApiDiscovery },
): Promise<TlsObjects> {
  const { namespace } = cluster.metadata;
  const read = async (kind: Kind, names: readonly string[]): Promise<readonly KubeObject[]> => {
    const objects = await Promise.all(names.map((name) => kube.get(kind, { namespace, name })));
    return objects.filter((object) => object !== undefined);
  };
  const readOptional: (
    ...input: Parameters<typeof read>
  ) => Promise<readonly KubeObject[] | KubeError | undefined> = async (kind, names) =>
    (await discovery.serves(kind)) ? read(kind, names).catch(keepForbidden) : undefined;
  const published = HOLDERS.map((holder) => secretName(cluster, holder));
  const [maps, secrets, policies, ...optional] = await Promise.all([
    read(KINDS.configMap, [trustName(cluster)]),
    read(KINDS.secret, [secretName(cluster, 'ca'), ...published]),
    read(KINDS.networkPolicy, [nodesObjectName(cluster), followersPolicyName(cluster)]),
    readOptional(KINDS.podMonitor, [nodesObjectName(cluster)]),
    readOptional(KINDS.certificate, published),
  ]).catch(explainForbidden);
  const [monitors, certificates] = optional.map((one) =>
    one instanceof KubeError ? undefined : one,
  );
  const issuedNames = HOLDERS.map((holder) => issuedSecretName(cluster, holder));
  const issued = await read(KINDS.secret, certificates === undefined ? [] : issuedNames);
  const isOwn = (object: KubeObject): boolean =>
    // cert-manager copies the labels from the Certificate, which it may make the Secret's owner.
    issued.includes(object)
      ? hasLabels(object, instanceLabels(cluster))
      : isOwnObject(object, cluster);
  return {
    trust: maps.find(isOwn),
    secrets: [...secrets, ...issued].filter(isOwn),
    others: [...policies, ...(monitors ?? []), ...(certificates ?? [])].filter(isOwn),
    conflicts: [...secrets, ...issued]
      .filter((secret) => !isOwn(secret))
      .map((secret) => ({
        name: secret.metadata.name,
        message: describeConflict(secret, cluster),
      })),
    hasCertManager: certificates !== undefined,
    certificatesDenial: optional[1] instanceof KubeError ? optional[1].message : '',
    hasPodMonitors: monitors !== undefined,
  };
}

function keepForbidden(error: unknown): KubeError {
  if (!isForbidden(error)) throw error;
  return error;
}

function explainForbidden(error: unknown): never {
  if (!isForbidden(error)) throw error;
  throw new TlsForbiddenError(
    `TLS needs an operator that may manage Secrets and NetworkPolicies: set rbac.manageSecrets in its chart, or accept an unprotected cluster with spec.tls.mode Disabled: ${error.message}`,
  );
}

function isForbidden(error: unknown): error is KubeError {
  return error instanceof KubeError && error.status === 403;
}
