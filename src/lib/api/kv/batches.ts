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
import type { RangeCheck } from './reads.ts';

export const BATCH_WRITES_MAX = 16_384;
/** Every node has the memory for a batch of this size, and its results need no extra weight. */
export const SMALL_BATCH_WRITES_MAX = 1024;
const KEY_BYTES_SHOWN = 64;
/** A shard stores 256 KiB of a session's results, and a session spans a total weight of 4,096. */
const RESULT_BYTES_PER_WEIGHT = 64;
/** The result of an entry has flags, and in a rejected batch also a version. */
const RESULT_BYTES = { applied: 1, rejected: 9 };

/** What a type of entry needs and costs. A type without its row in `KINDS` does not compile. */
interface EntryKind<Entry> {
  /** The permissions that the caller needs on the key. */
  readonly access: readonly ('read' | 'write')[];
  readonly writesValue: boolean;
  /** The weight that the entry's result adds to its batch's base of 1 (`sessionWeightOf`). */
  readonly resultWeight: number;
  /** The size without the key. */
  bytes(entry: Entry): number;
}

const WRITE = { access: ['write'], writesValue: true, resultWeight: 0 } as const;

const KINDS: { readonly [Entry in BatchEntry as Entry['type']]: EntryKind<Entry> } = {
  put: {
    ...WRITE,
    bytes: ({ value, lease }) => value.length + (lease?.name.length ?? 0),
  },
  delete: { ...WRITE, writesValue: false, bytes: () => 0 },
  check: { ...WRITE, access: ['read'], writesValue: false, bytes: () => 0 },
  touch: { ...WRITE, bytes: ({ padding = 0 }) => padding },
  increment: {
    // An increment needs `read` too, because its result reveals the value.
    access: ['write', 'read'],
    writesValue: true,
    resultWeight: 1 / 4,
    bytes: () => 0,
  },
};

export function kindOf({ type }: BatchEntry): EntryKind<BatchEntry> {
  return KINDS[type];
}

/** Total size of the keys, values and lease names. */
export function bytesOf(writes: readonly BatchEntry[]): number {
  return writes.reduce((sum, write) => sum + write.key.length + kindOf(write).bytes(write), 0);
}

export function writesValue(write: BatchEntry): boolean {
  return kindOf(write).writesValue;
}

/** A batch with large results counts as several writes of a session. */
export function sessionWeightOf(writes: readonly BatchEntry[], checksRanges = false): number {
  const weight = Math.floor(writes.reduce((sum, write) => sum + kindOf(write).resultWeight, 1));
  if (writes.length <= SMALL_BATCH_WRITES_MAX) return weight;
  const mayBeRejected =
    checksRanges || writes.some((write) => isUpdate(write) || write.precondition !== undefined);
  const bytes = writes.length * RESULT_BYTES[mayBeRejected ? 'rejected' : 'applied'];
  return weight + Math.ceil(bytes / RESULT_BYTES_PER_WEIGHT);
}

/** The first key that occurs twice. */
export function repeatedKey(writes: readonly Pick<BatchEntry, 'key'>[]): Uint8Array | undefined {
  const seen = new BytesMap<true>();
  return writes.find(({ key }, index) => {
    seen.set(key, true);
    return seen.size === index;
  })?.key;
}

/** Formats a key for an error message. Truncates it, because gRPC sends messages in a header. */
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
export function describeRejection(
  { results }: BatchResult,
  entries: readonly (BatchEntry | RangeCheck)[] = [],
): string {
  const at = results.findIndex(({ conditionHeld }) => !conditionHeld);
  const now =
    entries[at]?.type === 'check-range'
      ? 'the range has changed'
      : describeVersion(results[at]?.version ?? 0);
  return `Nothing was written because the precondition of write ${at + 1} failed: ${now}`;
}

/** A single write runs as a batch of one. This extracts its result. */
export function onlyResult({ applied, results }: BatchResult): WriteResult {
  const only = must(results[0], 'A write must have a result');
  return { applied, existed: only.existed, version: only.version };
}

/** Whether the entry's effect depends on what the key holds: its value, or its lifetime. */
export function isUpdate(write: BatchEntry): boolean {
  if (write.type === 'put') return write.keepTtl === true;
  return write.type === 'increment' || write.type === 'touch';
}

/** The fields of a batch entry that identify its key and its lease. */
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
