// Computes the membership that results from a request, and the next Raft configuration change (ADR
// 0041). The functions are pure: the leader runs them and replicates the complete resulting
// membership.

import { EMPTY } from '../../../lib/kernel/bytes.ts';
import {
  isClaimed,
  MEMBERS_MAX,
  type Member,
  type MemberAddress,
  stayingMember,
} from '../../../lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ReplicaId } from '../../../lib/kernel/ids.ts';
import type { ChangeMemberRequest, MemberHealth, MemberStep } from '../protocol.ts';

export interface GroupView {
  readonly members: readonly Member[];
  /** The Raft configuration, as the leader sees it. */
  readonly replicas: readonly MemberHealth[];
  readonly leader: ReplicaId;
  /** Every id below this one has been allocated. */
  readonly nextId: number;
}

/** The members after the request, or the same array if it changes nothing. Throws to reject it. */
export function changeMembers(view: GroupView, request: ChangeMemberRequest): readonly Member[] {
  if (request.action === 'add') return add(view, request);
  const member = stayingMember(view.members, request.name);
  // The id ties a retried request to its original target, and protects that member's successor.
  if (member?.replicaId !== request.replicaId) return view.members;
  if (request.action === 'replace') checkReplaceable(view, member);
  checkMajorityWithout(view, member);
  const members = view.members.map((other) =>
    other === member ? { ...member, isLeaving: true } : other,
  );
  return request.action === 'remove' ? members : withNewMember({ ...view, members }, member);
}

/**
 * Replaces the founders that never claimed their names, as part of the first change. Such a founder
 * may still have voted with an unknown disk, so no other disk may take over its id.
 */
export function withAbsentFoundersReplaced(view: GroupView): readonly Member[] {
  const absent = view.members.filter(
    (member) =>
      !isClaimed(member) &&
      !member.isLeaving &&
      view.replicas.some(({ replicaId }) => replicaId === member.replicaId),
  );
  return absent.reduce(
    (members, member) =>
      changeMembers({ ...view, members }, { ...member, action: 'replace', isForced: false }),
    view.members,
  );
}

function add(view: GroupView, { name, address }: MemberAddress): readonly Member[] {
  const staying = view.members.filter(({ isLeaving }) => !isLeaving);
  const same = staying.find((member) => member.name === name || member.address === address);
  if (same?.name === name && same.address === address) return view.members;
  if (same !== undefined)
    throw rejected(`Prophet already has member ${same.name} at ${same.address}`);
  if (staying.length >= MEMBERS_MAX) throw rejected(`Prophet has at most ${MEMBERS_MAX} members`);
  return withNewMember(view, { name, address });
}

function withNewMember(view: GroupView, { name, address }: MemberAddress): readonly Member[] {
  const { members, nextId } = view;
  if (members.length >= 2 * MEMBERS_MAX) throw rejected('Earlier removals must finish first');
  const replicaId = Math.max(nextId, ...members.map((member) => member.replicaId + 1));
  return [...members, { replicaId, name, address, nonce: EMPTY, isLeaving: false }];
}

function checkReplaceable({ replicas }: GroupView, { replicaId, name }: Member): void {
  if (!replicas.some((replica) => replica.replicaId === replicaId && replica.isUp)) return;
  throw rejected(`Prophet member ${name} is up: only a member that is down can be replaced`);
}

function checkMajorityWithout(view: GroupView, member: Member): void {
  const voters = stayingVoters(view);
  const others = voters.filter(({ replicaId }) => replicaId !== member.replicaId);
  if (others.length === voters.length) return;
  if (others.length === 0) throw rejected(`${member.name} is Prophet's last voting member`);
  const up = others.filter(({ isUp }) => isUp).length;
  if (2 * up > others.length) return;
  throw rejected(
    `Without ${member.name} only ${up} of Prophet's ${others.length} voting members would be up, ` +
      'which is not a majority: start or remove the members that are down first',
  );
}

function stayingVoters({ members, replicas }: GroupView): readonly MemberHealth[] {
  const leaving = members.filter(({ isLeaving }) => isLeaving).map(({ replicaId }) => replicaId);
  return replicas.filter(({ replicaId, isLearner }) => !isLearner && !leaving.includes(replicaId));
}

/** Drops the leaving members that the leader's Raft configuration no longer contains. */
export function withoutRemoved({ members, replicas }: GroupView): readonly Member[] {
  const listed = members.filter(
    ({ isLeaving, replicaId }) =>
      !isLeaving || replicas.some((replica) => replica.replicaId === replicaId),
  );
  return listed.length === members.length ? members : listed;
}

/** The steps that move the Raft configuration towards the membership, most urgent first. */
export function nextSteps(view: GroupView): readonly MemberStep[] {
  const leavingFirst = view.members.toSorted((a, b) => Number(b.isLeaving) - Number(a.isLeaving));
  // A leader of an older release can unlist a member whose addition is still in the log.
  const unlisted = view.replicas
    .filter(({ replicaId }) => !view.members.some((member) => member.replicaId === replicaId))
    .map(({ replicaId }): MemberStep => ({ type: 'remove', replicaId }));
  return [...unlisted, ...leavingFirst.flatMap((member) => stepFor(view, member) ?? [])];
}

function stepFor(view: GroupView, member: Member): MemberStep | undefined {
  const { replicaId } = member;
  const replica = view.replicas.find((other) => other.replicaId === replicaId);
  if (replica === undefined) {
    return isClaimed(member) && !member.isLeaving ? { type: 'add-learner', replicaId } : undefined;
  }
  if (!member.isLeaving) {
    return replica.isLearner && replica.isCaughtUp ? { type: 'promote', replicaId } : undefined;
  }
  if (replicaId !== view.leader) return { type: 'remove', replicaId };
  const transferee = stayingVoters(view).find(({ isCaughtUp }) => isCaughtUp);
  return transferee && { type: 'transfer-leader', replicaId: transferee.replicaId };
}

export function rejected(text: string): MatrixError {
  return new MatrixError('PRECONDITION_FAILED', text, { retry: 'no' });
}
