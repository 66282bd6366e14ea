// The call with which a store confirms the reads of many shards at once (ADR 0064).

import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ReplicaId, ShardId, StoreId, Term } from '../../../../lib/kernel/ids.ts';
import type { ReplicaHost } from '../replicas/replica-host.ts';

/** Each row asks whether a replica on the peer store is still in its leader's term. */
export interface TermQuery {
  readonly shardIds: readonly ShardId[];
  readonly replicaIds: readonly ReplicaId[];
  readonly terms: readonly Term[];
}

export interface TermPeers {
  /** Resolves with one flag for each row, or rejects with a MatrixError by the deadline. */
  confirm(storeId: StoreId, query: TermQuery, deadline: number): Promise<readonly boolean[]>;
}

/**
 * Responds from memory, and changes nothing. The call must not reset an election timer, because a
 * leader whose disk hangs still sends it, and that leader must be replaced (ADR 0012).
 */
export function confirmTerms(host: ReplicaHost, query: TermQuery): readonly boolean[] {
  const { shardIds, replicaIds, terms } = query;
  if (replicaIds.length !== shardIds.length || terms.length !== shardIds.length)
    throw new MatrixError('INVALID_ARGUMENT', 'The columns of a term query differ in length');
  return shardIds.map((shardId, row) => {
    const replica = host.get(shardId);
    if (replica === undefined || replica.replicaId !== replicaIds[row]) return false;
    return replica.isActive && replica.term === terms[row];
  });
}
