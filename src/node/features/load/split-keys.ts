// Chooses the keys that divide a hot shard's requests evenly. One window of samples proposes them
// and the next one checks them, so neither a single hot key nor ascending keys cause a split.

import { compareBytes, equalBytes } from '../../../lib/kernel/bytes.ts';
import type { SplitObstacle } from '../../../lib/kernel/cluster/shard-load.ts';
import { isReserved } from '../../../lib/kernel/native-range.ts';

/** The lowest and the highest key of one request. */
export interface KeySpan {
  readonly first: Uint8Array;
  readonly last: Uint8Array;
}

export interface Samples {
  readonly earlier: readonly KeySpan[];
  readonly later: readonly KeySpan[];
}

/** The share of requests that may span parts. Such a batch costs as much as seven puts. */
const DIVIDED_SHARE_MAX = 0.1;
const SAMPLES_MIN = 16;
const HOT_KEY_SHARE = 0.25;

/** Copies the keys, which may be views of a large frame. */
export function spanOf(key: Uint8Array, others: readonly Uint8Array[] = []): KeySpan {
  let [first, last] = [key, key];
  for (const other of others) {
    if (compareBytes(other, first) < 0) first = other;
    if (compareBytes(other, last) > 0) last = other;
  }
  const copy = new Uint8Array(first);
  return { first: copy, last: first === last ? copy : new Uint8Array(last) };
}

/** Up to `parts - 1` ascending keys. Each part gets at least half of an even share. */
export function chooseSplitKeys({ earlier, later }: Samples, parts: number): readonly Uint8Array[] {
  if (Math.min(earlier.length, later.length) < SAMPLES_MIN) return [];
  const sorted = earlier.map(({ first }) => first).sort(compareBytes);
  const partMin = later.length / parts / 2;
  const keys: Uint8Array[] = [];
  let rest = later;
  let divided = 0;
  for (let part = 1; part < parts; part += 1) {
    const key = sorted[Math.floor((part * sorted.length) / parts)];
    if (key === undefined) break;
    const left = rest.filter(({ last }) => compareBytes(last, key) < 0);
    const right = rest.filter(({ first }) => compareBytes(first, key) >= 0);
    const across = rest.length - left.length - right.length;
    if (Math.min(left.length, right.length) < partMin) continue;
    if (divided + across > DIVIDED_SHARE_MAX * later.length) continue;
    keys.push(key);
    rest = right;
    divided += across;
  }
  return keys;
}

/** The key that occurs most often, if it has a large share. For a batch, its lowest key counts. */
export function findHotKey(samples: readonly KeySpan[]): Uint8Array | undefined {
  if (samples.length < SAMPLES_MIN) return undefined;
  const sorted = samples.map(({ first }) => first).sort(compareBytes);
  let hot: Uint8Array | undefined;
  let countMin = Math.ceil(HOT_KEY_SHARE * sorted.length);
  for (const [at, key] of sorted.entries()) {
    for (let last = sorted[at + countMin - 1]; last && equalBytes(last, key);) {
      hot = key;
      countMin += 1;
      last = sorted[at + countMin - 1];
    }
  }
  return hot;
}

/** Why `chooseSplitKeys` has found no key. */
export function explainNoKeys({ earlier, later }: Samples): SplitObstacle {
  const points = later.map(({ first }) => ({ first, last: first }));
  if (chooseSplitKeys({ earlier, later: points }, 2).length > 0) return 'wide-batches';
  const hotKey = findHotKey(later);
  if (hotKey === undefined) return 'moving-keys';
  return isReserved(hotKey) ? 'keyspace' : 'hot-key';
}
