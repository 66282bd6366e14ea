// The buckets of a histogram, given by their ascending upper bounds.

export function doubling(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, step) => first * 2 ** step);
}

/**
 * Increments the first bucket whose bound is at least `value`. `counts` has one more element than
 * `bounds`, for the overflow.
 */
export function countInBucket(
  { bounds, counts }: { readonly bounds: readonly number[]; readonly counts: number[] },
  value: number,
): void {
  let bucket = 0;
  while (bucket < bounds.length && value > (bounds[bucket] ?? 0)) bucket += 1;
  counts[bucket] = (counts[bucket] ?? 0) + 1;
}
