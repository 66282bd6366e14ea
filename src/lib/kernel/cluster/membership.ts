// The members of Prophet (ADR 0041). Until the first membership change they are the founders that
// `--initial-prophet` lists. After that Prophet replicates a `Membership`, and nodes exchange the
// newest one in their handshakes.

import { EMPTY, equalBytes } from '../bytes.ts';
import type { ReplicaId } from '../ids.ts';
import { OLDEST_CLUSTER_VERSION } from './cluster-version.ts';

export interface MemberAddress {
  readonly name: string;
  /** The address of the member's peer port. */
  readonly address: string;
}

export interface Member extends MemberAddress {
  /** The id in Prophet's Raft group. Never reused, and never given to a second data directory. */
  readonly replicaId: ReplicaId;
  /** The nonce of the member's data directory. Empty until a node has claimed the member. */
  readonly nonce: Uint8Array;
  /** Removal was requested. The member stays listed until the Raft group commits the removal. */
  readonly isLeaving: boolean;
}

export interface Membership {
  /** Increases with each change. Nodes exchange only committed revisions. */
  readonly revision: number;
  readonly members: readonly Member[];
  /** The founders as configured. A node that has missed every change knows only these. */
  readonly founders: readonly MemberAddress[];
}

/** The limit on Prophet's members, not counting those that are leaving. */
export const MEMBERS_MAX = 7;

/** The founders. Their replica ids are their positions when sorted by name. */
export function foundersOf(configured: readonly MemberAddress[]): readonly Member[] {
  return configured
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, address }, position) => {
      return { replicaId: position + 1, name, address, nonce: EMPTY, isLeaving: false };
    });
}

/** A configured address overrides the stored one, so that a member or a cluster can move. */
export function resolveMembers(
  membership: Membership | undefined,
  configured: readonly MemberAddress[],
): readonly Member[] {
  if (membership === undefined) return foundersOf(configured);
  return membership.members.map((member) => {
    const { address } = configured.find(({ name }) => name === member.name) ?? member;
    return { ...member, address };
  });
}

/** A name is listed twice while its member is being replaced. Returns the member that stays. */
export function stayingMember(members: readonly Member[], name: string): Member | undefined {
  return members.find((member) => member.name === name && !member.isLeaving);
}

export function isClaimed({ nonce }: Member): boolean {
  return nonce.length > 0;
}

/** Whether this data directory may act as this replica of Prophet's group. */
export function ownsReplica(
  { members }: Membership,
  replica: { readonly replicaId: ReplicaId; readonly nonce: Uint8Array },
): boolean {
  const member = members.find(({ replicaId }) => replicaId === replica.replicaId);
  return member !== undefined && isClaimed(member) && equalBytes(member.nonce, replica.nonce);
}

export function newerMembership(
  a: Membership | undefined,
  b: Membership | undefined,
): Membership | undefined {
  return (b?.revision ?? 0) > (a?.revision ?? 0) ? b : a;
}

/** Cluster state that nodes gossip to each other. All fields only move forward. */
export interface ClusterFacts {
  readonly clusterVersion: number;
  /** Undefined until the first membership change. */
  readonly membership: Membership | undefined;
  /** The counter of `protection.ts`. Absent while it is 0. */
  readonly protection?: number | undefined;
}

/** The initial state of a new data directory. */
export const NO_FACTS: ClusterFacts = {
  clusterVersion: OLDEST_CLUSTER_VERSION,
  membership: undefined,
};

/** The newer value of each field. Returns `known` itself if `received` adds nothing. */
export function mergeFacts(known: ClusterFacts, received: ClusterFacts): ClusterFacts {
  const clusterVersion = Math.max(known.clusterVersion, received.clusterVersion);
  const membership = newerMembership(known.membership, received.membership);
  const protection = Math.max(known.protection ?? 0, received.protection ?? 0);
  const isSame =
    clusterVersion === known.clusterVersion &&
    membership === known.membership &&
    protection === (known.protection ?? 0);
  return isSame ? known : { clusterVersion, membership, ...(protection > 0 && { protection }) };
}
