// Decides which TLS objects a cluster should have, and which of its TLS objects are obsolete. Pure.
//
// The trust ConfigMap and the published Secrets remain when TLS is disabled, because the pods of
// clients may still mount them.

import { issuedSecretName, secretName } from '../cluster/tls-names.ts';
import { HOLDERS } from '../cluster/tls-spec.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { TlsAction } from '../model/actions.ts';
import { authoritiesToTrust, type TlsWorld } from '../model/rotation.ts';
import { activeTlsOf, modesInUse, nextMode } from '../model/tls-mode.ts';
import { includesAuthority } from '../model/tls-state.ts';
import type { World } from '../model/world.ts';
import {
  certificate,
  followersPolicy,
  networkPolicy,
  podMonitor,
  trustConfigMap,
} from '../objects/tls-objects.ts';
import { ownAuthoritiesOf, profileFor, renewCertificates } from '../policies/renew-certificates.ts';

const OPTIONAL_KINDS = [KINDS.networkPolicy, KINDS.podMonitor, KINDS.certificate];

export function desiredTlsObjects(world: World): readonly KubeObject[] {
  const tls = activeTlsOf(world);
  if (tls === undefined) return [];
  const { cluster } = world;
  const { spec, options, accounts } = tls;
  const pems = authoritiesToTrust({ ...world, tls }).map(({ pem }) => pem);
  const objects: KubeObject[] = [];
  if (pems.length > 0) {
    objects.push(trustConfigMap(cluster, { tls: spec, ca: pems.join(''), accounts }));
  }
  if (spec.issuerRef !== undefined && tls.hasCertManager) {
    for (const holder of HOLDERS) {
      const profile = profileFor({ ...world, tls }, holder);
      objects.push(certificate(cluster, { tls: spec, holder, profile }));
    }
  }
  if (spec.networkPolicy.isEnabled && needsNetworkPolicy(world)) {
    objects.push(networkPolicy(cluster, { tls: spec, options }), followersPolicy(cluster, options));
  }
  if (options.podMonitors !== undefined && tls.hasPodMonitors) {
    objects.push(podMonitor(cluster, options.podMonitors));
  }
  return objects;
}

/**
 * Only the mode Require gets a NetworkPolicy, because Prefer must keep serving all clients.
 * Policies are additive, so ours also waits until every pod authenticates: before that, it would
 * open a cluster that only the user's own policy protects.
 */
function needsNetworkPolicy(world: World): boolean {
  if (nextMode(world) !== 'Require') return false;
  const exists = world.owned.some(({ kind }) => kind === KINDS.networkPolicy.kind);
  return exists || modesInUse(world).every((mode) => mode === 'Require');
}

export function tlsActions(world: World): readonly TlsAction[] {
  const { tls } = world;
  if (tls === undefined) return [];
  const desired = desiredTlsObjects(world);
  const obsolete = world.owned.filter(
    ({ kind }) =>
      OPTIONAL_KINDS.some((optional) => optional.kind === kind) &&
      !desired.some((object) => object.kind === kind),
  );
  return [
    ...(activeTlsOf(world) === undefined ? [] : renewCertificates({ ...world, tls })),
    ...[...obsolete, ...obsoleteSecrets({ ...world, tls })].map(
      (object): TlsAction => ({ type: 'delete-object', object }),
    ),
  ];
}

/** The Secrets of a former issuer. They are deleted, so that switching back creates new keys. */
function obsoleteSecrets(world: TlsWorld): readonly KubeObject[] {
  const { cluster, owned, tls } = world;
  const hasIssuer = tls.spec.issuerRef !== undefined;
  const names: string[] = [];
  if (hasIssuer && tls.trusted.length > 0) {
    const isTrusted = ownAuthoritiesOf(tls).some((own) => includesAuthority(tls.trusted, own));
    if (!isTrusted) names.push(secretName(cluster, 'ca'));
  }
  // cert-manager would recreate the Secret of a Certificate that still exists.
  const isUnused = !hasIssuer || activeTlsOf(world) === undefined;
  if (isUnused && !owned.some(({ kind }) => kind === KINDS.certificate.kind)) {
    names.push(...HOLDERS.map((holder) => issuedSecretName(cluster, holder)));
  }
  return tls.secrets.filter(({ metadata }) => names.includes(metadata.name));
}
