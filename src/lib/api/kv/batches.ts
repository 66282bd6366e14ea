// A batch is a bounded number of writes to distinct keys. The APIs reject any other batch with an
// error for the user, and `kv/state/commands.ts` treats such a command as invalid.

import { must } from '../../kernel/assert.ts';
import { describeBytes, type KeyRange } from '../../kernel/bytes.ts';
import { BytesMap } from '../../kernel/bytes-map.ts';
import {
  type BatchEntry,
  type BatchResult,
  describeVersion,
  type WriteResult,
} from './kv-types.ts';
import { isSameLease, type LeaseId } from './lease-id.ts';

export const BATCH_WRITES_MAX = 1024;
const KEY_BYTES_SHOWN = 64;

/** The first key that occurs twice. */
export function repeatedKey(writes: readonly Pick<BatchEntry, 'key'>[]): Uint8Array | undefined {
  const seen = new BytesMap<true>();
  return writes.find(({ key }, index) => {
    seen.set(key, true);
    return seen.size === index;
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

export function describeKeyRange({ start, end }: KeyRange): string {
  const first = start.length === 0 ? 'the start' : describeKey(start);
  return `from ${first} to ${end.length === 0 ? 'the end' : describeKey(end)}`;
}

/** Names the first failed precondition of a batch that was not applied. */
export function describeRejection({ results }: BatchResult): string {
  const at = results.findIndex(({ conditionHeld }) => !conditionHeld);
  const now = describeVersion(results[at]?.version ?? 0);
  return `Nothing was written because the precondition of write ${at + 1} failed: ${now}`;
}

/** A single write runs as a batch of one. This extracts its result. */
export function onlyResult({ applied, results }: BatchResult): WriteResult {
  const only = must(results[0], 'A write must have a result');
  return { applied, existed: only.existed, version: only.version };
}

/** Total size of the keys, values and lease names. */
export function bytesOf(writes: readonly BatchEntry[]): number {
  return writes.reduce((sum, write) => {
    if (write.type === 'touch') return sum + write.key.length + (write.padding ?? 0);
    if (write.type !== 'put') return sum + write.key.length;
    return sum + write.key.length + write.value.length + (write.lease?.name.length ?? 0);
  }, 0);
}

/** Whether the entry is a put with a TTL or a lease. */
export function hasLifetime(write: BatchEntry): boolean {
  return write.type === 'put' && (write.ttlMs !== undefined || write.lease !== undefined);
}

/** Whether the entry's effect depends on what the key holds: its value, or its lifetime. */
export function isUpdate(write: BatchEntry): boolean {
  if (write.type === 'put') return write.keepTtl === true;
  return write.type === 'increment' || write.type === 'touch';
}

/** Whether the entry stores a value. */
export function writesValue({ type }: BatchEntry): boolean {
  return type !== 'delete' && type !== 'check';
}

/** A batch entry, or whatever stands for one. */
interface MaybeLeased {
  readonly key: Uint8Array;
  readonly lease?: LeaseId;
}

/** The lease of the first entry that has one. */
export function leaseOf(writes: readonly MaybeLeased[]): LeaseId | undefined {
  return writes.find(({ lease }) => lease !== undefined)?.lease;
}

/** True unless two entries name different leases. */
export function haveOneLease(writes: readonly MaybeLeased[]): boolean {
  const first = leaseOf(writes);
  return first === undefined || writes.every(({ lease = first }) => isSameLease(lease, first));
}
