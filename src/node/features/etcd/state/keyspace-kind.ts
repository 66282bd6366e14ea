// The kind of shard that holds one keyspace.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import { historyRange, machineRange } from '../../../core/storage/keys.ts';
import { EtcdError } from '../etcd-error.ts';
import { type Action, decodeKeyspaceCommand } from './commands.ts';
import { KeyspaceMachine } from './keyspace-machine.ts';
import { decodeTransaction, hasOperation } from './transaction.ts';

/**
 * A keyspace uses only storage ranges that a native shard with the same id would also use, so the
 * store deletes all of a replica's data even if its metadata is lost.
 */
export function keyspaceKind(clock: Pick<Clock, 'now'>): ShardKind<KeyspaceMachine> {
  return {
    create: (shardId) => new KeyspaceMachine(shardId, clock),
    stateRanges: ({ id }) => [machineRange(id), historyRange(id)],
    valueRange: ({ id }) => historyRange(id),
    addsData: (bytes) => addsData(decodeKeyspaceCommand(bytes)?.action ?? { case: undefined }),
  };
}

/** Deletes and compactions must still work on a full disk. */
export function addsData(action: Action): boolean {
  if (action.case !== 'txn') return action.case === 'grant' || action.case === 'load';
  try {
    return hasOperation(decodeTransaction(action.value), (one) => one.case === 'requestPut');
  } catch (error) {
    if (error instanceof EtcdError) return false;
    throw error;
  }
}
