// The leaders' side of follower reads: one call that returns the read indexes of many shards
// (ADR 0069).

import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { LogIndex, ReplicaId, StoreId, Term } from '../../../../lib/kernel/ids.ts';
import { replicaById, type ShardMeta } from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import type { StoreContext } from '../store-context.ts';
import type { TermQuery } from './confirm-terms.ts';

/** Each row names a follower and its term, which the follower read after the reads arrived. */
export interface ReadIndexQuery extends TermQuery {
  /** The number of waiting reads, which count toward the shard's load. */
  readonly reads: readonly number[];
  /** See `Reader.followsCommits`. */
  readonly followsCommits: readonly boolean[];
}

export interface ReadIndexPeers {
  /** Resolves with one index for each row, or rejects with a MatrixError by the deadline. */
  ask(storeId: StoreId, query: ReadIndexQuery, deadline: number): Promise<readonly LogIndex[]>;
}

export interface ReadIndexCall {
  readonly deadline: number;
  /** Reports the reads that a follower is about to serve. */
  readonly onReads?: ((shard: ShardMeta, reads: number) => void) | undefined;
}

/** The response for a row that no local leader confirms. */
export const NO_INDEX: LogIndex = 0;

export function readIndexes(
  { host, read }: Pick<StoreContext, 'host' | 'read'>,
  { shardIds, replicaIds, terms, reads, followsCommits }: ReadIndexQuery,
  { deadline, onReads }: ReadIndexCall,
): Promise<readonly LogIndex[]> {
  if ([replicaIds, terms, reads, followsCommits].some(({ length }) => length !== shardIds.length))
    throw new MatrixError('INVALID_ARGUMENT', 'The columns of a read index query differ in length');
  const indexes = shardIds.map((shardId, row): LogIndex | Promise<LogIndex> => {
    const [leader, followerId = 0, term = 0] = [host.get(shardId), replicaIds[row], terms[row]];
    if (leader === undefined || commitIn(leader, term) === NO_INDEX) return NO_INDEX;
    onReads?.(leader.meta, reads[row] ?? 0);
    if (followsCommits[row] === true) leader.sendCommitsTo(followerId);
    if (isQuorum(leader.meta, followerId)) return commitIn(leader, term);
    return new Promise((resolve) => {
      const confirmed = (): void => resolve(commitIn(leader, term));
      const reject = (): void => resolve(NO_INDEX);
      read(leader, { deadline, skipsApply: true, resolve: confirmed, reject });
    });
  });
  return Promise.all(indexes);
}

function commitIn(leader: Replica, term: Term): LogIndex {
  return (leader.term === term ? leader.readableCommit : undefined) ?? NO_INDEX;
}

/** True if the leader and this follower are a majority of the voters. */
export function isQuorum(meta: ShardMeta, followerId: ReplicaId): boolean {
  const voters = meta.replicas.filter(({ role }) => role === 'voter');
  return voters.length <= 3 && replicaById(meta, followerId)?.role === 'voter';
}
