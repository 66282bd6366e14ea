// The shards at their newest generation cover the key space without gaps or overlaps (lesson 8).
// Merged shards do not count, and keyspaces may leave gaps before a narrow shard (ADR 0072). This
// is checked after every write that changes a range.

import {
  compareBytes,
  describeBytes,
  EMPTY,
  equalBytes,
  isEmptyRange,
} from '../../../src/lib/kernel/bytes.ts';
import { PROPHET_SHARD, type ShardId } from '../../../src/lib/kernel/ids.ts';
import { isFreeBefore, narrowStart } from '../../../src/lib/kernel/native-range.ts';
import { type ShardMeta, supersedes } from '../../../src/node/core/shard/model/shard-meta.ts';
import type { MetaRecord } from '../../../src/node/core/shard/shard-records.ts';
import type { DroppedShards } from './dropped-shards.ts';
import type { WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

export class Coverage {
  readonly #newest = new Map<ShardId, ShardMeta>();
  readonly #dropped: DroppedShards;

  constructor(dropped: DroppedShards) {
    this.#dropped = dropped;
  }

  written({ machine, before }: WriteSeen): void {
    let isChanged = false;
    for (const [shardId, old] of before) {
      const record = machine.shards.get(shardId)?.meta;
      if (shardId === PROPHET_SHARD || record === undefined) continue;
      if (record.state !== 'normal' && !isSplitAndRemoved(record, old.meta)) continue;
      const known = this.#newest.get(shardId)?.epoch.generation ?? -1;
      if (record.meta.epoch.generation <= known) continue;
      this.#newest.set(shardId, record.meta);
      isChanged = true;
    }
    if (!isChanged) return;
    // A dropped shard explains a gap before a shard that is still wide.
    const all = [...this.#newest.values()].map((meta) =>
      this.#dropped.has(meta.id) ? { ...meta, start: narrowStart(meta) } : meta,
    );
    checkCover(all.filter((old) => !all.some((newer) => supersedes(newer, old))));
  }
}

/**
 * One write may contain both a split and the subsequent removal. The ranges of other tombstones are
 * unreliable: a replica removed by proof keeps its old range with the newer epoch.
 */
function isSplitAndRemoved({ state, meta }: MetaRecord, old: MetaRecord | undefined): boolean {
  return (
    state === 'tombstone' &&
    !isEmptyRange(meta) &&
    old?.state === 'normal' &&
    !equalBytes(old.meta.start, meta.start)
  );
}

/** Throws InvariantViolation. */
export function checkCover(metas: readonly ShardMeta[]): void {
  let reached: Uint8Array | undefined;
  for (const meta of metas.toSorted((a, b) => compareBytes(a.start, b.start))) {
    const { id, start, end } = meta;
    const expected = reached ?? EMPTY;
    const isBehindTheEnd = reached !== undefined && reached.length === 0;
    if (isBehindTheEnd || !(equalBytes(start, expected) || isFreeBefore(expected, meta))) {
      violated(
        `Shard ${id} begins at ${describeBytes(start)}, the shards before it end at ` +
          (isBehindTheEnd ? 'the last key' : describeBytes(expected)),
      );
    }
    reached = end;
  }
  if (reached !== undefined && reached.length > 0) {
    violated(`No shard holds what follows ${describeBytes(reached)}`);
  }
}
