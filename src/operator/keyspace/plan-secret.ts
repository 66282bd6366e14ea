// Plans the Secret of a keyspace. Its client certificate follows the authority of the node
// certificate: every node trusts that one, and the previous one stays trusted for `trustOverlap`.

import type { Authority } from '../../lib/tls/chain.ts';
import { isControlledBy } from '../cluster/ownership.ts';
import type { Secret } from '../kube/objects.ts';
import { modesInUse } from '../model/tls-mode.ts';
import {
  includesAuthority,
  isDueForRenewal,
  isExpiring,
  type Leaf,
  leafOf,
  type TlsState,
} from '../model/tls-state.ts';
import type { World } from '../model/world.ts';
import { isCovered } from '../objects/is-covered.ts';
import { keyPairIn, leafIn } from '../observe/certificates.ts';
import { ownAuthoritiesOf } from '../policies/renew-certificates.ts';
import { no } from '../status/finding.ts';
import { inClusterNamespace, isCertificateOf } from './issuer-objects.ts';
import {
  certificateOf,
  clientProfileOf,
  SECRET_KEYS,
  secretOf,
  withKeyPair,
} from './keyspace-objects.ts';
import type { KeyspaceAction, KeyspacePlan, KeyspaceWorld } from './keyspace-world.ts';
import { issuedName, objectName } from './resource.ts';

/** Undefined if clients should use plain text: no pod requires TLS, and some are or will be Off. */
export function clientTlsOf(cluster: World): TlsState | undefined {
  const modes = modesInUse(cluster);
  const isUsed = modes.includes('Require') || (!!cluster.spec.tls && !modes.includes('Off'));
  return isUsed ? cluster.tls : undefined;
}

/** The certificate in the Secret, if nodes accept its name and its authority. */
export function publishedLeafOf(
  world: Pick<KeyspaceWorld, 'resource' | 'cluster' | 'secret' | 'stored'>,
): Leaf | undefined {
  const tls = clientTlsOf(world.cluster);
  if (tls === undefined) return undefined;
  const leaf = leafIn(world.secret, clientProfileOf(world, tls.spec).uri);
  return typeof leaf !== 'string' && includesAuthority(tls.trusted, leaf.authority)
    ? leaf
    : undefined;
}

export function planSecret(world: KeyspaceWorld): KeyspacePlan {
  const { resource, cluster } = world;
  const tls = clientTlsOf(cluster);
  if (tls === undefined) return { actions: planWrite(secretOf(resource), world) };
  const object = secretOf(resource, tls.trusted.map(({ pem }) => pem).join(''));
  const copy = (from: Secret | undefined): readonly KeyspaceAction[] =>
    planWrite(withKeyPair(object, keyPairIn(from)), world);
  const profile = clientProfileOf(world, tls.spec);
  const published = publishedLeafOf(world);
  const authority = leafOf(tls, 'node')?.authority;
  const isCurrent = (leaf: Leaf): boolean => leaf.authority.fingerprint === authority?.fingerprint;
  if (authority !== undefined && includesAuthority(ownAuthoritiesOf(tls), authority)) {
    const isKept = published && isCurrent(published) && !isDueForRenewal(published, cluster.now);
    if (isKept) return { actions: copy(world.secret) };
    return { actions: [{ type: 'issue', object, authority: authority.fingerprint, profile }] };
  }
  const issued = leafIn(world.issued, profile.uri);
  if (typeof issued !== 'string' && isCurrent(issued) && !isExpiring(issued, cluster.now)) {
    return { actions: copy(world.issued) };
  }
  const actions = published === undefined ? [] : copy(world.secret);
  if (published !== undefined && !isExpiring(published, cluster.now)) return { actions };
  const cause = describeMissing(world, { tls, authority, issued });
  return { actions, problem: no('CertificateNotIssued', cause) };
}

/** Plans the changes to cert-manager's Certificate and to the Secret that it issues. */
export function planIssuer(world: KeyspaceWorld): readonly KeyspaceAction[] {
  const { cluster, certificate, issued } = world;
  const tls = clientTlsOf(cluster);
  if (tls?.spec.issuerRef === undefined || !tls.hasCertManager) {
    const isObsolete = certificate !== undefined && isCertificateOf(certificate, world);
    return isObsolete ? [{ type: 'delete', object: certificate }] : [];
  }
  const object = certificateOf(world, tls.spec);
  if (!certificate || !isCovered(object, certificate)) return [{ type: 'write', object }];
  // cert-manager does not renew when its authority changes, but it replaces a deleted Secret.
  const [leaf, node] = [leafIn(issued, clientProfileOf(world, tls.spec).uri), tls.issued.node];
  if (issued === undefined || typeof leaf === 'string' || node === undefined) return [];
  const isBehind =
    leaf.authority.fingerprint !== node.authority.fingerprint && leaf.notBefore < node.notBefore;
  return isBehind ? [{ type: 'delete', object: issued }] : [];
}

export function planWrite(
  object: Secret,
  { resource, secret }: KeyspaceWorld,
): readonly KeyspaceAction[] {
  const isCurrent = SECRET_KEYS.every((key) => secret?.data?.[key] === object.data?.[key]);
  const isAdopted = secret !== undefined && isControlledBy(secret, resource);
  return isCurrent && isAdopted ? [] : [{ type: 'write', object }];
}

function describeMissing(
  { resource }: KeyspaceWorld,
  found: {
    readonly tls: TlsState;
    readonly authority: Authority | undefined;
    readonly issued: Leaf | string;
  },
): string {
  const { tls, authority, issued } = found;
  if (authority === undefined || tls.spec.issuerRef === undefined || !tls.hasCertManager) {
    return "the cluster's authority cannot sign yet: see its condition TLSReady";
  }
  const named = inClusterNamespace(resource);
  const subject = `Secret ${issuedName(named)}`;
  if (typeof issued !== 'string' && issued.authority.fingerprint !== authority.fingerprint) {
    return `${subject} has another authority than the nodes: renew the cluster's Certificates, and wait for trustOverlap`;
  }
  const target = `-n ${named.metadata.namespace} ${objectName(named)}`;
  return `${subject} ${typeof issued === 'string' ? issued : 'was not renewed'}: see kubectl describe certificate ${target}`;
}
