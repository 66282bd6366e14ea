// Computes `status.tls`, the condition TLSReady, and the part of Progressing that is about TLS.

import { formatTime, parseTime } from '../../lib/kernel/clock.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { MINUTE_MS } from '../cluster/spec-fields.ts';
import { audienceOf, secretName, trustName } from '../cluster/tls-names.ts';
import { HOLDERS, TLS_MODES, type TlsStatus } from '../cluster/tls-spec.ts';
import {
  authorityStatusOf,
  overlapEnd,
  podsNotSwitched,
  podsNotTrusting,
  rotationStepOf,
  type TlsWorld,
  targetOf,
} from '../model/rotation.ts';
import { enablingBlocker, modeOf, modesInUse, nextMode, wantedMode } from '../model/tls-mode.ts';
import { isExpiring, leafOf } from '../model/tls-state.ts';
import { ownPods, type World } from '../model/world.ts';
import { type Finding, no, yes } from './finding.ts';

/** A generous limit: the kubelet updates a mount in about 90 s. */
const RELOAD_MS_MAX = 10 * MINUTE_MS;

export function tlsStatusOf(world: TlsWorld): TlsStatus {
  const { cluster, tls } = world;
  const expiries = HOLDERS.flatMap((holder) => leafOf(tls, holder)?.notAfter ?? []);
  const rotation = rotationStepOf(world);
  return {
    mode: TLS_MODES.find((mode) => ownPods(world).map(modeOf).includes(mode)) ?? nextMode(world),
    audience: audienceOf(cluster),
    ...(expiries.length === 0 ? {} : { expiresAt: formatTime(Math.min(...expiries)) }),
    ...(rotation === undefined ? {} : { rotation }),
    authorities: tls.trusted.map((authority) => authorityStatusOf(world, authority)),
  };
}

/** Undefined once every pod runs the mode of the spec. */
export function describeModeChange(world: World): Finding | undefined {
  const blocker = enablingBlocker(world);
  if (blocker !== undefined) return yes(blocker.reason, blocker.message);
  const wanted = wantedMode(world);
  if (modesInUse(world).every((mode) => mode === wanted)) return undefined;
  const next = nextMode(world);
  const behind = ownPods(world)
    .filter((pod) => modeOf(pod) !== next)
    .map((pod) => pod.metadata.name);
  const wait = behind.length === 0 ? '' : `: ${namePods(behind)} must restart with ${next}`;
  return yes('ChangingTLSMode', `the TLS mode is changing to ${wanted}${wait}`);
}

/** The condition TLSReady. A replacement of the authority is normal operation. */
export function describeTls(world: TlsWorld): Finding {
  const { cluster, tls, now } = world;
  const blocker = enablingBlocker(world);
  if (blocker !== undefined) return no(blocker.reason, blocker.message);
  if (tls.issuerProblem !== '') return no('IssuerNotReady', tls.issuerProblem);
  for (const holder of HOLDERS) {
    const leaf = leafOf(tls, holder);
    const secret = `Secret ${secretName(cluster, holder)}`;
    if (leaf === undefined) return no('IssuingCertificates', `${secret} is missing or invalid`);
    if (!isExpiring(leaf, now)) continue;
    const expiry = formatTime(leaf.notAfter);
    return no('CertificateExpiring', `${secret} is valid until ${expiry}, and was not renewed`);
  }
  const rotation = describeRotation(world);
  if (rotation?.status === 'False') return rotation;
  if (tls.ownTokenProblem !== '') {
    const message = `nodes reject service account tokens, but accept API tokens and certificates: ${tls.ownTokenProblem}`;
    return no('ServiceAccountTokensRejected', message);
  }
  if (tls.accountsProblem !== '') {
    const effect = tls.accounts ? 'nodes use the last known keys' : 'nodes reject their tokens';
    const message = `cannot read the keys of service accounts, so ${effect}: ${tls.accountsProblem}`;
    return no('ServiceAccountKeysUnavailable', message);
  }
  return rotation ?? yes('CertificatesValid', 'all certificates are valid');
}

function describeRotation(world: TlsWorld): Finding | undefined {
  const step = rotationStepOf(world);
  const target = targetOf(world.tls, 'node');
  if (step === undefined || target === undefined) return undefined;
  const { trustedSince } = authorityStatusOf(world, target);
  const distrusting = podsNotTrusting(world, target);
  if (distrusting.length > 0 && world.now - (parseTime(trustedSince) ?? 0) > RELOAD_MS_MAX) {
    const message = `${namePods(distrusting)} must respond and trust the new authority before its replacement continues`;
    return no('RotationBlocked', message);
  }
  if (step === 'Trusting') {
    if (distrusting.length > 0) {
      return yes('TrustingAuthority', `${namePods(distrusting)} must load the new authority`);
    }
    const at = formatTime(overlapEnd(world, trustedSince));
    const message = `clients must load ca.crt from ConfigMap ${trustName(world.cluster)} by ${at}, when nodes may start to present the new authority`;
    return yes('TrustingAuthority', message);
  }
  if (step === 'Retiring') {
    return yes(
      'RetiringAuthority',
      'the old authority is unused, and is removed after trustOverlap',
    );
  }
  const behind = podsNotSwitched(world);
  const message =
    behind.length === 0
      ? 'the certificates of the operator and the monitor must be renewed by the new authority'
      : `${namePods(behind)} must load the new certificate`;
  return yes('SwitchingCertificates', message);
}

function namePods([first, ...others]: readonly string[]): string {
  return `pod ${first}${others.length === 0 ? '' : ` and ${counted(others.length, 'other')}`}`;
}
