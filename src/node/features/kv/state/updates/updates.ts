// An update is a write that depends on what its key holds: an increment, a touch, or a put that
// keeps the lifetime. The state machine turns each into a put, which locks and watchers know.

import {
  COUNTER_BYTES_MAX,
  isInCounterRange,
  parseCounter,
} from '../../../../../lib/api/kv/counters.ts';
import type { BatchEntry, KeyIncrement, KeyPut } from '../../../../../lib/api/kv/kv-types.ts';
import { utf8, view } from '../../../../../lib/kernel/bytes.ts';
import type { StoredLifetime, StoredValue } from '../record.ts';
import type { CounterOutcome } from './counter-codec.ts';

/** A write with its update resolved. For an increment, it includes the outcome. */
export interface Evaluated extends CounterOutcome {
  /** A put, unless the update cannot be applied. */
  readonly write: BatchEntry;
  /** What a put with `keepTtl` keeps. */
  readonly kept?: StoredLifetime;
}

/** A touch may rewrite this many bytes more than its padding. */
const UNPADDED_BYTES = 256;

export function evaluateUpdate(write: BatchEntry, stored: StoredValue | undefined): Evaluated {
  if (write.type === 'increment') return increment(write, stored);
  if (stored !== undefined && write.type === 'touch') {
    const { key, ttlMs } = write;
    return { write: { type: 'put', key, value: stored.value, ...(ttlMs && { ttlMs }) } };
  }
  return write.type === 'put' ? keepLifetime(write, stored) : { write };
}

/** Rejects a long value without reading it, or a small batch could read a thousand large ones. */
export function isTooLongToIncrement({ type }: BatchEntry, valueBytes: number): boolean {
  return type === 'increment' && valueBytes > COUNTER_BYTES_MAX;
}

/**
 * The log entry of a touch is about as large as the value that it rewrites. All limits on memory
 * and disk count log bytes, so a short log could otherwise make a replica write gigabytes at once.
 */
export function touchPadding(valueBytes: number): number {
  return valueBytes > UNPADDED_BYTES ? valueBytes : 0;
}

export function isPaddedFor(padding: number, valueBytes: number): boolean {
  return valueBytes <= padding + UNPADDED_BYTES;
}

function increment(write: KeyIncrement, stored: StoredValue | undefined): Evaluated {
  const before = stored === undefined ? 0n : parseCounter(view(stored.value).toString());
  if (before === undefined) return { write, failure: 'not-a-number' };
  const { key, by, ttlMs } = write;
  const value = before + by;
  if (!isInCounterRange(value)) return { write, failure: 'overflow' };
  const put = { type: 'put', key, value: utf8(String(value)) } as const;
  if (stored === undefined) return { write: ttlMs ? { ...put, ttlMs } : put, value };
  return { ...keepLifetime(put, stored), value };
}

/** The put has `keepTtl` only if there is something to keep. */
function keepLifetime({ key, value }: KeyPut, stored: StoredValue | undefined): Evaluated {
  const write = { type: 'put', key, value } as const;
  const kept = stored && lifetimeToKeep(stored);
  return kept === undefined ? { write } : { write: { ...write, keepTtl: true }, kept };
}

function lifetimeToKeep(stored: StoredValue): StoredLifetime | undefined {
  const { deadline, isLeased, version, boundVersion = version } = stored;
  return deadline === undefined ? isLeased && { isLeased, boundVersion } : { deadline };
}
