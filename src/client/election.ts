// An election is a lock whose value names the leader.

import { MatrixError } from '../lib/kernel/errors.ts';
import { type Bytes, type CallOptions, Item } from './item.ts';
import type { Lock, LockOptions } from './lock.ts';
import type { Watch, WatchedRange, WatchOptions } from './watch.ts';

export type CampaignOptions = Omit<LockOptions, 'value'>;

export interface Election {
  /** Resolves when this caller is the leader. It resigns by releasing the lock. */
  campaign(value: Bytes, options?: CampaignOptions): Promise<Lock>;
  /** The leader's value, with its fencing token as the version. Undefined if there is none. */
  leader(options?: CallOptions): Promise<Item | undefined>;
  /** Yields the current result of `leader()`, and then each new one. It ends like a watch. */
  observe(options?: CallOptions): AsyncIterableIterator<Item | undefined>;
}

/** @internal */
export interface ElectionClient {
  get(key: Bytes, options?: CallOptions): Promise<Item | undefined>;
  lock(key: Bytes, options: LockOptions): Promise<Lock>;
  watch(options: WatchedRange & WatchOptions): Watch;
}

/** @internal */
export function electionOf(kv: ElectionClient, key: Uint8Array): Election {
  return {
    campaign: (value, options) => kv.lock(key, { ...options, value }),
    leader: (options) => kv.get(key, options),
    observe: (options) => observe(kv, { ...options, key }),
  };
}

async function* observe(
  kv: ElectionClient,
  options: CallOptions & { readonly key: Uint8Array },
): AsyncGenerator<Item | undefined, void, undefined> {
  /** The version of the last leader that was yielded, or 0 for none. */
  let known: number | undefined;
  for (;;) {
    const timeoutMs = known === undefined ? options.timeoutMs : Number.POSITIVE_INFINITY;
    try {
      for await (const leader of leadersOf(kv.watch({ ...options, timeoutMs, initial: true }))) {
        const version = leader?.version ?? 0;
        if (version === known) continue;
        known = version;
        yield leader;
      }
      return;
    } catch (error) {
      // Only the current leader matters, so a new watch can replace the lost history.
      if (MatrixError.from(error).code !== 'HISTORY_GONE') throw error;
    }
  }
}

async function* leadersOf(watch: Watch): AsyncGenerator<Item | undefined, void, undefined> {
  let hasYielded = false;
  for await (const { events, isListing } of watch.batches()) {
    if (!hasYielded && !isListing && events[0]?.isInitial !== true) yield undefined;
    for (const event of events) yield event.type === 'put' ? new Item(event) : undefined;
    hasYielded ||= !isListing || events.length > 0;
  }
}
