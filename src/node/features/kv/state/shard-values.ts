// The keys of one shard and their counters, as its state machine reads and writes them.

import { isUpdate } from '../../../../lib/api/kv/batches.ts';
import type {
  BatchEntry,
  BatchedResult,
  Lifetime,
  Precondition,
} from '../../../../lib/api/kv/kv-types.ts';
import { assert } from '../../../../lib/kernel/assert.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { ApplyBatch } from '../../../core/shard/model/state-machine.ts';
import { dataKey, timerKey } from '../../../core/storage/keys.ts';
import type { RecordReader, WriteBuffer } from '../../../core/storage/write-buffer.ts';
import type { ShardClock } from '../../machine/shard-clock.ts';
import type { Timers } from './expiry/timers.ts';
import type { History } from './history/history.ts';
import { decodeValue, encodeValue, type StoredValue } from './record.ts';
import type { MovedKey } from './resizing/moved-keys.ts';
import { ShardCounters, type ShardSize } from './shard-counters.ts';
import { type Evaluated, evaluateUpdate, isTooLongToIncrement } from './updates/updates.ts';
import { metadataOf, type ValueMetadata, type ValueMetadataCache } from './value-metadata-cache.ts';

/** The replicated counters of a shard. All parts of a split inherit the version counter. */
export interface KvCounters extends ShardSize {
  /** At least the version of every key. Each change of the values or the locks raises it. */
  readonly lastVersion: number;
}

/** An entry of a batch, with the state of its key before the batch. */
export interface FoundKey extends Evaluated {
  readonly current: ValueMetadata | undefined;
  readonly conditionHeld: boolean;
}

export interface ShardValuesOptions {
  readonly records: WriteBuffer;
  readonly metadata: ValueMetadataCache;
  readonly clock: Pick<ShardClock, 'timestamp' | 'hasPassed'>;
  readonly timers: Timers;
  readonly history: History;
}

/** Learns of each changed key, and of the version counter at that time. It is not replicated. */
export interface ChangeListener {
  onChange(key: Uint8Array, lastVersion: number): void;
}

export class ShardValues {
  /** Removed when the state is replaced, because it would miss those changes. */
  listener: ChangeListener | undefined;
  readonly size = new ShardCounters();
  readonly #metadata: ValueMetadataCache;
  readonly #options: ShardValuesOptions;
  #lastVersion = 0;
  #deletedBytes = 0;

  constructor(options: ShardValuesOptions) {
    this.#options = options;
    this.#metadata = options.metadata;
  }

  get counters(): KvCounters {
    const { sizeBytes, keys } = this.size;
    return {
      lastVersion: this.#lastVersion,
      sizeBytes: Math.max(0, sizeBytes),
      keys: Math.max(0, keys),
    };
  }

  get exactKeys(): number | undefined {
    return this.size.accuracy === 'exact' ? this.size.keys : undefined;
  }

  get lastVersion(): number {
    return this.#lastVersion;
  }

  takeDeletedBytes(): number {
    const bytes = this.#deletedBytes;
    this.#deletedBytes = 0;
    return bytes;
  }

  /** Drops the cached metadata, because the engine has another state. */
  reset(lastVersion: number): void {
    this.listener = undefined;
    this.clearCache();
    this.#lastVersion = lastVersion;
  }

  clearCache(): void {
    this.#metadata.clear();
  }

  nextVersion(): number {
    this.#lastVersion += 1;
    return this.#lastVersion;
  }

  raiseVersion(to: number): void {
    this.#lastVersion = Math.max(this.#lastVersion, to);
  }

  metadataOf(key: Uint8Array, batch: RecordReader): ValueMetadata | undefined {
    const cached = this.#metadata.get(key);
    if (cached !== undefined) return cached;
    const stored = this.#read(key, batch);
    return stored && metadataOf(stored);
  }

  /** Evaluates the preconditions and updates, and writes nothing. */
  find(writes: readonly BatchEntry[], batch: ApplyBatch): readonly FoundKey[] {
    return writes.map((write): FoundKey => {
      const current = this.metadataOf(write.key, batch);
      if (write.type === 'delete' && write.sweep !== undefined) {
        const { boundVersion } = write.sweep;
        // Only a key that was written again stores the version under which its lease lists it.
        const isBound =
          current?.version === boundVersion ||
          (current !== undefined && this.#read(write.key, batch)?.boundVersion === boundVersion);
        return { write, current, conditionHeld: isBound };
      }
      const conditionHeld = holds(write.precondition, current);
      if (!isUpdate(write)) return { write, current, conditionHeld };
      const update = isTooLongToIncrement(write, current?.valueBytes ?? 0)
        ? ({ write, failure: 'not-a-number' } as const)
        : evaluateUpdate(write, current && this.#read(write.key, batch));
      const isAbsentTouch = write.type === 'touch' && current === undefined;
      return { ...update, current, conditionHeld: conditionHeld && !isAbsentTouch };
    });
  }

  /** Executes the puts and deletes under one version, whatever their preconditions. */
  writeAll(found: readonly FoundKey[], version: number): void {
    for (const one of found) this.#write(one, version);
  }

  /** Deletes updated keys that are overdue. `expire` skips locked keys, and locks can recur. */
  expireKept(found: readonly FoundKey[], batch: RecordReader): void {
    for (const { write, kept } of found) {
      if (kept?.deadline === undefined || !this.#options.clock.hasPassed(kept.deadline)) continue;
      const current = this.metadataOf(write.key, batch);
      if (current !== undefined) this.delete(write.key, this.nextVersion(), current, true);
    }
  }

  put(key: Uint8Array, stored: StoredValue, current: ValueMetadata | undefined): void {
    assert(stored.version <= this.#lastVersion, 'The version counter must cover each written key');
    this.listener?.onChange(key, this.#lastVersion);
    this.#store(key, stored, current);
    const { history } = this.#options;
    const { version, value } = stored;
    if (history.state.isKept) history.add({ type: 'put', key, value, version });
  }

  /** Stores a key of a merged shard. The key does not change, so watchers see no event. */
  adopt({ key, value, version, isLeased, boundVersion, ttlMs }: MovedKey): void {
    const deadline = this.#options.clock.timestamp + ttlMs;
    const lifetime =
      ttlMs > 0 ? { deadline } : isLeased && { isLeased, ...(boundVersion && { boundVersion }) };
    this.#store(key, { version, value, ...lifetime }, undefined);
  }

  #store(key: Uint8Array, stored: StoredValue, current: ValueMetadata | undefined): void {
    if (current !== undefined) this.size.add(-1, -key.length - current.valueBytes);
    this.size.add(1, key.length + stored.value.length);
    const { records, timers } = this.#options;
    const engineKey = dataKey(key);
    records.put(engineKey, encodeValue(engineKey, stored));
    this.#metadata.put(key, metadataOf(stored));
    const { deadline } = stored;
    if (deadline !== undefined) timers.set(timerKey(key), deadline);
    else if (current?.deadline !== undefined) timers.delete(timerKey(key));
  }

  delete(
    key: Uint8Array,
    version: number,
    current: Omit<ValueMetadata, 'version'>,
    isExpired = false,
  ): void {
    this.listener?.onChange(key, this.#lastVersion);
    const freedBytes = key.length + current.valueBytes;
    this.size.add(-1, -freedBytes);
    this.#deletedBytes += freedBytes;
    const { records, timers, history } = this.#options;
    records.delete(dataKey(key));
    this.#metadata.delete(key);
    if (current.deadline !== undefined) timers.delete(timerKey(key));
    if (!history.state.isKept) return;
    history.add({ type: 'delete', key, value: EMPTY, version, ...(isExpired && { isExpired }) });
  }

  /** A TTL counts from the last timestamp, which the leader took after the request had arrived. */
  storedValue(put: Lifetime & { readonly value: Uint8Array }, version: number): StoredValue {
    const { value, ttlMs, lease } = put;
    if (ttlMs !== undefined)
      return { version, value, deadline: this.#options.clock.timestamp + ttlMs };
    return lease === undefined ? { version, value } : { version, value, isLeased: true };
  }

  #read(key: Uint8Array, batch: RecordReader): StoredValue | undefined {
    const engineKey = dataKey(key);
    const record = this.#options.records.get(engineKey, batch);
    return record && decodeValue(engineKey, record);
  }

  #write({ write, current, kept }: FoundKey, version: number): void {
    if (write.type === 'put') {
      const stored = this.storedValue(write, version);
      this.put(write.key, kept ? { ...stored, ...kept } : stored, current);
    }
    if (write.type === 'delete' && current !== undefined)
      this.delete(write.key, version, current, write.sweep?.isExpired);
  }
}

/** `version` is that of the batch, or undefined if the batch has not been applied. */
export function resultOfKey(found: FoundKey, version: number | undefined): BatchedResult {
  const { write, current, conditionHeld, value, failure } = found;
  const written = write.type === 'check' ? undefined : version;
  const result = {
    conditionHeld,
    existed: current !== undefined,
    version: written ?? current?.version ?? 0,
  };
  if (failure !== undefined) return { ...result, failure };
  return value === undefined ? result : { ...result, value };
}

/** Whether the entry lets its batch be applied. */
export function isApplicable(entry: Pick<BatchedResult, 'conditionHeld' | 'failure'>): boolean {
  return entry.conditionHeld && entry.failure === undefined;
}

/** Whether the precondition holds for the current value. */
function holds(
  precondition: Precondition | undefined,
  current: ValueMetadata | undefined,
): boolean {
  switch (precondition?.type) {
    case undefined:
      return true;
    case 'absent':
      return current === undefined;
    case 'present':
      return current !== undefined;
    case 'version':
      return current?.version === precondition.version;
  }
}
