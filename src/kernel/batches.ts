// A batch is a bounded number of writes to distinct keys. The APIs reject any other batch with an
// error for the user, and `shard/kv/commands.ts` treats such a command as invalid.

import { must } from './assert.ts';
import { describeBytes } from './bytes.ts';
import { BytesMap } from './bytes-map.ts';
import type { BatchResult, KeyWrite, WriteResult } from './kv-types.ts';

export const BATCH_WRITES_MAX = 1024;
const KEY_BYTES_SHOWN = 64;

/** The first key that occurs twice. */
export function repeatedKey(writes: readonly KeyWrite[]): Uint8Array | undefined {
  const seen = new BytesMap<true>();
  return writes.find(({ key }) => {
    const isRepeated = seen.get(key) === true;
    seen.set(key, true);
    return isRepeated;
  })?.key;
}

/**
 * Formats a key for an error message. Long keys are truncated because gRPC sends it in a header.
 */
export function describeKey(key: Uint8Array): string {
  return key.length <= KEY_BYTES_SHOWN
    ? describeBytes(key)
    : `${describeBytes(key.subarray(0, KEY_BYTES_SHOWN))}...`;
}

/** A single write runs as a batch of one. This extracts its result. */
export function onlyResult({ applied, results }: BatchResult): WriteResult {
  const only = must(results[0], 'A write must have a result');
  return { applied, existed: only.existed, version: only.version };
}

/** Total size of the keys and values. */
export function bytesOf(writes: readonly KeyWrite[]): number {
  return writes.reduce(
    (sum, write) => sum + write.key.length + (write.type === 'put' ? write.value.length : 0),
    0,
  );
}
