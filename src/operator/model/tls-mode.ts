// Chooses the TLS mode of the pod templates. Nodes with Off and Require cannot communicate, so no
// pod or template may have one of them while another has the other. The rule looks only at what
// exists, so it also holds when the user changes the spec halfway or the operator restarts.

import { COMPONENTS, LABELS } from '../cluster/names.ts';
import { TLS_MODES, type TlsMode } from '../cluster/tls-spec.ts';
import type { ObjectMeta } from '../kube/objects.ts';
import { hasServed } from './history.ts';
import { leafOf, type TlsState } from './tls-state.ts';
import { isReady, newestRevision, ownPods, setOf, type World } from './world.ts';

export interface TlsBlocker {
  readonly reason: 'IssuerNotReady' | 'IssuingCertificates' | 'WaitingForNodes';
  readonly message: string;
}

type Objects = Pick<World, 'cluster' | 'owned' | 'pods'>;

export function modeOf(pod: { readonly metadata?: Pick<ObjectMeta, 'labels'> }): TlsMode {
  return TLS_MODES.find((mode) => mode === pod.metadata?.labels?.[LABELS.tls]) ?? 'Off';
}

/** The modes of all pods, and of the templates from which a pod may be created at any time. */
export function modesInUse(objects: Objects): readonly TlsMode[] {
  const templates = COMPONENTS.flatMap((of) => setOf(objects, of)?.spec?.template ?? []);
  const modes = [...templates, ...ownPods(objects)].map(modeOf);
  return TLS_MODES.filter((mode) => modes.includes(mode));
}

export function usesTls(objects: Objects): boolean {
  return modesInUse(objects).some((mode) => mode !== 'Off');
}

/** Whether all pods and templates have the mode Require, so every node authenticates clients. */
export function requiresTls(objects: Objects): boolean {
  return modesInUse(objects).join() === 'Require';
}

/** The state of a cluster that needs certificates: it uses TLS, or is about to. */
export function activeTlsOf(world: World): TlsState | undefined {
  return world.spec.tls !== undefined || usesTls(world) ? world.tls : undefined;
}

export function wantedMode({ spec }: World): TlsMode {
  return spec.tls?.mode ?? 'Off';
}

export function nextMode(world: World): TlsMode {
  const wanted = wantedMode(world);
  const inUse = modesInUse(world);
  if (inUse.every((mode) => mode === wanted)) return wanted;
  if (enablingBlocker(world) !== undefined) return 'Off';
  if (requiresTls(world) && mayBeProtected(world)) return 'Require';
  // Someone may have replaced a template with one without TLS. Prefer would turn authentication
  // off everywhere, which is justified only if a node with Off serves and must stay connected.
  const isOffServing = ownPods(world).some((pod) => modeOf(pod) === 'Off' && isReady(pod));
  if (wanted === 'Require' && inUse.includes('Require') && !isOffServing) return 'Require';
  if (wanted === 'Prefer' || inUse.includes(wanted === 'Off' ? 'Require' : 'Off')) return 'Prefer';
  // Until a StatefulSet has observed its template, it may create a pod from the previous one.
  const sets = COMPONENTS.flatMap((component) => setOf(world, component) ?? []);
  const isSettled = sets.every((set) => newestRevision(set) !== undefined);
  return isSettled || inUse.includes(wanted) ? wanted : 'Prefer';
}

/** Whether the spec asks for nodes without `--auth`, but the cluster would lock them out. */
export function mustUnprotect(world: World): boolean {
  const reports = [...(world.tls?.reports.values() ?? [])];
  return wantedMode(world) !== 'Require' && reports.some(({ isProtected }) => isProtected);
}

/** Only a node with `--auth` can clear the record, so none loses it while the record is unknown. */
function mayBeProtected(world: World): boolean {
  return mustUnprotect(world) || (world.tls?.reports.size === 0 && hasServed(world));
}

/** Why TLS cannot be enabled yet. The first pod with TLS would not start, and cost a replica. */
export function enablingBlocker(world: World): TlsBlocker | undefined {
  const { spec, tls, now } = world;
  if (spec.tls === undefined || tls === undefined || usesTls(world)) return undefined;
  const names = ownPods(world).map(({ metadata }) => metadata.name);
  const isValid = (holder: 'node' | 'operator'): boolean =>
    (leafOf(tls, holder)?.notAfter ?? 0) > now;
  if (tls.trusted.length === 0 || !isValid('node') || !isValid('operator')) {
    return tls.issuerProblem === ''
      ? { reason: 'IssuingCertificates', message: 'the certificates are being issued' }
      : { reason: 'IssuerNotReady', message: tls.issuerProblem };
  }
  const silent = names.find((name) => !tls.reports.has(name));
  if (silent === undefined) return undefined;
  return { reason: 'WaitingForNodes', message: `TLS will be enabled once pod ${silent} responds` };
}
