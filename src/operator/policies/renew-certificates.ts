// Creates the operator's authority, and issues or copies certificates when they are missing, due
// for renewal, or free to follow a new authority (`model/rotation.ts`). No pod restarts for this.

import type { Authority } from '../../lib/tls/chain.ts';
import { HOUR_MS } from '../cluster/spec-fields.ts';
import { type CertificateProfile, profileOf } from '../cluster/tls-names.ts';
import { HOLDERS, type Holder } from '../cluster/tls-spec.ts';
import type { TlsAction } from '../model/actions.ts';
import { authorityStatusOf, maySwitch, type TlsWorld, targetOf } from '../model/rotation.ts';
import {
  includesAuthority,
  isDueForRenewal,
  isExpiring,
  leafOf,
  type TlsState,
} from '../model/tls-state.ts';
import { clusterIdOf } from '../model/world.ts';
import { hashOf } from '../objects/hash.ts';

export const AUTHORITY_LIFETIME_MS = 5 * 365 * 24 * HOUR_MS;
/** As long as the longest `certificateDuration`, so that no certificate outlives its authority. */
const AUTHORITY_RENEW_BEFORE_MS = 365 * 24 * HOUR_MS;

export function renewCertificates(world: TlsWorld): readonly TlsAction[] {
  const { tls } = world;
  const reason = reasonForAuthority(world);
  if (reason === undefined) return HOLDERS.flatMap((holder) => renew(world, holder) ?? []);
  const keep = (fallbackOf(world, 'node') ?? tls.own?.current)?.fingerprint;
  return [{ type: 'create-authority', generation: tls.spec.authorityGeneration, keep, reason }];
}

/** The authorities whose keys the operator has, the older one first. */
export function ownAuthoritiesOf({ own }: TlsState): readonly Authority[] {
  return [own?.previous ?? [], own?.current ?? []].flat();
}

function reasonForAuthority({ tls: { spec, own }, now }: TlsWorld): string | undefined {
  if (spec.issuerRef !== undefined) return undefined;
  if (own === undefined) return 'the cluster has none';
  if (own.generation !== spec.authorityGeneration) return 'authorityGeneration has changed';
  const isDue = own.current.notAfter - now < AUTHORITY_RENEW_BEFORE_MS;
  return isDue ? 'the current one expires within a year' : undefined;
}

function renew(world: TlsWorld, holder: Holder): TlsAction | undefined {
  const { tls, now } = world;
  const leaf = leafOf(tls, holder);
  const target = targetOf(tls, holder);
  const isTrusted = target !== undefined && includesAuthority(tls.trusted, target);
  const next = isTrusted ? nextFrom(world, { holder, target }) : undefined;
  if (leaf !== undefined && leaf.authority.fingerprint === target?.fingerprint) return next;
  if (isTrusted && maySwitch(world, holder)) return next;
  const fallback = fallbackOf(world, holder);
  if (fallback !== undefined) return issueIfDue(world, { holder, authority: fallback });
  // The old authority cannot sign any more. Until the kubelets have updated the files, some
  // handshakes fail, but without a valid certificate all of them would.
  return leaf === undefined || isExpiring(leaf, now) ? next : undefined;
}

/** Issues or copies a certificate from `target`. Undefined if the holder has the newest one. */
function nextFrom(
  world: TlsWorld,
  { holder, target }: { readonly holder: Holder; readonly target: Authority },
): TlsAction | undefined {
  const { tls } = world;
  if (tls.spec.issuerRef === undefined) return issueIfDue(world, { holder, authority: target });
  const issued = tls.issued[holder];
  const leaf = leafOf(tls, holder);
  if (issued === undefined) return undefined;
  const isCopied =
    issued.fingerprint === leaf?.fingerprint && leaf.authority.fingerprint === target.fingerprint;
  return isCopied
    ? undefined
    : { type: 'copy-certificate', holder, certificate: issued.fingerprint };
}

function issueIfDue(
  world: TlsWorld,
  { holder, authority }: { readonly holder: Holder; readonly authority: Authority },
): TlsAction | undefined {
  const leaf = leafOf(world.tls, holder);
  const profile = profileFor(world, holder);
  const isCurrent =
    leaf?.authority.fingerprint === authority.fingerprint &&
    leaf.profileHash === hashOf(profile) &&
    !isDueForRenewal(leaf, world.now);
  if (isCurrent) return undefined;
  return { type: 'issue-certificate', holder, authority: authority.fingerprint, profile };
}

/**
 * The operator's authority that has signed the holder's certificate, or one that can replace a lost
 * certificate. It signs for as long as a switch is blocked, so that no certificate expires.
 */
function fallbackOf(world: TlsWorld, holder: Holder): Authority | undefined {
  const { tls, now } = world;
  const leaf = leafOf(tls, holder);
  return ownAuthoritiesOf(tls).find(
    (authority) =>
      (leaf === undefined || leaf.authority.fingerprint === authority.fingerprint) &&
      includesAuthority(tls.trusted, authority) &&
      authorityStatusOf(world, authority).unusedSince === undefined &&
      // A certificate that expires with its authority would be due again at once.
      authority.notAfter - now > tls.spec.durationMs / 3,
  );
}

export function profileFor(world: TlsWorld, holder: Holder): CertificateProfile {
  const { cluster, tls } = world;
  const { spec, keyspaceServices } = tls;
  return profileOf({ cluster, clusterId: clusterIdOf(world), tls: spec, keyspaceServices }, holder);
}
