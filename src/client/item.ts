// The argument and result types of the client, and their validation.

import { inspect, types } from 'node:util';
import { isInCounterRange } from '../lib/api/kv/counters.ts';
import { TTL_MS_MAX } from '../lib/api/kv/kv-limits.ts';
import type {
  BatchEntry,
  KeyIncrement,
  KeyTouch,
  KeyWrite,
  Lifetime,
  Precondition,
  RemainingLifetime,
  ScanRequest,
} from '../lib/api/kv/kv-types.ts';
import { type LeaseId, parseLeaseId } from '../lib/api/kv/lease-id.ts';
import { EMPTY, type KeyRange, prefixEnd, utf8, view } from '../lib/kernel/bytes.ts';
import { invalid } from '../lib/kernel/errors.ts';
import { rejectMisnamedBounds } from './misnamed-fields.ts';
import { checkFields, isPassedBack, markItemValue, WRITE_CALLS } from './write-options.ts';

export interface CallOptions {
  /** The timeout in milliseconds, including retries. Defaults to the client's `timeoutMs`. */
  readonly timeoutMs?: number;
  /** Aborts the call with CANCELLED. A write that was already sent may still be applied. */
  readonly signal?: AbortSignal;
}

/**
 * A key or value. A string is encoded as UTF-8. Do not modify a Uint8Array until the call has
 * completed.
 */
export type Bytes = string | Uint8Array;

/** When a key is deleted automatically. Set at most one field. A later put replaces it. */
export interface LifetimeOptions {
  /** The key is deleted no earlier than this many milliseconds after the call. */
  readonly ttlMs?: number | undefined;
  /** The key is deleted when this lease ends: a lease, or its id. */
  readonly lease?: { readonly id: string } | string | undefined;
  /** The key keeps its TTL or lease. The put rejects with NOT_FOUND if the key is absent. */
  readonly keepTtl?: boolean | undefined;
}

/** A key with its value and version. It shares no memory with other items. */
export class Item {
  readonly key: Uint8Array;
  /** Empty if the scan used `keysOnly`. */
  readonly value: Uint8Array;
  /** Increases with every write of the key. Pass it to `compareAndSet`. */
  readonly version: number;
  /** The approximate time until the key expires, if it has a TTL. */
  declare readonly ttlMs?: number;
  /** Set if the key is deleted when its lease ends. */
  declare readonly isLeased?: true;

  constructor(item: { key: Uint8Array; value: Uint8Array; version: number } & RemainingLifetime) {
    this.key = ownCopy(item.key);
    this.value = markItemValue(ownCopy(item.value), item.version);
    this.version = item.version;
    if (item.ttlMs !== undefined) this.ttlMs = item.ttlMs;
    if (item.isLeased === true) this.isLeased = true;
  }

  /** The key decoded as UTF-8. */
  get name(): string {
    return view(this.key).toString('utf8');
  }

  /** The value decoded as UTF-8. */
  get text(): string {
    return view(this.value).toString('utf8');
  }
}

/** All keys, those with a prefix, or those from `start` (inclusive) to `end` (exclusive). */
export type Range =
  | { readonly prefix?: Bytes; readonly start?: never; readonly end?: never }
  | { readonly prefix?: never; readonly start?: Bytes; readonly end?: Bytes };

/**
 * The range for `deleteRange`. Unlike in a scan, empty or missing bounds are rejected, because they
 * are an easy mistake. Use `{ all: true }` to delete every key.
 */
export type DeletedRange =
  | (Range & { readonly all?: never })
  | { readonly all: true; readonly prefix?: never; readonly start?: never; readonly end?: never };

export interface ScanFields {
  /** The maximum number of items to return. Default: no limit. */
  readonly limit?: number;
  /** Return the items in descending key order. */
  readonly reverse?: boolean;
  /** Return empty values. */
  readonly keysOnly?: boolean;
}

/** One write in a batch. */
export type Write = {
  readonly key: Bytes;
  /** Write only if the key is absent, present, or at exactly this version. */
  readonly onlyIf?: Precondition | undefined;
} & (
  | ({ readonly type: 'put'; readonly value: Bytes } & LifetimeOptions)
  | { readonly type: 'delete' }
);

/** A condition on a key that the batch does not write. */
export interface Check {
  readonly type: 'check';
  readonly key: Bytes;
  readonly onlyIf: Precondition;
}

export interface IncrementFields {
  /** May be negative or 0. Default: 1. */
  readonly by?: number | bigint | undefined;
  /** The TTL of a key that the increment creates. An existing key keeps its TTL or lease. */
  readonly ttlMs?: number | undefined;
}

/** An increment in a batch. */
export interface Increment extends IncrementFields {
  readonly type: 'increment';
  readonly key: Bytes;
}

export interface TouchOptions extends CallOptions {
  /** The new TTL, which replaces a TTL or lease. With null, the key becomes permanent. */
  readonly ttlMs: number | null;
  /** Write only if the key is at exactly this version. */
  readonly onlyIf?: Precondition | undefined;
}

/**
 * Throws INVALID_ARGUMENT unless given a string or bytes. JavaScript callers can pass anything.
 *
 * Copies the bytes, because a call that has timed out may still be in a socket buffer while the
 * caller reuses the memory.
 */
export function toValueBytes(bytes: Bytes): Uint8Array {
  if (typeof bytes === 'string') return utf8(bytes);
  // `instanceof` fails under test runners whose global Uint8Array comes from another realm.
  if (types.isUint8Array(bytes)) return new Uint8Array(bytes);
  throw invalid(`${describe(bytes)} is not a valid key or value: use a string or a Uint8Array`);
}

/** Like `toValueBytes`, but rejects lone surrogates: distinct keys would encode identically. */
export function toBytes(key: Bytes): Uint8Array {
  if (typeof key !== 'string' || key.isWellFormed()) return toValueBytes(key);
  throw invalid(
    `${describe(key)} is not a valid key: it has a lone surrogate, such as half an emoji`,
  );
}

/** Like `toValueBytes`, for bytes that are never returned. A pooled Buffer is cheaper. */
function toValue(bytes: Bytes): Uint8Array {
  return types.isUint8Array(bytes) ? Buffer.from(bytes) : toValueBytes(bytes);
}

/** Throws INVALID_ARGUMENT for NaN and other types, because comparisons with them fail silently. */
export function toNumber(name: string, value: number): number {
  if (typeof value === 'number' && !Number.isNaN(value)) return value;
  throw invalid(`${name} is ${describe(value)}, but must be a number`);
}

/** Throws INVALID_ARGUMENT for a negative limit, which other libraries take as no limit. */
export function toLimit(limit = Number.POSITIVE_INFINITY): number {
  if (toNumber('limit', limit) >= 0) return Math.floor(limit);
  throw invalid(`limit is ${limit}, but must not be negative: omit it for no limit`);
}

/** Throws INVALID_ARGUMENT for other types, because the text 'false' would count as true. */
export function toFlag(name: string, value: boolean | undefined): boolean | undefined {
  if (value === undefined || typeof value === 'boolean') return value;
  throw invalid(`${name} is ${describe(value)}, but must be true or false`);
}

/** Throws INVALID_ARGUMENT for an invalid write or check. */
export function toBatchEntry(entry: Write | Check | Increment): BatchEntry {
  if (entry?.type === 'increment') {
    checkFields(entry, WRITE_CALLS.increment);
    return toIncrement(entry.key, entry);
  }
  checkFields(Object(entry), entry?.type === 'put' ? WRITE_CALLS.putEntry : WRITE_CALLS.otherEntry);
  if (entry?.type !== 'check') return toKeyWrite(entry);
  if ('value' in entry) throw invalid('A check cannot compare a value: check its version instead');
  return { type: 'check', key: toBytes(entry.key), precondition: toPrecondition(entry.onlyIf) };
}

/** Throws INVALID_ARGUMENT for an invalid amount or TTL. */
export function toIncrement(key: Bytes, { by = 1, ttlMs }: IncrementFields): KeyIncrement {
  const isValid = typeof by === 'bigint' ? isInCounterRange(by) : Number.isSafeInteger(by);
  if (!isValid)
    throw invalid(`by is ${describe(by)}, but must be a safe integer, or a bigint of 64 bits`);
  return { type: 'increment', key: toBytes(key), by: BigInt(by), ...toLifetime({ ttlMs }) };
}

/** Throws INVALID_ARGUMENT without `ttlMs`, because an unset variable must not remove a TTL. */
export function toTouch(key: Bytes, options: TouchOptions): KeyTouch {
  const { ttlMs, onlyIf } = Object(options) as Partial<TouchOptions>;
  if (ttlMs === undefined) throw invalid('touch needs ttlMs: set it to null to remove the TTL');
  const condition = onlyIf === undefined ? {} : { precondition: toPrecondition(onlyIf) };
  return {
    type: 'touch',
    key: toBytes(key),
    ...condition,
    ...toLifetime({ ttlMs: ttlMs ?? undefined }),
  };
}

/** Throws INVALID_ARGUMENT for an invalid write. */
export function toKeyWrite(write: Write): KeyWrite {
  const type = write?.type;
  if (type !== 'put' && type !== 'delete') {
    const remedy =
      "use { type: 'put', key, value }, { type: 'delete', key }, { type: 'increment', key } or { type: 'check', key, onlyIf }";
    throw invalid(`${describe(write)} is not a valid write: ${remedy}`);
  }
  const { key, onlyIf } = write;
  const condition = onlyIf === undefined ? {} : { precondition: toPrecondition(onlyIf) };
  const bytes = toBytes(key);
  if (write.type === 'delete') return { type: 'delete', key: bytes, ...condition };
  const put = { type: 'put', key: bytes, value: toValue(write.value), ...condition } as const;
  const lifetime = toLifetime(write);
  return lifetime === undefined ? put : { ...put, ...lifetime };
}

/** Throws INVALID_ARGUMENT for an invalid TTL or lease. Returns undefined if there is neither. */
export function toLifetime(options: LifetimeOptions): Lifetime | undefined {
  const { ttlMs, lease, keepTtl } = options;
  if (keepTtl) {
    if (ttlMs === undefined && lease === undefined) return { keepTtl: true };
    throw invalid('A put with keepTtl takes neither ttlMs nor a lease');
  }
  if (lease === undefined) {
    return ttlMs === undefined ? undefined : { ttlMs: toTtl(ttlMs, { min: 1, max: TTL_MS_MAX }) };
  }
  if (ttlMs !== undefined) throw invalid('A put takes either ttlMs or a lease, but not both');
  return { lease: toLeaseId(lease) };
}

/** Throws INVALID_ARGUMENT unless the TTL is a whole number within the bounds. */
export function toTtl(ttlMs: number, { min, max }: { min: number; max: number }): number {
  if (Number.isInteger(ttlMs) && ttlMs >= min && ttlMs <= max) return ttlMs;
  throw invalid(`ttlMs is ${describe(ttlMs)}, but must be a whole number from ${min} to ${max}`);
}

/** Throws INVALID_ARGUMENT unless given a lease or its id. */
export function toLeaseId(lease: { readonly id: string } | string): LeaseId {
  const id = typeof lease === 'string' ? lease : lease?.id;
  if (typeof id === 'string') return parseLeaseId(id);
  throw invalid(`${describe(lease)} is not a valid lease: use the result of grant(), or its id`);
}

/** Throws INVALID_ARGUMENT for an invalid condition, instead of writing unconditionally. */
function toPrecondition(condition: Precondition): Precondition {
  const type = condition?.type;
  const isValid =
    type === 'version'
      ? Number.isSafeInteger(condition.version) && condition.version >= 0
      : type === 'absent' || type === 'present';
  if (isValid && !hasIgnoredField(condition)) return condition;
  const remedy = "use { type: 'absent' }, { type: 'present' } or { type: 'version', version }";
  throw invalid(`${describe(condition)} is not a valid condition: ${remedy}`);
}

/** Whether a field would be silently ignored. The fields of an item or a result are allowed. */
function hasIgnoredField(condition: Precondition): boolean {
  if (isPassedBack(condition)) return false;
  return Object.entries(condition).some(([name, value]) => {
    if (value === undefined || ['type', 'applied', 'existed'].includes(name)) return false;
    if (name !== 'version') return true;
    return condition.type === 'present' || (condition.type === 'absent' && value !== 0);
  });
}

/** Throws INVALID_ARGUMENT for an invalid range, which must not select all keys. */
export function toKeyRange(range: Range): KeyRange {
  if (typeof range !== 'object' || range === null || types.isUint8Array(range)) {
    throw invalid(`${describe(range)} is not a valid range: use { prefix } or { start, end }`);
  }
  const { prefix, start, end } = range;
  if (prefix === undefined) {
    rejectMisnamedBounds(range);
    return { start: toBytes(start ?? EMPTY), end: toBytes(end ?? EMPTY) };
  }
  if (start !== undefined || end !== undefined) {
    throw invalid('A range takes either a prefix or start and end, but not both');
  }
  const bytes = toBytes(prefix);
  return { start: bytes, end: prefixEnd(bytes) };
}

/** The limit applies to all pages together, and may be infinite. */
export function toScanRequest(options: Range & ScanFields): ScanRequest {
  const { limit, reverse = false, keysOnly = false } = options;
  return { ...toKeyRange(options), limit: toLimit(limit), reverse, keysOnly };
}

/** Throws INVALID_ARGUMENT for a range that may be unbounded by mistake. */
export function toDeletedRange(range: DeletedRange): KeyRange {
  const remedy = "use { prefix: 'user:' }, { start, end }, or { all: true } for every key";
  if (typeof range !== 'object' || range === null) {
    throw invalid(`${describe(range)} is not a valid range to delete: ${remedy}`);
  }
  checkFields(range, WRITE_CALLS.deleteRange);
  const bounds = (['prefix', 'start', 'end'] as const).filter((name) => name in range);
  const empty = bounds.find((name) => !range[name]?.length);
  if (empty !== undefined) {
    throw invalid(`The ${empty} of the range to delete is empty: ${remedy}`);
  }
  if ((range.all === true) === bounds.length > 0) {
    const text = range.all === true ? 'both bounds and all keys' : 'no bounds';
    throw invalid(`The range to delete has ${text}: ${remedy}`);
  }
  return toKeyRange(range);
}

/**
 * Received bytes are views of a frame, and small Buffers are views of a pool, so a retained view
 * would keep all of that alive. A Buffer stays a Buffer, because programs may use its methods.
 */
export function ownCopy(bytes: Uint8Array): Uint8Array {
  if (!Buffer.isBuffer(bytes)) return bytes.slice();
  const copy = Buffer.alloc(bytes.length);
  copy.set(bytes);
  return copy;
}

/** Describes a value briefly, whatever its size. */
function describe(value: unknown): string {
  return inspect(value, {
    depth: 0,
    maxArrayLength: 3,
    maxStringLength: 20,
    breakLength: Infinity,
  });
}
