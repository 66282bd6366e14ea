// Decides whether two nodes belong to the same cluster, or one belongs to a copy of it (ADR 0008).
// Copies have the same cluster id and data, but their Prophet members listen at other addresses.

import type { MemberAddress, Membership } from '../../../lib/kernel/cluster/membership.ts';

/** Far above any real number of members. */
const LISTED_MAX = 64;

/** Formats `--initial-prophet` for a hello, with normalized addresses. */
export function formatMembers(members: readonly MemberAddress[]): string {
  return members.map(({ name, address }) => `${name}=${normalize(address)}`).join(',');
}

/** One node's view of Prophet's members. */
export interface MemberView {
  /** From `formatMembers`. */
  readonly configured: string;
  readonly membership: Membership | undefined;
}

export function isSameCluster(one: MemberView, other: MemberView): boolean {
  // Only a transport without Prophet has no list.
  if (one.configured === '' || other.configured === '') return true;
  const ours = parseMembers(one.configured);
  const theirs = parseMembers(other.configured);
  // At least half of the members match. This lets a list change one member at a time, while two
  // groups that can each elect a leader never count as the same.
  if (2 * compare(theirs, ours).same >= Math.max(ours.length, theirs.length)) return true;
  if (one.membership === undefined && other.membership === undefined) return false;
  // Lists from before and after a membership change may share few members, or none. A copy stores
  // the same membership, so only its configured addresses reveal it.
  const weKnow = allMembers(ours, one.membership);
  const theyKnow = allMembers(theirs, other.membership);
  const configured = [compare(ours, theyKnow), compare(theirs, weKnow)];
  return compare(weKnow, theyKnow).same > 0 && configured.every(({ same, moved }) => same >= moved);
}

/** The first entry of a name has the address that the node would use. */
function allMembers(
  configured: readonly MemberAddress[],
  membership: Membership | undefined,
): readonly MemberAddress[] {
  return [...configured, ...(membership?.members ?? []), ...(membership?.founders ?? [])];
}

/** How many of these members the other list has at the same address, and at another one. */
function compare(
  members: readonly MemberAddress[],
  others: readonly MemberAddress[],
): { readonly same: number; readonly moved: number } {
  const matches = members.flatMap(({ name, address }) => {
    const other = others.find((candidate) => candidate.name === name);
    return other === undefined ? [] : [normalize(other.address) === normalize(address)];
  });
  const same = matches.filter(Boolean).length;
  return { same, moved: matches.length - same };
}

function parseMembers(list: string): readonly MemberAddress[] {
  return list.split(',', LISTED_MAX).map((member) => {
    const [name = '', address = ''] = member.split('=');
    return { name, address };
  });
}

function normalize(address: string): string {
  const withoutFinalDot = address.toLowerCase().replace(/\.(?=:\d+$)/, '');
  return withoutFinalDot.replace(/^localhost(?=:)/, '127.0.0.1');
}
