// Limits the writes that a leader has proposed and not applied yet. The others wait here, where
// they can still be rejected, and where renewals and the steps of transactions overtake them (ADR
// 0067).

import { bytesOf } from '../../../../lib/api/kv/batches.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { BATCHED_COST, RECORD_COST } from '../../../../lib/kernel/steps.ts';
import { DeadlineQueue } from '../../../../lib/retry/deadline-queue.ts';
import { SharedTimers } from '../../../../lib/retry/shared-timers.ts';
import type { KvReplica } from '../kv-shards.ts';
import { entriesOf, type ShardCommand } from '../state/shard-command.ts';

/** 4,096 small writes, or the 32 MiB that a shard may have uncommitted. */
const COST_MAX = 4096 * RECORD_COST;
const BYTES_PER_COST = 4;
/** One write is replicated while another is applied. */
const WRITES_MIN = 2;

export class WriteTurns {
  readonly #clock: Clock;
  readonly #timers: SharedTimers;
  readonly #queues = new WeakMap<KvReplica, DeadlineQueue>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#timers = new SharedTimers(clock);
  }

  queueOf(leader: KvReplica): DeadlineQueue {
    const known = this.#queues.get(leader);
    if (known !== undefined) return known;
    const created = new DeadlineQueue({
      clock: this.#clock,
      timers: this.#timers,
      awaited: `earlier writes of shard ${leader.shardId}`,
      serial: { heavyWeight: COST_MAX, batchedWeight: BATCHED_COST },
      hasCapacity: ({ running, runningWeight }) => running < WRITES_MIN || runningWeight < COST_MAX,
    });
    this.#queues.set(leader, created);
    return created;
  }
}

/** Undefined for a command that never waits for a turn. */
export function costOf(command: ShardCommand): number | undefined {
  const { type } = command;
  if (type !== 'put' && type !== 'delete' && type !== 'batch' && type !== 'delete-keys')
    return undefined;
  const entries = entriesOf(command);
  return Math.max(1, entries.length) * RECORD_COST + Math.floor(bytesOf(entries) / BYTES_PER_COST);
}
