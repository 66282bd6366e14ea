// The kind of shard that holds the user's keys.

import { tryDecode } from '../../../kernel/byte-codec.ts';
import type { Clock } from '../../../kernel/clock.ts';
import type { ShardKind } from '../../shard/model/state-machine.ts';
import {
  dataRange,
  historyRange,
  leaseRange,
  machineRange,
  timerRange,
} from '../../storage/keys.ts';
import { KvMachine } from './kv-machine.ts';
import { decodeShardCommand, entriesOf } from './shard-command.ts';
import { ValueMetadataCache } from './value-metadata-cache.ts';

/** `clock` is the node's. Only a leader's timestamps depend on it. */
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

function addsData(bytes: Uint8Array): boolean {
  const command = tryDecode(bytes, decodeShardCommand);
  if (command === undefined || command.type === 'split') return false;
  return entriesOf(command).some(({ type }) => type === 'put');
}
