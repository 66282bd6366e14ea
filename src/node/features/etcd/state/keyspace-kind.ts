// The kind of shard that holds one keyspace.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import { historyRange, machineRange } from '../../../core/storage/keys.ts';
import { decodeKeyspaceCommand } from './commands.ts';
import { indexGrowthOf } from './index-growth.ts';
import { KeyspaceMachine } from './keyspace-machine.ts';

/**
 * A keyspace uses only storage ranges that a native shard with the same id would also use, so the
 * store deletes all of a replica's data even if its metadata is lost.
 */
export function keyspaceKind(clock: Pick<Clock, 'now'>): ShardKind<KeyspaceMachine> {
  return {
    create: (shardId) => new KeyspaceMachine(shardId, clock),
    stateRanges: ({ id }) => [machineRange(id), historyRange(id)],
    valueRange: ({ id }) => historyRange(id),
    addsData: (bytes) => {
      const command = decodeKeyspaceCommand(bytes);
      return command !== undefined && !command.isExempt && indexGrowthOf(command.action) > 0;
    },
  };
}
