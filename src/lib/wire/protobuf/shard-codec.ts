// Converts shards, replicas and epochs to and from protobuf. Incoming values are validated once,
// here: a missing or out-of-range field is rejected with INVALID_ARGUMENT.

import { type HintedShard, invalid } from '../../kernel/errors.ts';
import type { Epoch, Replica, ReplicaInit, Shard, ShardInit } from '../gen/matrixkv/v1/shard_pb.ts';
import { ReplicaRole } from '../gen/matrixkv/v1/shard_pb.ts';

/** Far above the size limit for keys, so only a faulty peer exceeds it. */
export const KEY_BYTES_CEILING = 8192;

type HintedReplica = HintedShard['replicas'][number];

export function toShard({ id, start, end, epoch, replicas }: HintedShard): ShardInit {
  return { id, start, end, epoch, replicas: replicas.map(toReplica) };
}

/** The keys are views of the received frame. Copy them before retaining them. */
export function fromShard(shard: Shard): HintedShard {
  return {
    id: shard.id,
    start: checkedBound(shard.start),
    end: checkedBound(shard.end),
    epoch: fromEpoch(shard.epoch),
    replicas: shard.replicas.map(fromReplica),
  };
}

/** Limits the size of a range bound, because nodes retain thousands of ranges. */
export function checkedBound(bound: Uint8Array): Uint8Array {
  if (bound.length <= KEY_BYTES_CEILING) return bound;
  throw invalid(`A range bound of ${bound.length} bytes exceeds the limit of ${KEY_BYTES_CEILING}`);
}

export function fromEpoch(epoch: Epoch | undefined): HintedShard['epoch'] {
  if (epoch === undefined) throw invalid('Field epoch is missing');
  return epoch;
}

export function toReplica({ replicaId, storeId, role }: HintedReplica): ReplicaInit {
  const wireRole = role === 'voter' ? ReplicaRole.VOTER : ReplicaRole.LEARNER;
  return { replicaId, storeId, role: wireRole };
}

export function fromReplica(replica: Replica | undefined): HintedReplica {
  if (replica === undefined) throw invalid('Field replica is missing');
  return {
    replicaId: checkedId(replica.replicaId, 'replica.replica_id'),
    storeId: replica.storeId,
    role: fromRole(replica.role),
  };
}

/** Rejects 0, which means that the id is not set. */
export function checkedId(value: number, field: string): number {
  if (value !== 0) return value;
  throw invalid(`Field ${field} must not be 0`);
}

function fromRole(role: ReplicaRole): HintedReplica['role'] {
  if (role === ReplicaRole.VOTER) return 'voter';
  if (role === ReplicaRole.LEARNER) return 'learner';
  throw invalid(`Field replica.role has the unknown value ${role}`);
}
