// Deletes the first keys of a range on the shard's leader, with one log entry.

import type { CountResult } from '../../../../lib/api/kv/kv-types.ts';
import { reusedStamp } from '../../../../lib/api/kv/reused-stamps.ts';
import { EMPTY, type KeyRange, rangeContains } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { SessionStamp } from '../../../../lib/kernel/write-session.ts';
import { DeadlineQueue, type QueuedCall } from '../../../../lib/retry/deadline-queue.ts';
import type { ShardAddress } from '../../../core/store/shard-access.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import type { DeleteKeysCommand, ListedKey } from '../state/delete-keys.ts';
import type { ReadRequests } from './read-requests.ts';
import type { WriteRequests } from './write-requests.ts';

export interface ShardRangeDelete extends ShardAddress, Pick<QueuedCall, 'signal'> {
  readonly range: KeyRange;
  readonly session: SessionStamp;
}

export interface RangeDeletesOptions {
  readonly clock: Clock;
  readonly shards: KvShards;
  readonly reads: ReadRequests;
  readonly writes: WriteRequests;
}

type KeyList = Pick<DeleteKeysCommand, 'writes' | 'next' | 'lastVersion'>;

/** Limits the keys of one log entry, because every replica applies it without yielding. */
const KEYS_MAX = 10_000;
const KEY_BYTES_MAX = 512 * 1024;
/** Limits the listing, because large values are slow and a router's attempt is overdue at 1 s. */
const LIST_MS = 250;
/** Limits concurrent range deletes, to bound the memory of their key lists. */
const CALLS_MAX = 16;

export class RangeDeletes {
  readonly #options: RangeDeletesOptions;
  readonly #calls: DeadlineQueue;

  constructor(options: RangeDeletesOptions) {
    this.#options = options;
    this.#calls = new DeadlineQueue({
      clock: options.clock,
      awaited: 'earlier range deletes of the store',
      hasCapacity: ({ running }) => running < CALLS_MAX,
    });
  }

  run(request: ShardRangeDelete, deadline: number): Promise<CountResult> {
    const call = { deadline, signal: request.signal };
    return this.#calls.run(call, () => this.#delete(request, deadline));
  }

  /** Proposes even an empty list, because a retry must get the result of the first attempt. */
  async #delete(request: ShardRangeDelete, deadline: number): Promise<CountResult> {
    const { shardId, generation, session, range, signal } = request;
    const list = await this.#list(request, deadline);
    const command = {
      type: 'delete-keys',
      generation,
      session,
      key: range.start,
      ...list,
    } as const;
    const result = await this.#options.writes.deleteKeys(
      { shardId, command, signal, isContinued: true },
      deadline,
    );
    if (result.next !== undefined && !rangeContains(range, result.next)) throw reusedStamp();
    return result;
  }

  async #list(request: ShardRangeDelete, deadline: number): Promise<KeyList> {
    const { clock, shards, reads } = this.#options;
    const { shardId, generation, range } = request;
    const { meta } = shards.leaderAt(request);
    const untilMs = clock.now() + LIST_MS;
    const writes: ListedKey[] = [];
    let lastVersion = 0;
    let keyBytes = 0;
    const onRead = (replica: KvReplica): void => {
      if (writes.length === 0) lastVersion = replica.machine.counters.lastVersion;
    };
    for (let { start } = range; ;) {
      const scan = {
        start,
        end: range.end,
        limit: KEYS_MAX - writes.length,
        reverse: false,
        keysOnly: false,
      };
      const page = { shardId, generation, scan, isContinued: true };
      const { items, next } = await reads.scan(page, deadline, onRead);
      for (const { key, value, ttlMs } of items) {
        keyBytes += key.length;
        if (keyBytes > KEY_BYTES_MAX) return { writes, lastVersion, next: key };
        writes.push({
          type: 'delete',
          key,
          valueBytes: value.length,
          hasTimer: ttlMs !== undefined,
        });
      }
      const isFull = writes.length >= KEYS_MAX || clock.now() >= untilMs;
      if (next === undefined || isFull || !rangeContains(meta, next))
        return { writes, lastVersion, next: next ?? EMPTY };
      start = next;
    }
  }
}
