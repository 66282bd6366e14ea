// Chooses, from the reports of all stores, shards that cover all keys without overlaps. Splits and
// merges give ranges that are disjoint or nested, so the widest report at each key starts exactly
// where the previous one ends. Only a merge and a split of the same keys during one phase can
// leave a gap, which fails the attempt.

import {
  EMPTY,
  earlierEnd,
  equalBytes,
  isEmptyRange,
  toMapKey,
} from '../../../../lib/kernel/bytes.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import type { ShardReport } from './participant.ts';

export interface ReportedShard extends ShardReport {
  /** The store that sent the report. */
  readonly storeId: StoreId;
}

export class Coverage {
  /** By start key. */
  readonly #best = new Map<string, ReportedShard>();

  add(storeId: StoreId, shards: readonly ShardReport[]): void {
    for (const shard of shards) {
      // An invalid report would make `walk` loop forever.
      if (isEmptyRange(shard)) continue;
      const key = toMapKey(shard.start);
      const known = this.#best.get(key);
      if (known === undefined || isBetter(shard, known)) this.#best.set(key, { ...shard, storeId });
    }
  }

  /** The shards in key order, up to `gap`: the first key that no report covers, if any. */
  walk(): { readonly shards: readonly ReportedShard[]; readonly gap: Uint8Array | undefined } {
    const shards: ReportedShard[] = [];
    let start = EMPTY;
    do {
      const shard = this.#best.get(toMapKey(start));
      if (shard === undefined) return { shards, gap: start };
      shards.push(shard);
      start = shard.end;
    } while (start.length > 0);
    return { shards, gap: undefined };
  }
}

function isBetter(shard: ShardReport, known: ShardReport): boolean {
  if (equalBytes(shard.end, known.end)) return shard.lastVersion > known.lastVersion;
  return equalBytes(earlierEnd(shard.end, known.end), known.end);
}
