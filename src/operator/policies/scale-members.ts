// Moves Prophet's membership towards `spec.prophet.replicas`, one member at a time. The StatefulSet
// follows the member list (`membership.ts`): a member is added before its pod exists, and its pod
// stops after it was removed. Each step depends only on the current state, so the direction may
// change at any time.

import type { OperationType } from '../cluster/custom-resource.ts';
import { ordinalOf, peerAddress } from '../cluster/names.ts';
import type { MemberView } from '../database/database-view.ts';
import type { Action } from '../model/actions.ts';
import {
  isFounded,
  isJoinConfigured,
  memberCountOf,
  memberName,
  membersOf,
} from '../model/membership.ts';
import { isOverdue } from '../model/pod-state.ts';
import { isClaimTerminating, isReady, podNamed, podsOf, type World } from '../model/world.ts';
import { describeMajorityBlocker } from './member-changes.ts';
import type { Move, Step } from './policy.ts';

export function scaleMembers(world: World): Move | undefined {
  const members = membersOf(world);
  if (members === undefined) return waitForProphet(world);
  const { replicas: wanted } = world.spec.prophet;
  const surplus = members.filter(
    ({ name, state }) => state !== 'Leaving' && ordinalOf(name) >= wanted,
  );
  // Removing a member that does not vote never weakens the majority, and others may wait for it.
  const idle = surplus.findLast(({ state, isUp }) => state !== 'Voter' || isUp === false);
  const changing = members.find(({ state }) => state === 'Leaving');
  if (changing !== undefined) return waitForChange(world, changing, members);
  if (idle !== undefined) return remove(idle, describeMajorityBlocker(world, idle));
  const joining = members.find(({ state }) => state !== 'Voter');
  if (joining !== undefined) return waitForChange(world, joining, members);
  const missing = Array.from({ length: wanted }, (_, ordinal) => memberName(world, ordinal)).find(
    (name) => !members.some((member) => member.name === name),
  );
  if (missing !== undefined) return add(world, missing, members);
  const last = surplus.at(-1);
  if (last === undefined) return waitForPod(world);
  return remove(last, describeUnsteady(world, members.slice(0, -1)));
}

function add(world: World, pod: string, members: readonly MemberView[]): Move {
  const waitsFor =
    describeUnsteady(world, members) ||
    describeLeftover(world, pod) ||
    (isJoinConfigured(world) ? '' : 'the ConfigMap must set MATRIXKV_JOIN first');
  const action: Action = { type: 'add-member', pod, address: peerAddress(world.cluster, pod) };
  if (waitsFor !== '') return waiting('AddMember', { pod, step: 'Waiting', waitsFor });
  return { operation: { type: 'AddMember', pod, step: 'Adding' }, waitsFor, actions: [action] };
}

function remove({ name: pod, id }: MemberView, waitsFor: string): Move {
  if (waitsFor !== '') return waiting('RemoveMember', { pod, step: 'Waiting', waitsFor });
  return {
    operation: { type: 'RemoveMember', pod, step: 'Removing' },
    waitsFor,
    actions: [{ type: 'remove-member', pod, memberId: id }],
  };
}

/** All members must be healthy, because a change may pass through two voters, which need both. */
function describeUnsteady(world: World, members: readonly MemberView[]): string {
  for (const { name, isUp, isCaughtUp } of members) {
    if (isUp !== true) return `member ${name} is down`;
    if (isCaughtUp !== true) return `member ${name} is lagging`;
    const pod = podNamed(world, name);
    // Prophet takes a few seconds to notice that the member of a recreated pod is not running.
    const isStarting = pod !== undefined && !isReady(pod) && !isOverdue(world, pod);
    if (pod === undefined || pod.metadata.deletionTimestamp !== undefined || isStarting) {
      return `pod ${name} is restarting`;
    }
    if (isClaimTerminating(world, name)) return `the PVC of pod ${name} is being deleted`;
  }
  return '';
}

/** Waits for the old pod and PVC to go, or they would join as the new member and lose its vote. */
function describeLeftover(world: World, name: string): string {
  if (isClaimTerminating(world, name)) return 'its previous PVC is still being deleted';
  const pod = podNamed(world, name);
  const isStopping =
    pod !== undefined &&
    (pod.metadata.deletionTimestamp !== undefined || ordinalOf(name) >= memberCountOf(world));
  return isStopping ? 'its previous pod is still stopping' : '';
}

function waitForChange(world: World, member: MemberView, members: readonly MemberView[]): Move {
  const { name: pod, state } = member;
  const { operation } = world.cluster.status ?? {};
  const isReplacement =
    members.filter(({ name }) => name === pod).length > 1 ||
    (operation?.type === 'ReplaceMember' && operation.pod === pod);
  if (state === 'Leaving') {
    return waiting(isReplacement ? 'ReplaceMember' : 'RemoveMember', { pod, step: 'Leaving' });
  }
  const step = state === 'Pending' ? 'WaitingForPod' : 'CatchingUp';
  return waiting(isReplacement ? 'ReplaceMember' : 'AddMember', { pod, step });
}

function waitForPod(world: World): Move | undefined {
  const pod = podsOf(world, 'prophet').at(-1)?.metadata.name;
  if (pod === undefined || ordinalOf(pod) < world.spec.prophet.replicas) return undefined;
  return waiting('RemoveMember', { pod, step: 'StoppingPod' });
}

function waitForProphet(world: World): Move | undefined {
  const count = memberCountOf(world);
  const { replicas: wanted } = world.spec.prophet;
  if (count === wanted || !isFounded(world)) return undefined;
  const pod = memberName(world, count < wanted ? count : count - 1);
  const type = count < wanted ? 'AddMember' : 'RemoveMember';
  return waiting(type, { pod, step: 'Waiting', waitsFor: 'Prophet does not respond' });
}

function waiting(
  type: OperationType,
  at: { readonly pod: string; readonly step: Step; readonly waitsFor?: string },
): Move {
  const { pod, step, waitsFor = '' } = at;
  return { operation: { type, pod, step }, waitsFor, actions: [] };
}
