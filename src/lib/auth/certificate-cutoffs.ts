// A certificate names its user only by name, and a later tenant may get that name. The policy
// therefore remembers until when the certificates of a name were a former holder's (ADR 0045).
//
// Invariant: the cutoff of a name never decreases.

import { createHash } from 'node:crypto';
import { OPERATOR_USER_PREFIX } from '../api/admin/auth.ts';
import type { Cutoff, Policy } from './policy.ts';

/** How many names without a user keep a cutoff of their own. */
export const FORMER_USERS_MAX = 4096;
/** The id of the cutoff for all names that have none of their own. */
const OTHERS = '*';

export const CUTOFF_ID = /^([0-9a-f]{16}|\*)$/;

export type CutoffTimes = ReadonlyMap<string, number>;

export function cutoffTimesOf(cutoffs: readonly Cutoff[] = []): CutoffTimes {
  return new Map(cutoffs.map(({ id, at }) => [id, at]));
}

/** The user's certificates must be issued at this time or later. 0 if any is valid. */
export function cutoffOf(times: CutoffTimes, user: string): number {
  return times.size === 0 || !isReusable(user) ? 0 : timeOf(times, idOf(user));
}

/** Cutoffs at the time of the change that adds them. */
export function cutoffsFor(users: readonly string[]): readonly Cutoff[] {
  return users.filter(isReusable).map((user) => ({ id: idOf(user), at: Number.MAX_SAFE_INTEGER }));
}

/** Returns `policy` itself if no cutoff rises. None is set later than `wallMs`. */
export function addCutoffs(
  policy: Policy,
  { added, wallMs }: { readonly added: readonly Cutoff[]; readonly wallMs: number },
): Policy {
  if (added.length === 0) return policy;
  const [before, wanted] = [cutoffTimesOf(policy.cutoffs), cutoffTimesOf(added)];
  const times = new Map<string, number>();
  for (const id of new Set([...before.keys(), ...wanted.keys()]))
    times.set(id, Math.max(timeOf(before, id), Math.min(timeOf(wanted, id), wallMs)));
  if ([...times].every(([id, at]) => at === timeOf(before, id))) return policy;
  foldOldest(times, policy);
  const known = new Map(policy.cutoffs?.map((cutoff) => [cutoff.id, cutoff]));
  const cutoffs = [...times].map(([id, at]) => {
    const cutoff = known.get(id);
    return cutoff?.at === at ? cutoff : { id, at };
  });
  return { ...policy, cutoffs: cutoffs.sort((a, b) => (a.id < b.id ? -1 : 1)) };
}

export function withoutCutoffs<Items extends Pick<Policy, 'cutoffs'>>(
  items: Items,
): Omit<Items, 'cutoffs'> {
  const { cutoffs: _, ...others } = items;
  return others;
}

/** Replaces the older half of too many former users with one cutoff, which spares today's users. */
function foldOldest(times: Map<string, number>, { users }: Policy): void {
  if (times.size <= FORMER_USERS_MAX) return;
  const current = new Set(users.map(({ name }) => idOf(name)));
  const former = [...times].filter(([id]) => id !== OTHERS && !current.has(id));
  if (former.length <= FORMER_USERS_MAX) return;
  for (const id of current) times.set(id, timeOf(times, id));
  for (const [id, at] of former.sort(([, a], [, b]) => b - a).slice(FORMER_USERS_MAX / 2)) {
    times.set(OTHERS, Math.max(timeOf(times, OTHERS), at));
    times.delete(id);
  }
}

function timeOf(times: CutoffTimes, id: string): number {
  return times.get(id) ?? times.get(OTHERS) ?? 0;
}

/** Shorter than what the policy's size limit counts for a user. A collision only rejects more. */
function idOf(user: string): string {
  return createHash('sha256').update(user).digest('hex').slice(0, 16);
}

/** The operator's names contain a uid, and it grants them again for the same certificate. */
function isReusable(user: string): boolean {
  return !user.startsWith(OPERATOR_USER_PREFIX);
}
