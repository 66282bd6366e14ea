// Classifies why a pod is not Ready, and keeps Kubernetes' own message for the user. A failure does
// not imply that the node is down, because the failing container may be a sidecar.

import { parseTime } from '../../lib/kernel/clock.ts';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import type { ContainerState, ContainerStatus, Pod } from '../kube/objects.ts';
import { CONTAINER } from '../objects/pod-template.ts';
import { isOverdue, nodeContainerOf } from './pod-state.ts';
import { lostHostsOf } from './volume-affinity.ts';
import {
  claimOf,
  conditionOf,
  heldMs,
  isClassMissing,
  isNodeLost,
  isReady,
  volumeOf,
  type World,
} from './world.ts';

export interface PodFailure {
  readonly kind:
    | 'ImageUnavailable'
    /** The pod's volume is pinned to a Node that was deleted. */
    | 'VolumeUnreachable'
    | 'PodUnschedulable'
    /** A container exits, or the kubelet cannot create it. */
    | 'PodCrashing'
    /** The node container is overdue, and the pod's status shows no error. */
    | 'PodNotStarted'
    /** The pod's Node is unreachable or deleted. */
    | 'NodeLost';
  readonly text: string;
  /** Set only for the node container: the exit codes of other programs mean something else. */
  readonly exitCode?: number;
}

const IMAGE_REASONS: ReadonlySet<string> = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
  'ImageInspectError',
  'RegistryUnavailable',
  'SignatureValidationFailed',
]);
const STARTING_REASONS: ReadonlySet<string> = new Set(['', 'ContainerCreating', 'PodInitializing']);
/** A new pod is briefly unschedulable while its volume is provisioned. */
const SCHEDULING_MS = 10_000;
/** The kubelet's restart backoff is at most five minutes. */
const CRASH_LOOP_MS = 360_000;

/** Undefined for a pod that is Ready, starting or terminating. */
export function failureOf(world: World, pod: Pod): PodFailure | undefined {
  if (isReady(pod)) return undefined;
  const node = pod.spec?.nodeName;
  if (node !== undefined && isNodeLost(world, node)) {
    return { kind: 'NodeLost', text: `its Node ${node} is unreachable` };
  }
  if (pod.metadata.deletionTimestamp !== undefined) return undefined;
  if (node === undefined) return schedulingFailure(world, pod);
  for (const container of containersOf(pod)) {
    const failure = containerFailure(container);
    if (failure !== undefined) return failure;
  }
  return startFailure(world, pod);
}

/** The last crash of a container that is in a crash loop but is currently running. */
export function recentCrashOf({ now }: World, pod: Pod): PodFailure | undefined {
  for (const { name, restartCount, lastState } of containersOf(pod)) {
    const exit = lastState?.terminated;
    const isRecent = now - (parseTime(exit?.finishedAt ?? '') ?? 0) < CRASH_LOOP_MS;
    if (restartCount > 1 && isRecent && isCrash(exit)) return crashOf(name, exit);
  }
  return undefined;
}

/** The node container comes first, so that a sidecar cannot hide its exit code. */
function containersOf({ status }: Pod): readonly ContainerStatus[] {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return all.sort((a, b) => Number(b.name === CONTAINER) - Number(a.name === CONTAINER));
}

function schedulingFailure(world: World, pod: Pod): PodFailure | undefined {
  const scheduled = conditionOf(pod, 'PodScheduled');
  const unbound = describeUnbound(world, pod);
  if (scheduled?.status !== 'False') {
    // The scheduler also reports nothing while it waits for a volume to be provisioned.
    const cause = 'no scheduler has handled it: check schedulerName in the template';
    const text = unbound === '' ? cause : `${unbound}, or ${cause}`;
    return isOverdue(world, pod) ? { kind: 'PodUnschedulable', text } : undefined;
  }
  if (heldMs(scheduled, world.now) < SCHEDULING_MS) return undefined;
  // The scheduler's message is the same for a Node that is full, cordoned or deleted.
  const volume = volumeOf(world, pod);
  const hosts = volume && world.nodes ? lostHostsOf(volume, world.nodes) : [];
  if (hosts.length === 0) {
    const text = [unbound, scheduled.message].filter(Boolean).join(': ');
    return { kind: 'PodUnschedulable', text };
  }
  const text = `its volume is on Node ${hosts.join(' or ')}, which is gone`;
  return { kind: 'VolumeUnreachable', text };
}

/** Explains an unbound PVC, because the scheduler's message does not name the StorageClass. */
function describeUnbound(world: World, pod: Pod): string {
  const claim = claimOf(world, pod);
  if (claim?.status?.phase !== 'Pending') return '';
  const name = claim.spec?.storageClassName;
  const subject = `its PVC ${claim.metadata.name}`;
  if (!name) return `${subject} has no StorageClass, because none is the default`;
  if (isClassMissing(world, name))
    return `${subject} needs StorageClass ${name}, which does not exist`;
  return `${subject} has no volume of StorageClass ${name} yet`;
}

function containerFailure({ name, state, lastState }: ContainerStatus): PodFailure | undefined {
  const { reason = '', message = '' } = state?.waiting ?? {};
  const exit = reason === 'CrashLoopBackOff' ? lastState?.terminated : state?.terminated;
  if (isCrash(exit)) return crashOf(name, exit);
  if (STARTING_REASONS.has(reason)) return undefined;
  const kind = IMAGE_REASONS.has(reason) ? 'ImageUnavailable' : 'PodCrashing';
  return { kind, text: `container ${name}: ${reason}: ${message}` };
}

/** The kubelet reports failed mounts and sandboxes only as events, not in the status. */
function startFailure(world: World, pod: Pod): PodFailure | undefined {
  if (!isOverdue(world, pod) || nodeContainerOf(pod)?.state?.running !== undefined)
    return undefined;
  const target = `-n ${pod.metadata.namespace ?? 'default'} ${pod.metadata.name}`;
  const init = pod.status?.initContainerStatuses?.findLast(({ state }) => state?.running);
  const text =
    init === undefined || init.ready
      ? `${pod.status?.message ?? 'waiting for a volume, Secret, ConfigMap, image or network'}: see kubectl describe pod ${target}`
      : `waiting for init container ${init.name}: see kubectl logs ${target} -c ${init.name}`;
  return { kind: 'PodNotStarted', text };
}

type Exit = NonNullable<ContainerState['terminated']>;

function isCrash(exit: Exit | undefined): exit is Exit {
  return exit !== undefined && exit.exitCode !== NODE_EXIT_CODES.stopped;
}

/** The last line of the termination message gives the cause. */
function crashOf(container: string, { exitCode, reason = '', message = '' }: Exit): PodFailure {
  const cause = message.trim().split('\n').at(-1) || reason;
  const text = `container ${container} failed with exit code ${exitCode}${cause && `: ${cause}`}`;
  return { kind: 'PodCrashing', text, ...(container === CONTAINER ? { exitCode } : {}) };
}
