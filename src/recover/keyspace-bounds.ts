// Pure functions that find the shard boundaries that keyspaces require. A shard's end decides its
// kind (ADR 0060), so a shard that spanned `NATIVE_END` could hide native keys. A lost keyspace
// gets a shard too, so that a new keyspace of the same name does not repeat its revisions.

import { compareBytes, endsAfter, type KeyRange, toMapKey } from '../lib/kernel/bytes.ts';
import { isReserved, NATIVE_END } from '../lib/kernel/native-range.ts';
import type { NodeReport } from './node-report.ts';

/** In key order. Empty for a cluster without keyspaces. */
export function keyspaceBounds(reports: readonly NodeReport[]): readonly Uint8Array[] {
  const replicas = reports.flatMap((report) => report.replicas);
  const known = reports.flatMap(({ prophet }) => prophet?.shards ?? []);
  // An unapplied split may be uncommitted, so it does not prove that its keyspace existed.
  const bounds = [...replicas.map(({ meta }) => meta), ...known]
    .flatMap(({ start, end }) => [start, end])
    .filter((bound) => isReserved(bound) && mayEndShard(bound));
  if (bounds.length === 0 && !replicas.some(({ settled }) => isReserved(settled.start))) return [];
  const distinct = new Map([NATIVE_END, ...bounds].map((bound) => [toMapKey(bound), bound]));
  return [...distinct.values()].sort(compareBytes);
}

/** False for the start of a narrow shard. The keys before it need no shard (ADR 0072). */
export function mayEndShard(bound: Uint8Array): boolean {
  return bound.length <= NATIVE_END.length || bound.at(-1) === 0;
}

export function cutAt<Range extends KeyRange>(
  range: Range,
  bounds: readonly Uint8Array[],
): readonly Range[] {
  const inside = bounds.filter(
    (bound) => compareBytes(bound, range.start) > 0 && endsAfter(range.end, bound),
  );
  const starts = [range.start, ...inside];
  return starts.map((start, at) => ({ ...range, start, end: starts[at + 1] ?? range.end }));
}
