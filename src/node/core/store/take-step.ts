// Executes a placement step from Prophet if the local replica is the leader and the epoch still
// matches. A step that would endanger the quorum is always rejected.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ReplicaId } from '../../../lib/kernel/ids.ts';
import type { ConfChange } from '../shard/conf-change.ts';
import { replicaById, replicaOn, sameEpoch } from '../shard/model/shard-meta.ts';
import type { Replica } from '../shard/replica.ts';
import type { StoreStep } from './local-store.ts';
import type { StoreContext } from './store-context.ts';

export type StepOptions = Pick<StoreContext, 'host' | 'enqueue'>;

export type StepResult =
  { readonly type: 'taken' } | { readonly type: 'rejected'; readonly error: MatrixError };

const TAKEN: StepResult = { type: 'taken' };

export function takeStep(step: StoreStep, { host, enqueue }: StepOptions): StepResult {
  const replica = host.userShard(step.shardId);
  if (replica === undefined) {
    return rejected('SHARD_NOT_FOUND', `Shard ${step.shardId} is not on this store`);
  }
  if (!replica.isLeader) return { type: 'rejected', error: replica.notLeader() };
  const epoch = step.type === 'conf-change' ? step.change.epoch : step.epoch;
  if (!sameEpoch(epoch, replica.meta.epoch)) {
    return rejected(
      'EPOCH_NOT_MATCH',
      `Shard ${step.shardId} has changed since the step was planned`,
    );
  }
  const result = begin(step, replica);
  enqueue(replica);
  return result;
}

function begin(step: StoreStep, replica: Replica): StepResult {
  switch (step.type) {
    case 'transfer-leader':
      return replica.transferLeader(step.to)
        ? TAKEN
        : rejected(
            'UNAVAILABLE',
            `Replica ${step.to} cannot become the leader of shard ${step.shardId}: it must be a voter that is reachable, caught up and not stopping`,
          );
    case 'conf-change':
      return changeMembers(replica, step.change);
  }
}

export function changeMembers(replica: Replica, change: ConfChange): StepResult {
  const objection = objectionTo(replica, change);
  if (objection !== undefined) return rejected('PRECONDITION_FAILED', objection);
  const result = replica.proposeConf(change);
  if (result.type === 'accepted') return TAKEN;
  if (result.type === 'not-leader') return { type: 'rejected', error: replica.notLeader() };
  return rejected('OVERLOADED', `Another change of shard ${replica.shardId} is in progress`);
}

/** The reason why the change is unsafe now, or undefined if it may proceed. */
function objectionTo(replica: Replica, change: ConfChange): string | undefined {
  const status = replica.status();
  if (!status.isReadReady) return 'the leader has not committed anything in its term yet';
  if (change.type === 'add-learner') {
    const other = replicaOn(replica.meta, change.storeId);
    return other === undefined
      ? undefined
      : `store ${change.storeId} already has replica ${other.replicaId}`;
  }
  const member = replicaById(replica.meta, change.replicaId);
  if (member === undefined) return `replica ${change.replicaId} is not a member`;
  if (change.type === 'promote') {
    const isCaughtUp = status.progress?.get(change.replicaId)?.isCaughtUp === true;
    return isCaughtUp ? undefined : `replica ${change.replicaId} has not caught up yet`;
  }
  if (change.replicaId === replica.replicaId)
    return 'the leader must transfer leadership before it is removed';
  return member.role === 'voter' ? quorumObjection(replica, change.replicaId) : undefined;
}

/** A majority of the voters that remain after the removal must be active. */
function quorumObjection(replica: Replica, removed: ReplicaId): string | undefined {
  const { progress } = replica.status();
  const voters = replica.meta.replicas.filter(
    ({ role, replicaId }) => role === 'voter' && replicaId !== removed,
  );
  const active = voters.filter(
    ({ replicaId }) =>
      replicaId === replica.replicaId || progress?.get(replicaId)?.isRecentlyActive === true,
  );
  if (active.length * 2 > voters.length) return undefined;
  return `only ${active.length} of the ${voters.length} remaining voters are reachable`;
}

function rejected(
  code:
    | 'SHARD_NOT_FOUND'
    | 'EPOCH_NOT_MATCH'
    | 'UNAVAILABLE'
    | 'PRECONDITION_FAILED'
    | 'OVERLOADED',
  text: string,
): StepResult {
  return { type: 'rejected', error: new MatrixError(code, text) };
}
