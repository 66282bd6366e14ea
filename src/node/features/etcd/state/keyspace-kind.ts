// The kind of shard that holds one keyspace.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { TxnRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import { historyRange, machineRange } from '../../../core/storage/keys.ts';
import { EtcdError } from '../etcd-error.ts';
import { type Action, decodeKeyspaceCommand } from './commands.ts';
import { KeyspaceMachine } from './keyspace-machine.ts';
import { hasOperation, parseTransaction } from './transaction.ts';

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
    const transaction = parseTransaction(TxnRequest.decode(action.value));
    return hasOperation(transaction, (operation) => operation.case === 'requestPut');
  } catch (error) {
    if (error instanceof EtcdError || error instanceof MatrixError) return false;
    throw error;
  }
}
