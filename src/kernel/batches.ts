// What makes several writes a batch: a bounded number of them, each of another key. The gates
// refuse anything else in words for users; a command that says otherwise is none
// (`shard/kv/commands.ts`).

import { must } from './assert.ts';
import { describeBytes } from './bytes.ts';
import { BytesMap } from './bytes-map.ts';
import type { BatchResult, KeyWrite, WriteResult } from './kv-types.ts';

export const BATCH_WRITES_MAX = 1024;
const KEY_BYTES_SHOWN = 64;

/** The first key that stands there a second time. */
export function repeatedKey(writes: readonly KeyWrite[]): Uint8Array | undefined {
  const seen = new BytesMap<true>();
  return writes.find(({ key }) => {
    const isRepeated = seen.get(key) === true;
    seen.set(key, true);
    return isRepeated;
  })?.key;
}

/** For people. A key may be long, and stands in a header where gRPC tells of it. */
export function describeKey(key: Uint8Array): string {
  return key.length <= KEY_BYTES_SHOWN
    ? describeBytes(key)
    : `${describeBytes(key.subarray(0, KEY_BYTES_SHOWN))}...`;
}

/** A single write is a batch of one, and its answer that of the only one. */
export function onlyResult({ applied, results }: BatchResult): WriteResult {
  const only = must(results[0], 'A write has a result');
  return { applied, existed: only.existed, version: only.version };
}

/** All keys and values together. */
export function bytesOf(writes: readonly KeyWrite[]): number {
  return writes.reduce(
    (sum, write) => sum + write.key.length + (write.type === 'put' ? write.value.length : 0),
    0,
  );
}
