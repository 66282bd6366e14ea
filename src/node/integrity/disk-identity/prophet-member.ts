// Keeps this node's replica of Prophet's group in line with the membership (ADR 0041): claims a
// member that was added for this node and starts its replica, and deletes a replica whose removal
// is complete. Until the first membership change the rules for founders apply (prophet-start.ts).

import { equalBytes } from '../../../lib/kernel/bytes.ts';
import { sleep } from '../../../lib/kernel/clock.ts';
import { copiedStore } from '../../../lib/kernel/cluster/incarnation.ts';
import {
  type ClusterFacts,
  isClaimed,
  type Member,
  type Membership,
  ownsReplica,
  stayingMember,
} from '../../../lib/kernel/cluster/membership.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { ProphetGroup } from '../../core/store/prophet-group.ts';
import { askRemoval, introduce } from './member-history.ts';
import {
  askLeader,
  type FounderOptions,
  lostDiskError,
  othersOf,
  startFounder,
} from './prophet-start.ts';

/** `outside`: the node has the role, but Prophet has no member of its name. */
export type MemberState = 'waiting' | 'joining' | 'voter' | 'outside';

export interface ProphetMemberOptions extends Omit<FounderOptions, 'onVotes'> {
  readonly group: ProphetGroup;
  /** What the local replica has applied. */
  readonly applied: () => ClusterFacts;
  /** Resolves when the facts are durable. */
  readonly learn: (facts: ClusterFacts) => Promise<void>;
  readonly onState: (state: MemberState) => void;
}

const ROUND_MS = 250;
/** A member checks for a missed removal after this long without a leader. Elections are faster. */
const LEADERLESS_MS = 2_500;

/** Runs until the node stops. Rejects if this data directory must no longer be used. */
export async function runMember(given: ProphetMemberOptions): Promise<void> {
  let isAdmitted = false;
  const onAdmitted = (): void => {
    if (!isAdmitted) given.onAdmitted();
    isAdmitted = true;
  };
  const options = { ...given, onAdmitted };
  const { clock, addressBook, identity, isStopped, learn, applied, onState } = options;
  await learn(applied());
  if (addressBook.memberNamed(options.name) === undefined) onState('outside');
  await startFounder({
    ...options,
    isStopped: () => isStopped() || addressBook.membership !== undefined,
    onVotes: () => onState('voter'),
  });
  while (!isStopped()) {
    await learn(applied());
    const { membership } = identity.facts;
    if (membership !== undefined && !isStopped()) await follow(membership, options);
    await sleep(clock, ROUND_MS);
  }
}

async function follow(membership: Membership, options: ProphetMemberOptions): Promise<void> {
  const { name, group, identity, onAdmitted, onState } = options;
  const { members } = membership;
  const own = members.find(({ nonce }) => equalBytes(nonce, identity.nonce));
  const named = stayingMember(members, name);
  if (isImpostor(membership, options)) throw lostDiskError(name);
  if (own === undefined && named !== undefined && isClaimed(named)) {
    // The local membership may be stale, so the process exits only if the leader confirms it.
    if ((await askLeader(options, named.replicaId)) === true) throw lostDiskError(name);
    return;
  }
  onAdmitted();
  if (own !== undefined) await run(own, options);
  else if (group.replicaId !== undefined) await leave(membership, options);
  else if (named !== undefined) await askLeader(options, named.replicaId);
  if (own !== undefined && group.isVoter) onState('voter');
  else onState(named === undefined ? 'outside' : 'joining');
}

/** True if this node started with an empty disk and founded its own group, unaware of this one. */
function isImpostor(membership: Membership, { group, identity }: ProphetMemberOptions): boolean {
  const { replicaId = NO_ID } = group;
  const member = membership.members.find((other) => other.replicaId === replicaId);
  if (member === undefined || !isClaimed(member)) return false;
  return !ownsReplica(membership, { replicaId, nonce: identity.nonce });
}

async function run(member: Member, options: ProphetMemberOptions): Promise<void> {
  const { group, name, identity } = options;
  const others = othersOf(options).map(({ address }) => address);
  if (group.replicaId === undefined && !member.isLeaving) {
    // An older copy of this directory has its nonce, but not the votes that were cast since.
    const self = { name, nonce: identity.nonce, start: identity.start };
    const verdicts = await Promise.all(
      others.map((address) => introduce(options, { address, member: self })),
    );
    if (verdicts.includes('left-behind')) throw copiedStore(`of ${name}`);
    if (!options.isStopped()) group.join(member.replicaId);
  } else if (group.leaderlessMs > LEADERLESS_MS) {
    // The last of two voters may have lost the removal of the other one in a crash.
    for (const proof of await Promise.all(others.map((address) => askRemoval(options, address)))) {
      if (proof !== undefined) group.learnRemoval(proof);
    }
  }
}

async function leave({ members }: Membership, { group }: ProphetMemberOptions): Promise<void> {
  // A founder that never claimed its name is listed without a nonce until its removal is complete.
  if (!members.some(({ replicaId }) => replicaId === group.replicaId)) await group.leave();
}
