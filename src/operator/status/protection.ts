// The condition Protected of a cluster and of its keyspaces, and the report of a version that waits
// for a TLS mode.

import { modesInUse, nextMode, wantedMode } from '../model/tls-mode.ts';
import { heldImageOf } from '../model/unstated-tls.ts';
import type { World } from '../model/world.ts';
import { type Finding, no, yes } from './finding.ts';

const OPEN = 'anyone who reaches a pod of the cluster can read and write all keys';
const CHOICE =
  'set spec.tls.mode to Prefer and then to Require, as docs/operate/kubernetes-security.md describes, or to Disabled to accept the risk';

export function describeProtection(world: World): Finding {
  if ([nextMode(world), ...modesInUse(world)].every((mode) => mode === 'Require')) {
    return yes('AuthenticationRequired', 'every node requires TLS and authenticates its clients');
  }
  const wanted = wantedMode(world);
  if (wanted === 'Require') return no('ChangingTLSMode', `until every pod runs Require, ${OPEN}`);
  if (!world.spec.statesTlsMode) {
    return no('TLSModeMissing', `${OPEN}. It gets no new version until you ${CHOICE}`);
  }
  return wanted === 'Off'
    ? no('TLSDisabled', `spec.tls.mode is Disabled: ${OPEN}`)
    : no('TLSOptional', `spec.tls.mode is Prefer: ${OPEN}`);
}

export function describeHeldVersion(world: World): Finding | undefined {
  const image = heldImageOf(world);
  if (image === undefined) return undefined;
  return no('TLSModeMissing', `the cluster is unprotected, and stays on ${image}: ${CHOICE}`);
}
