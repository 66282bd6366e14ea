// Transfers a shard's leadership to the replica on a given store.

import { invalid, MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import { replicaById, replicaOn } from '../shard/model/shard-meta.ts';
import type { LocalShard, LocalStore } from './local-store.ts';

export interface LeaderTransfer {
  readonly shardId: ShardId;
  /** The store of the transferee. */
  readonly storeId: StoreId;
}

/**
 * Starts the transfer if the local replica is the leader. Otherwise throws NOT_LEADER with a hint.
 * Also throws if the transfer is not possible.
 */
export function transferLocally(store: LocalStore, transfer: LeaderTransfer): void {
  const { shardId, storeId } = transfer;
  const shard = store.shard(shardId);
  if (shard === undefined) {
    throw new MatrixError('SHARD_NOT_FOUND', `Shard ${shardId} is not on store ${store.storeId}`);
  }
  if (!shard.isLeader) throw notLeader(shard);
  const target = replicaOn(shard.meta, storeId);
  if (target?.role !== 'voter') {
    throw invalid(`Cannot transfer leadership: shard ${shardId} has no voter on store ${storeId}`);
  }
  if (target.replicaId === shard.replicaId) return;
  const { epoch } = shard.meta;
  const taken = store.takeStep({ type: 'transfer-leader', shardId, epoch, to: target.replicaId });
  if (taken.type === 'rejected') throw taken.error;
}

function notLeader({ meta, term, leaderReplicaId }: LocalShard): MatrixError {
  const leader = replicaById(meta, leaderReplicaId);
  const text = `The local replica is not the leader of shard ${meta.id}`;
  if (leader === undefined) return new MatrixError('NOT_LEADER', text);
  const { replicaId, storeId } = leader;
  return new MatrixError('NOT_LEADER', text, { hint: { leader: { replicaId, storeId, term } } });
}
