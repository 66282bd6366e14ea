// Chooses the keys at which a shard is split.

import { compareBytes } from '../../../../lib/kernel/bytes.ts';
import type { SplitPart } from '../../../core/shard/model/state-machine.ts';
import { SPLIT_PARTS_MAX } from '../../../core/shard/split.ts';
import type { ShardSize } from '../state/shard-counters.ts';

/** A key and its size, from the leader's scan for split keys. */
export interface KeySize {
  readonly key: Uint8Array;
  readonly bytes: number;
}

export type PlannedPart = Pick<SplitPart, 'end' | 'sizeBytes' | 'keys'>;

/** Chooses split keys from a scan of the shard in ascending key order. */
export interface Planner {
  add(entry: KeySize): void;
  /** Empty if the shard cannot be split. */
  parts(): readonly PlannedPart[];
}

/**
 * Splits at the given keys, which must be ascending and inside the shard, and measures the parts.
 */
export class KeyPlanner implements Planner {
  readonly #cuts: readonly Uint8Array[];
  readonly #parts: PlannedPart[] = [];
  #sizeBytes = 0;
  #keys = 0;

  constructor(cuts: readonly Uint8Array[]) {
    this.#cuts = cuts;
  }

  add(entry: KeySize): void {
    for (;;) {
      const cut = this.#cuts[this.#parts.length];
      if (cut === undefined || compareBytes(entry.key, cut) < 0) break;
      this.#cut(cut);
    }
    this.#sizeBytes += entry.bytes;
    this.#keys += 1;
  }

  parts(): readonly PlannedPart[] {
    for (const cut of this.#cuts.slice(this.#parts.length)) this.#cut(cut);
    return this.#parts;
  }

  #cut(end: Uint8Array): void {
    this.#parts.push({ end, sizeBytes: this.#sizeBytes, keys: this.#keys });
    this.#sizeBytes = 0;
    this.#keys = 0;
  }
}

/**
 * Splits a shard evenly, at existing keys, into parts of at most about `targetBytes`. If the last
 * key holds most of the data, the shard is split before that key, so that a growing range always
 * splits. A single key at the very start of its shard cannot be split off. A shard that measures
 * less than the target is not split, because its size counter is an estimate after a split and an
 * overestimate must not fragment it.
 */
export class SplitPlanner implements Planner {
  readonly #start: Uint8Array;
  readonly #targetBytes: number;
  readonly #stepBytes: number;
  readonly #parts: PlannedPart[] = [];
  #measuredBytes = 0;
  #sizeBytes = 0;
  #keys = 0;
  #last: KeySize | undefined;

  constructor(shard: {
    readonly start: Uint8Array;
    readonly sizeBytes: number;
    readonly targetBytes: number;
  }) {
    const count = Math.min(
      SPLIT_PARTS_MAX + 1,
      Math.max(2, Math.ceil(shard.sizeBytes / shard.targetBytes)),
    );
    this.#start = shard.start;
    this.#targetBytes = shard.targetBytes;
    this.#stepBytes = Math.ceil(shard.sizeBytes / count);
  }

  get measuredBytes(): number {
    return this.#measuredBytes;
  }

  /** Keys must be added in ascending order. */
  add(entry: KeySize): void {
    this.#measuredBytes += entry.bytes;
    if (this.#sizeBytes >= this.#stepBytes && this.#parts.length < SPLIT_PARTS_MAX) {
      this.#cut(entry.key);
    }
    this.#sizeBytes += entry.bytes;
    this.#keys += 1;
    this.#last = entry;
  }

  parts(): readonly PlannedPart[] {
    const last = this.#last;
    if (this.#measuredBytes < this.#targetBytes) return [];
    if (this.#parts.length > 0 || last === undefined) return this.#parts;
    if (compareBytes(last.key, this.#start) === 0) return [];
    const sizeBytes = this.#sizeBytes - last.bytes;
    return [{ end: last.key, sizeBytes, keys: this.#keys - 1 }];
  }

  #cut(end: Uint8Array): void {
    this.#parts.push({ end, sizeBytes: this.#sizeBytes, keys: this.#keys });
    this.#sizeBytes = 0;
    this.#keys = 0;
  }
}

/** Splits off as few of the first keys as are needed for the rest to be within the limits. */
export class TailPlanner implements Planner {
  /** What must be split off. */
  readonly #excess: ShardSize;
  readonly #head = { sizeBytes: 0, keys: 0 };
  #part: PlannedPart | undefined;
  #isDone = false;

  constructor(size: ShardSize, max: ShardSize) {
    this.#excess = { sizeBytes: size.sizeBytes - max.sizeBytes, keys: size.keys - max.keys };
  }

  /** If the last key alone exceeds the limit, the rest consists of that key. */
  add({ key, bytes }: KeySize): void {
    if (this.#isDone) return;
    const head = this.#head;
    if (head.keys > 0) this.#part = { ...head, end: key };
    this.#isDone = head.sizeBytes >= this.#excess.sizeBytes && head.keys >= this.#excess.keys;
    head.sizeBytes += bytes;
    head.keys += 1;
  }

  parts(): readonly PlannedPart[] {
    return this.#part === undefined ? [] : [this.#part];
  }
}
