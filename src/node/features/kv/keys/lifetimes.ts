// Converts the stored deadline of a key into the remaining TTL that a read reports.

import type { RemainingLifetime, ScanItem } from '../../../../lib/api/kv/kv-types.ts';
import type { ShardClock } from '../../machine/shard-clock.ts';
import type { StoredValue } from '../state/record.ts';

export interface StoredItem extends StoredValue {
  readonly key: Uint8Array;
}

export function hasLifetime({ deadline, isLeased }: StoredValue): boolean {
  return deadline !== undefined || isLeased === true;
}

export function lifetimeOf({ deadline }: StoredValue, clock: ShardClock): RemainingLifetime {
  return deadline === undefined ? { isLeased: true } : { ttlMs: clock.remainingMs(deadline) };
}

export function withLifetimes(
  items: readonly StoredItem[],
  clock: ShardClock,
): readonly ScanItem[] {
  if (!clock.isRunning) return items;
  return items.map((item) => {
    const { key, value, version, deadline } = item;
    return deadline === undefined ? item : { key, value, version, ...lifetimeOf(item, clock) };
  });
}

/** Avoids a spread for a key without a TTL or lease, because a spread is several times slower. */
export function storedItem(key: Uint8Array, stored: StoredValue, value = stored.value): StoredItem {
  return hasLifetime(stored) ? { ...stored, key, value } : { key, value, version: stored.version };
}
