// The key distribution of a load generator. bench/systems/etcd-programs/keys.go is the Go
// equivalent.

/** YCSB's exponent. With 10,000 keys, the hottest key gets 10% of the accesses. */
const ZIPF_EXPONENT = 0.99;
/** Spreads the hot keys over the key space. It is prime, so no two ranks map to the same key. */
const SCATTER = 2 ** 31 - 1;

export function keyOf(number: number): string {
  return `bench-${String(number).padStart(8, '0')}`;
}

/** Returns a function that picks a random key number. */
export function keyChoice(keys: number, { isZipfian }: { readonly isZipfian: boolean }) {
  if (!isZipfian) return (): number => Math.floor(Math.random() * keys);
  const shares = sharesByRank(keys);
  return (): number => (rankAt(shares, Math.random()) * SCATTER) % keys;
}

/** The cumulative share of accesses by rank, hottest first. */
function sharesByRank(keys: number): Float64Array {
  const shares = new Float64Array(keys);
  let sum = 0;
  for (let rank = 0; rank < keys; rank += 1) {
    sum += 1 / (rank + 1) ** ZIPF_EXPONENT;
    shares[rank] = sum;
  }
  return shares.map((share) => share / sum);
}

/** Returns the first rank whose cumulative share is at least `share`. */
function rankAt(shares: Float64Array, share: number): number {
  let low = 0;
  let high = shares.length - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((shares[middle] ?? 1) < share) low = middle + 1;
    else high = middle;
  }
  return low;
}
