// Whether two nodes belong to one cluster, or one of them to a copy of it (ADR 0008). Copies have
// the same cluster id and the same data, but their members of Prophet listen at other addresses.

import type { MemberAddress, Membership } from '../../kernel/membership.ts';
import { resolveMembers } from '../../kernel/membership.ts';

/** Far more than anybody has. */
const LISTED_MAX = 64;

/** `--initial-prophet` as a hello carries it: the same however the addresses are spelled. */
export function formatMembers(members: readonly MemberAddress[]): string {
  return members.map(({ name, address }) => `${name}=${normalize(address)}`).join(',');
}

/** Both lists are from `formatMembers`; the membership is the newer one of the two nodes. */
export function isSameCluster(
  lists: { readonly ours: string; readonly theirs: string },
  membership: Membership | undefined,
): boolean {
  // An older release does not send its list.
  if (lists.ours === '' || lists.theirs === '') return true;
  const ours = parseMembers(lists.ours);
  const theirs = parseMembers(lists.theirs);
  // Most members are the same: a list may change one member at a time, and two groups that both
  // elect a leader never count as one.
  if (2 * compare(theirs, ours).same >= Math.max(ours.length, theirs.length)) return true;
  if (membership === undefined) return false;
  // Nodes that were configured before and after a membership change may share few members or none.
  const agrees = (list: readonly MemberAddress[], other: readonly MemberAddress[]): boolean => {
    const { same, moved } = compare(list, [...other, ...resolveMembers(membership, other)]);
    return same >= moved;
  };
  const isConnected = (list: readonly MemberAddress[]): boolean =>
    compare(list, membership.members).same > 0;
  const haveCommonMember = compare(ours, theirs).same > 0;
  const isRelated = haveCommonMember || isConnected(ours) || isConnected(theirs);
  return isRelated && agrees(ours, theirs) && agrees(theirs, ours);
}

/** How many of these members the other list has at the same address, and at another one. */
function compare(
  members: readonly MemberAddress[],
  others: readonly MemberAddress[],
): { readonly same: number; readonly moved: number } {
  const matches = members.flatMap(({ name, address }) => {
    const other = others.find((candidate) => candidate.name === name);
    return other === undefined ? [] : [normalize(other.address) === address];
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
