// Gathers the `KeyspaceWorld`. It reads objects from the API server by name, because the operator
// may not list Secrets.

import { stateOf } from '../../lib/api/keyspace/keyspace-state.ts';
import { OLDEST_CLUSTER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import { certificatesIn } from '../../lib/tls/pem.ts';
import { KEYSPACE_SERVICES_MAX, secretName } from '../cluster/tls-names.ts';
import { type DatabaseClient, describeFailure } from '../database/database-client.ts';
import { KINDS, type Kind, type KubeClient } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';
import { isReady, podsOf, trustedDatabaseOf, type World } from '../model/world.ts';
import { keyPairIn } from '../observe/certificates.ts';
import { type Finding, no } from '../status/finding.ts';
import { describeRestore } from '../status/restore-status.ts';
import { inClusterNamespace } from './issuer-objects.ts';
import { readStored } from './keyspace-client.ts';
import type { KeyspaceSurveys } from './keyspace-surveys.ts';
import type { KeyspaceInput, KeyspaceWorld } from './keyspace-world.ts';
import { clientTlsOf, publishedLeafOf } from './plan-secret.ts';
import { authoritySecretName, hostOf, issuedName, type Named, objectName } from './resource.ts';
import { describeUnready } from './shown-state.ts';
import { isCrossNamespace, storedNameOf } from './stored-name.ts';

interface Clients {
  readonly kube: KubeClient;
  readonly database: DatabaseClient;
  readonly surveys: Pick<KeyspaceSurveys, 'sightingOf'>;
}

export async function observeKeyspace(
  input: KeyspaceInput,
  clients: Clients,
): Promise<KeyspaceWorld> {
  const { resource, cluster } = input;
  const read = (
    kind: Kind,
    nameOf = objectName,
    of: Named = resource,
  ): Promise<KubeObject | undefined> =>
    clients.kube.get(kind, { namespace: of.metadata.namespace, name: nameOf(of) });
  const hasService = !isCrossNamespace(resource);
  const named = inClusterNamespace(resource);
  const tls = clientTlsOf(cluster);
  const [service, secret, authoritySecret, certificate, issued, stored] = await Promise.all([
    hasService ? read(KINDS.service) : undefined,
    read(KINDS.secret),
    read(KINDS.secret, authoritySecretName),
    cluster.tls?.hasCertManager ? read(KINDS.certificate, objectName, named) : undefined,
    tls?.spec.issuerRef && read(KINDS.secret, issuedName, named),
    observeStored(input, clients),
  ]);
  // Later node certificates keep the name, so the check ends once the Secret is published.
  const isNew = tls !== undefined && publishedLeafOf({ ...input, secret, stored }) === undefined;
  const lacksHost = isNew && hasService ? await findWithoutHost(input, clients) : undefined;
  return { ...input, service, secret, authoritySecret, certificate, issued, stored, lacksHost };
}

/** The Ready condition of a keyspace whose cluster does not respond. */
export function describeUnavailable({ cluster }: World): Finding {
  const { name, namespace = 'default' } = cluster.metadata;
  const message = `the cluster does not respond: see kubectl describe mkv -n ${namespace} ${name}`;
  return no('ClusterNotAvailable', message);
}

async function observeStored(
  { resource, cluster }: KeyspaceInput,
  { database, surveys }: Clients,
): Promise<KeyspaceWorld['stored']> {
  const view = trustedDatabaseOf(cluster);
  if (view === undefined) return describeUnavailable(cluster);
  if (view.clusterVersion < OLDEST_CLUSTER_VERSION) {
    const message = `the keyspace needs cluster version ${OLDEST_CLUSTER_VERSION}: upgrade the cluster`;
    return no('ClusterVersionTooLow', message);
  }
  // Wait for a restore of the cluster, because its backup may contain the keyspace.
  const restore = describeRestore(cluster);
  if (restore !== undefined) return no('ClusterNotAvailable', restore.message);
  const target = { database, node: view.source, keyspace: storedNameOf(resource) };
  return await readStored(target).catch((error: unknown) => {
    // The error does not tell a keyspace without a leader from a failure of this node.
    const { keyspace } = surveys.sightingOf(resource) ?? {};
    const outage = keyspace?.phase === 'unavailable' && describeUnready(stateOf(keyspace));
    return outage || no('Retrying', describeFailure(error));
  });
}

export async function findWithoutHost(
  { resource, cluster }: KeyspaceInput,
  { kube, database }: Clients,
): Promise<KeyspaceWorld['lacksHost']> {
  const name = secretName(cluster.cluster, 'node');
  const secret = await kube.get(KINDS.secret, { namespace: resource.metadata.namespace, name });
  const [certificate] = certificatesIn(keyPairIn(secret).cert);
  // Check the short name, which is added last, unless the certificate's list is full.
  const listed = cluster.tls?.keyspaceServices ?? [];
  const isListed = listed.length < KEYSPACE_SERVICES_MAX || listed.includes(objectName(resource));
  const host = isListed ? objectName(resource) : hostOf(resource);
  if (certificate?.checkHost(host, { subject: 'never' }) === undefined)
    return { kind: 'Secret', name };
  // Check the name, not the fingerprint, because each new keyspace reissues the certificate.
  const source = trustedDatabaseOf(cluster)?.source.tls;
  const tls = source && { ...source, host };
  for (const { metadata, status } of podsOf(cluster, 'data').filter(isReady)) {
    const report = tls && (await database.report({ host: status?.podIP ?? '', tls }));
    if (report === undefined) return { kind: 'pod', name: metadata.name };
  }
  return undefined;
}
