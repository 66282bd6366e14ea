// Limits the writes that a leader has proposed and not applied yet. The others wait here, where
// they can still be rejected, and where renewals and the steps of transactions overtake them (ADR
// 0067).

import { bytesOf } from '../../../../lib/api/kv/batches.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { RECORD_COST } from '../../../../lib/kernel/steps.ts';
import { SerialQueues } from '../../../../lib/retry/serial-queues.ts';
import type { KvReplica } from '../kv-shards.ts';
import { entriesOf, type ShardCommand } from '../state/shard-command.ts';

/** 4,096 small writes, or the 32 MiB that a shard may have uncommitted. */
const COST_MAX = 4096 * RECORD_COST;
const BYTES_PER_COST = 4;

export function writeTurns(clock: Clock): SerialQueues<KvReplica> {
  return new SerialQueues({
    clock,
    awaited: ({ shardId }) => `earlier writes of shard ${shardId}`,
    costMax: COST_MAX,
    heavyCost: COST_MAX,
  });
}

/** Undefined for a command that never waits for a turn. */
export function costOf(command: ShardCommand): number | undefined {
  const { type } = command;
  if (type !== 'put' && type !== 'delete' && type !== 'batch' && type !== 'delete-keys')
    return undefined;
  const entries = entriesOf(command);
  return Math.max(1, entries.length) * RECORD_COST + Math.floor(bytesOf(entries) / BYTES_PER_COST);
}
