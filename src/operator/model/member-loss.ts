// Detects a Prophet member that will not recover by itself. Timestamps come from the status,
// because Prophet's own observations reset with each new leader.

import { parseTime } from '../../lib/kernel/clock.ts';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import type { MemberStatus } from '../cluster/custom-resource.ts';
import type { MemberView } from '../database/database-view.ts';
import type { Pod } from '../kube/objects.ts';
import { failureOf } from './pod-failure.ts';
import { nodeContainerOf } from './pod-state.ts';
import { claimOf, podNamed, unschedulableSince, type World } from './world.ts';

export interface MemberLoss {
  readonly kind: 'EmptyVolume' | 'VolumeLost' | 'VolumeUnreachable' | 'Corrupt' | 'NotVoting';
  readonly text: string;
}

/** A node that has run this long has had time to reach Prophet's leader. */
const JOIN_MS = 60_000;

/** Why the pod's Prophet data appears lost, or undefined if its volume may be intact. */
export function lossOf(world: World, pod: Pod): MemberLoss | undefined {
  if (pod.metadata.deletionTimestamp !== undefined) return undefined;
  const failure = failureOf(world, pod);
  if (failure?.kind === 'NodeLost') return undefined;
  if (claimOf(world, pod)?.status?.phase === 'Lost') {
    return { kind: 'VolumeLost', text: 'its volume is lost' };
  }
  if (failure?.kind === 'VolumeUnreachable') return { kind: failure.kind, text: failure.text };
  if (failure?.exitCode === NODE_EXIT_CODES.forgottenMember) {
    return { kind: 'EmptyVolume', text: 'its volume no longer holds its data' };
  }
  if (failure?.exitCode === NODE_EXIT_CODES.damaged) {
    return { kind: 'Corrupt', text: 'its database is corrupt' };
  }
  // A node whose replica is corrupt keeps running, and stays out of the Raft group.
  const node = nodeContainerOf(pod);
  const startedAt = parseTime(node?.state?.running?.startedAt ?? '') ?? world.now;
  if (node?.started !== true || world.now - startedAt < JOIN_MS) return undefined;
  return {
    kind: 'NotVoting',
    text: 'its node is running, but its Prophet replica does not respond',
  };
}

/** When the member may be replaced. Waiting is pointless if its data is provably gone. */
export function dueTimeOf(world: World, member: MemberView, { kind }: MemberLoss): number {
  if (kind === 'EmptyVolume' || kind === 'VolumeLost') return world.now;
  const pod = podNamed(world, member.name);
  const since = Math.max(downSince(world, member), pod === undefined ? 0 : unschedulableSince(pod));
  return since + world.spec.failover.replaceAfterMs;
}

/** A running member is briefly reported as down after each election or network hiccup. */
export function isTransient(world: World, member: MemberView, { kind }: MemberLoss): boolean {
  return kind === 'NotVoting' && world.now - downSince(world, member) < JOIN_MS;
}

/** When the member entered its current state. */
export function stateSince(world: World, member: MemberView): number {
  const line = memberStatusOf(world, member);
  return (line?.state === member.state ? parseTime(line.since) : undefined) ?? world.now;
}

export function memberStatusOf(
  { cluster }: World,
  { id, name }: MemberView,
): MemberStatus | undefined {
  const lines = cluster.status?.prophet?.members ?? [];
  return lines.find((line) => line.id === String(id) && line.pod === name);
}

function downSince(world: World, member: MemberView): number {
  return parseTime(memberStatusOf(world, member)?.downSince ?? '') ?? world.now;
}
