// Replaces a Prophet member that will not recover, under the same failover rules as a store.
// Prophet first replaces the member with a pending one of the same name. Once the old member is no
// longer listed, the operator restarts the pod or gives it a new volume, so that it can join.

import { formatTime, parseTime } from '../../lib/kernel/clock.ts';
import { ordinalOf } from '../cluster/names.ts';
import type { MemberView } from '../database/database-view.ts';
import type { Pod } from '../kube/objects.ts';
import {
  dueTimeOf,
  isTransient,
  lossOf,
  type MemberLoss,
  stateSince,
} from '../model/member-loss.ts';
import { membersOf } from '../model/membership.ts';
import { nodeContainerOf } from '../model/pod-state.ts';
import { claimOf, podsOf, type World } from '../model/world.ts';
import { describeMajorityBlocker } from './member-changes.ts';
import { firstActive, type Move, type Step } from './policy.ts';
import { reasonToRecreate } from './recreate-stuck-pods.ts';

interface Casualty {
  readonly pod: Pod;
  readonly member: MemberView;
  readonly loss: MemberLoss;
}

export function replaceMembers(world: World): Move | undefined {
  const members = membersOf(world) ?? [];
  const moves = podsOf(world, 'prophet').flatMap((pod) => {
    const { name } = pod.metadata;
    const listed = members.filter((member) => member.name === name);
    const [member] = listed;
    // `scale-members.ts` removes a surplus member, and reports one that is leaving.
    const isLeaving =
      ordinalOf(name) >= world.spec.prophet.replicas ||
      listed.some(({ state }) => state === 'Leaving');
    const loss = lossOf(world, pod);
    if (member === undefined || isLeaving || loss === undefined) return [];
    const casualty = { pod, member, loss };
    return (member.state === 'Pending' ? preparePod : replaceMember)(world, casualty) ?? [];
  });
  return firstActive(moves);
}

function replaceMember(world: World, casualty: Casualty): Move | undefined {
  const { pod, member, loss } = casualty;
  if (member.isUp !== false || isTransient(world, member, loss)) return undefined;
  if (isAboutPredecessor(world, casualty)) return undefined;
  const { name, id: memberId } = member;
  if (!world.spec.failover.isAutomatic) {
    const remedy = `failover.mode is Manual: run mkv prophet replace ${name}`;
    return moveOf(pod, 'WaitingForHuman', [], `${loss.text}; ${remedy}`);
  }
  const dueAt = dueTimeOf(world, member, loss);
  const blocker =
    world.now < dueAt
      ? `it will be replaced at ${formatTime(dueAt)}`
      : describeMajorityBlocker(world, member);
  if (blocker !== '') return moveOf(pod, 'Waiting', [], `${loss.text}; ${blocker}`);
  return moveOf(pod, 'ReplacingMember', [
    { type: 'replace-member', pod: name, memberId, reason: loss.text },
  ]);
}

/** The kubelet may still report the exit that got the previous member replaced. */
function isAboutPredecessor(world: World, { pod, member, loss }: Casualty): boolean {
  if (loss.kind !== 'EmptyVolume' && loss.kind !== 'Corrupt') return false;
  const node = nodeContainerOf(pod);
  const exit = node?.state?.terminated ?? node?.lastState?.terminated;
  return (parseTime(exit?.finishedAt ?? '') ?? 0) <= stateSince(world, member);
}

/** Lets a pending member's pod join. The member has no data yet, so `replaceAfter` is skipped. */
function preparePod(world: World, { pod, member, loss }: Casualty): Move | undefined {
  if (loss.kind === 'NotVoting') return undefined;
  if (loss.kind === 'EmptyVolume') {
    // Once only: a pod that still fails is left to the kubelet's backoff.
    const createdAt = parseTime(pod.metadata.creationTimestamp ?? '') ?? world.now;
    const isRecreated = reasonToRecreate(world, pod, 'prophet') !== undefined;
    if (isRecreated || createdAt > stateSince(world, member)) return undefined;
    const reason = 'its new member is waiting for it';
    return moveOf(pod, 'RecreatingPod', [{ type: 'remake-pod', pod, reason }]);
  }
  const claim = claimOf(world, pod);
  if (claim === undefined) return undefined;
  if (!world.spec.failover.isAutomatic) {
    const remedy = `delete PVC ${claim.metadata.name} and pod ${pod.metadata.name}`;
    return moveOf(pod, 'WaitingForHuman', [], `${loss.text}; failover.mode is Manual: ${remedy}`);
  }
  return moveOf(pod, 'ReplacingVolume', [
    { type: 'replace-member-volume', pod, claim, reason: loss.text },
  ]);
}

function moveOf(pod: Pod, step: Step, actions: Move['actions'], waitsFor = ''): Move {
  return { operation: { type: 'ReplaceMember', pod: pod.metadata.name, step }, actions, waitsFor };
}
