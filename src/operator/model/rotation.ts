// Decides which authorities are trusted, and when a certificate may change its authority. Every
// change of authority takes the same steps, whether the operator or cert-manager signs:
//
// 1. Trusting: ca.crt gains the new authority. Every node must report it, and `trustOverlap` must
//    pass, because clients cannot report.
// 2. Switching: the node certificate changes. The operator's and the monitor's follow once every
//    node presents it, so until then their Secrets can restore the old authority to a lost ca.crt.
// 3. Retiring: the old authority is unused, and leaves ca.crt after another `trustOverlap`.
//
// The step is derived from the Secrets, ca.crt and the nodes' reports. The status adds only two
// timestamps per authority, and losing them only prolongs a step.

import { formatTime, parseTime } from '../../lib/kernel/clock.ts';
import type { Authority } from '../../lib/tls/chain.ts';
import {
  type AuthorityStatus,
  HOLDERS,
  type Holder,
  type RotationStep,
} from '../cluster/tls-spec.ts';
import type { NodeReport } from '../database/database-view.ts';
import { modeOf } from './tls-mode.ts';
import { includesAuthority, leafOf, type TlsState } from './tls-state.ts';
import { ownPods, type World } from './world.ts';

export type TlsWorld = World & { readonly tls: TlsState };

/** The authority that should sign the holder's certificate. Undefined until it exists. */
export function targetOf(tls: TlsState, holder: Holder): Authority | undefined {
  return tls.spec.issuerRef === undefined ? tls.own?.current : tls.issued[holder]?.authority;
}

/** The contents that ca.crt should have now. */
export function authoritiesToTrust(world: TlsWorld): readonly Authority[] {
  const kept = world.tls.trusted.filter((authority) => {
    const { unusedSince } = authorityStatusOf(world, authority);
    const isOver = unusedSince !== undefined && hasOverlapPassed(world, unusedSince);
    return !(isOver && podsNotSwitched(world).length === 0);
  });
  const all = [...kept, ...neededAuthorities(world.tls)];
  return all.filter((authority, index) => !includesAuthority(all.slice(0, index), authority));
}

export function authorityStatusOf(world: TlsWorld, authority: Authority): AuthorityStatus {
  const { fingerprint, notAfter } = authority;
  const now = formatTime(world.now);
  const known = world.cluster.status?.tls?.authorities?.find(
    (one) => one.fingerprint === fingerprint,
  );
  const trustedSince = known?.trustedSince ?? now;
  const status = { fingerprint, expiresAt: formatTime(notAfter), trustedSince };
  if (includesAuthority(neededAuthorities(world.tls), authority)) return status;
  const unusedSince = known?.unusedSince ?? (podsNotSwitched(world).length === 0 ? now : undefined);
  return unusedSince === undefined ? status : { ...status, unusedSince };
}

/** Whether all peers and clients would accept a holder's certificate from the target authority. */
export function maySwitch(world: TlsWorld, holder: Holder): boolean {
  const target = targetOf(world.tls, holder);
  if (target === undefined || podsNotTrusting(world, target).length > 0) return false;
  if (holder !== 'node') return isOnTarget(world.tls) && podsNotSwitched(world).length === 0;
  return hasOverlapPassed(world, authorityStatusOf(world, target).trustedSince);
}

export function rotationStepOf(world: TlsWorld): RotationStep | undefined {
  const { tls } = world;
  if (tls.trusted.length < 2) return undefined;
  if (!isOnTarget(tls)) return 'Trusting';
  const inUse = tls.trusted.filter((one) => !authorityStatusOf(world, one).unusedSince);
  return inUse.length > 1 ? 'Switching' : 'Retiring';
}

export function podsNotTrusting(world: TlsWorld, { fingerprint }: Authority): readonly string[] {
  return podsWithout(world, ({ authorities }) => authorities.includes(fingerprint));
}

/** The pods that do not present the published node certificate. */
export function podsNotSwitched(world: TlsWorld): readonly string[] {
  const leaf = leafOf(world.tls, 'node');
  return podsWithout(world, ({ fingerprint }) => !!leaf && fingerprint === leaf.fingerprint);
}

/** When a step that began at `since` has given clients enough time. */
export function overlapEnd({ tls, now }: TlsWorld, since: string): number {
  return (parseTime(since) ?? now) + tls.spec.trustOverlapMs;
}

function hasOverlapPassed(world: TlsWorld, since: string): boolean {
  return world.now >= overlapEnd(world, since);
}

/** Lists the TLS pods that fail `holds` or do not respond. An unscheduled pod has no old files. */
function podsWithout(world: TlsWorld, holds: (report: NodeReport) => boolean): readonly string[] {
  return ownPods(world)
    .filter((pod) => modeOf(pod) !== 'Off' && pod.spec?.nodeName !== undefined)
    .map(({ metadata }) => metadata.name)
    .filter((name) => {
      const report = world.tls.reports.get(name);
      return report === undefined || !holds(report);
    });
}

function isOnTarget(tls: TlsState): boolean {
  const target = targetOf(tls, 'node');
  return target !== undefined && leafOf(tls, 'node')?.authority.fingerprint === target.fingerprint;
}

/** The authorities that have signed a published certificate, or will sign the next one. */
function neededAuthorities(tls: TlsState): readonly Authority[] {
  return [
    ...HOLDERS.flatMap((holder) => leafOf(tls, holder)?.authority ?? []),
    ...HOLDERS.flatMap((holder) => targetOf(tls, holder) ?? []),
  ];
}
