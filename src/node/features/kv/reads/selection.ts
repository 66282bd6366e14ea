// The keys that a read covers in one shard, whether they exist or not.

import { EMPTY, type KeyRange, toMapKey } from '../../../../lib/kernel/bytes.ts';

/** Either keys or a range. */
export interface Selection {
  readonly keys: readonly Uint8Array[];
  readonly range?: KeyRange | undefined;
}

export function firstKeyOf({ keys, range }: Selection): Uint8Array {
  return range?.start ?? keys[0] ?? EMPTY;
}

/** Tests keys in the form of `toMapKey`, which sorts like the bytes and retains no buffer. */
export function matcherOf({ keys, range }: Selection): (key: string) => boolean {
  if (range === undefined) {
    const wanted = new Set(keys.map(toMapKey));
    return (key) => wanted.has(key);
  }
  const [start, end] = [toMapKey(range.start), toMapKey(range.end)];
  return (key) => key >= start && (end === '' || key < end);
}
