// Majority quorum arithmetic. Callers pass only voters, because learners do not count.

import type { ReplicaId } from '../../../lib/kernel/ids.ts';

export type VoteResult = 'won' | 'lost' | 'pending';

export function majority(count: number): number {
  return Math.floor(count / 2) + 1;
}

export function voteResult(
  voters: readonly ReplicaId[],
  votes: ReadonlyMap<ReplicaId, boolean>,
): VoteResult {
  const needed = majority(voters.length);
  const granted = voters.filter((id) => votes.get(id) === true).length;
  if (granted >= needed) return 'won';
  const rejected = voters.filter((id) => votes.get(id) === false).length;
  return voters.length - rejected >= needed ? 'pending' : 'lost';
}

/** The highest value that a majority of the voters has reached, or 0 if there are no voters. */
export function reachedByMajority(
  voters: readonly ReplicaId[],
  numberOf: (id: ReplicaId) => number,
): number {
  const descending = voters.map(numberOf).sort((a, b) => b - a);
  return descending[majority(voters.length) - 1] ?? 0;
}
