// What the coordinator and the resolver of transactions need from the router.

import type { ScanRequest, ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import { rangeContains } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { Random } from '../../../../lib/kernel/random.ts';
import type { Attempts, WriteSession } from '../../../../lib/kernel/write-session.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import type { CommandResult } from '../state/results.ts';
import type { Age } from '../state/transactions/transaction.ts';
import type { PrepareSession } from './prepare-session.ts';
import type { PriorityClock } from './priority-clock.ts';
import type { Unaddressed } from './transact-operation.ts';

export interface TransactionContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly priority: PriorityClock;
  /** The node's own session. */
  readonly session: WriteSession;
  readonly prepares: PrepareSession;
  /** The key's shard if its route is cached. The route may be stale. */
  known(key: Uint8Array): ShardMeta | undefined;
  /** Delivers the command to the leader of its shard. */
  send(command: Unaddressed, call: CallContext): Attempts<CommandResult>;
  /** Reads each shard at its own point in time. */
  scan(request: ScanRequest, call: CallContext, age?: Age): Promise<ScanResult>;
}

/**
 * Groups items by their shards as far as they are known, in the order of each group's first item.
 * A group may still span shards. The shard of its first key then says so, and reaching that shard
 * has cached its current range.
 */
export function groupByShard<Item extends { readonly key: Uint8Array }>(
  { known }: Pick<TransactionContext, 'known'>,
  items: readonly Item[],
): readonly (readonly Item[])[] {
  const first = items[0] && known(items[0].key);
  if (first !== undefined && items.every(({ key }) => rangeContains(first, key))) return [items];
  // The last part of a split keeps the id, while the cache may hold the old route for the others.
  const nameOf = (shard: ShardMeta | undefined): string =>
    `${shard?.id}/${shard?.epoch.generation}`;
  return [...Map.groupBy(items, ({ key }) => nameOf(known(key))).values()];
}

/** Like `groupByShard`. The first group is that of the key's shard, even if it is empty. */
export function groupAround<Item extends { readonly key: Uint8Array }>(
  context: Pick<TransactionContext, 'known'>,
  key: Uint8Array,
  items: readonly Item[],
): readonly (readonly Item[])[] {
  // Only a batch with a lease has a primary key that is not its first key.
  if (items[0]?.key === key) return groupByShard(context, items);
  const placed = [{ key, items: [] }, ...items.map((item) => ({ key: item.key, items: [item] }))];
  return groupByShard(context, placed).map((group) => group.flatMap((one) => one.items));
}
