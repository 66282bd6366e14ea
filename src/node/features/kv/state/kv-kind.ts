// The kind of shard that holds the user's keys.

import { writesValue } from '../../../../lib/api/kv/batches.ts';
import { tryDecode } from '../../../../lib/kernel/byte-codec.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import {
  dataRange,
  historyRange,
  leaseRange,
  machineRange,
  timerRange,
} from '../../../core/storage/keys.ts';
import { KIND, kindOf } from './commands.ts';
import { readTimestamped } from './expiry/timestamped-command.ts';
import { KvMachine } from './kv-machine.ts';
import { decodeRestoreCommand } from './restore/restore-commands.ts';
import { decodeShardCommand, entriesOf } from './shard-command.ts';
import { ValueMetadataCache } from './value-metadata-cache.ts';

/** `clock` is the node's own, for a leader's timestamps and for remaining TTLs. */
export function kvKind(clock: Pick<Clock, 'now'>): ShardKind<KvMachine> {
  const metadata = new ValueMetadataCache();
  return {
    create: (shardId, meta) => new KvMachine(shardId, meta, { metadata, clock }),
    stateRanges: (meta) => [
      machineRange(meta.id),
      dataRange(meta),
      timerRange(meta),
      leaseRange(meta),
      historyRange(meta.id),
    ],
    addsData,
  };
}

/** True for the commands that the leader's admission treats as new data. */
function addsData(stamped: Uint8Array): boolean {
  const bytes = readTimestamped(stamped)?.command ?? stamped;
  if (kindOf(bytes) === KIND.restore)
    return tryDecode(bytes, decodeRestoreCommand)?.action === 'load';
  const command = tryDecode(bytes, decodeShardCommand);
  if (command === undefined || command.type === 'split') return false;
  return command.type === 'grant' || entriesOf(command).some(writesValue);
}
