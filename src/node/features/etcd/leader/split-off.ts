// Gives a keyspace a shard, by splitting the one that holds its key. A split leaves the last part
// to the old shard, so the new one is empty, and a neighbouring keyspace keeps its state.

import { keyspaceKey } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { keyAfter } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { isReserved, NATIVE_END } from '../../../../lib/kernel/native-range.ts';
import type { SplitPart } from '../../../core/shard/model/state-machine.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { encodeSplit } from '../../machine/split-command.ts';

export interface SplitOffOptions extends Pick<StoreContext, 'allocateIds' | 'enqueue'> {
  readonly name: string;
  readonly deadline: number;
}

/** Always rejects, so that the router retries with the new routes, whatever the split did. */
export async function splitOff(leader: Replica, options: SplitOffOptions): Promise<never> {
  const { name, deadline, allocateIds, enqueue } = options;
  const { id, start, epoch, replicas } = leader.meta;
  const ends = [{ end: keyAfter(keyspaceKey(name)), sizeBytes: 0, keys: 0 }];
  // The first keyspace also moves the native keys of the last shard to a shard of their own.
  if (!isReserved(start))
    ends.unshift({ end: NATIVE_END, sizeBytes: 0, keys: 0, ...leader.machine.counters });
  const idsPerPart = 1 + replicas.length;
  const first = await allocateIds(ends.length * idsPerPart, 'A new keyspace needs its own shard');
  const parts = ends.map((part, position): SplitPart => {
    const shardId = first + position * idsPerPart;
    return { ...part, shardId, replicaIds: replicas.map((_, offset) => shardId + 1 + offset) };
  });
  await new Promise((resolve, reject) => {
    leader.saveLeaderState();
    leader.propose(encodeSplit({ epoch, parts }), { deadline, resolve, reject }, true);
    enqueue(leader);
  });
  throw new MatrixError('EPOCH_NOT_MATCH', `Shard ${id} is being split for keyspace ${name}`);
}
