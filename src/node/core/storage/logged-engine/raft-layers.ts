// The Raft state in the WAL, held in memory as one layer per segment. A layer moves to the database
// only when its segment is about to be reused. By then Raft log truncation has usually removed most
// of its entries.

import { assert } from '../../../../lib/kernel/assert.ts';
import { EMPTY, unshared } from '../../../../lib/kernel/bytes.ts';
import { isLogKey } from '../keys.ts';
import { DELETED } from '../merged-scan.ts';
import type { SegmentLog } from '../segment-log/segment-log.ts';
import { SortedMap } from '../sorted-map.ts';
import type { LoggedWrite } from './write-codec.ts';

interface Layer {
  /** The first record of the layer's segment. */
  readonly first: number;
  readonly records: SortedMap;
}

// The limits below count bytes in units of a regular segment, because some files are larger.

/** The number of segments whose entries stay out of the database, unless space is short. */
const SEGMENTS_MIN = 4;
/**
 * The most segments whose entries stay out of the database. Many busy shards need that many until
 * each has truncated its log.
 */
export const SEGMENTS_MAX = 16;
/** Between the limits, segments are released if their live data fits in this part of a segment. */
const LEFT_SHARE_MAX = 1 / 8;
/**
 * The fraction of the free space that a checkpoint may copy from live segments to the database,
 * which writes the entries twice before the WAL can release them.
 */
const COPY_SHARE_MAX = 1 / 4;

/** True if the WAL should keep no unneeded file, because deletes need the space. */
export function isSpaceShort(freeBytes: number, segmentBytes: number): boolean {
  return freeBytes < SEGMENTS_MIN * segmentBytes;
}

/** A value in these layers is newer than the database's value for the same key. */
export class RaftLayers {
  /** Oldest first. */
  readonly #layers: Layer[] = [];

  get bytes(): number {
    return this.#layers.reduce((sum, { records }) => sum + records.bytes, 0);
  }

  /** Newest first. */
  records(): SortedMap[] {
    return this.#layers.map(({ records }) => records).reverse();
  }

  /** Returns undefined if the WAL has no record of this key. */
  get(key: Uint8Array): Uint8Array | undefined {
    return valueIn(this.#layers, key);
  }

  /**
   * Retains the keys and values. `segment` is the first record of the segment that holds this
   * write. `isInState` is false if the database lacks the state that was written with it. The
   * write's `forget` operations are then ignored, because those entries are still needed.
   */
  apply(
    { operations }: LoggedWrite,
    { segment, isInState }: { readonly segment: number; readonly isInState: boolean },
  ): void {
    const records = this.#layerOf(segment);
    for (const { type, key, value } of operations) {
      // An entry shares its memory with the Raft log.
      if (type === 'put' && isLogKey(key)) records.set(key, value);
      else if (type === 'put') records.set(unshared(key), unshared(value));
      else if (type === 'delete') records.set(unshared(key), DELETED);
      else if (isInState) for (const layer of this.#layers) layer.records.delete(key);
    }
  }

  #layerOf(segment: number): SortedMap {
    const newest = this.#layers.at(-1);
    if (newest?.first === segment) return newest.records;
    assert(newest === undefined || newest.first < segment, 'WAL segments must be applied in order');
    const records = new SortedMap();
    this.#layers.push({ first: segment, records });
    return records;
  }

  /**
   * Selects the layers to release. Returns the records that must first move to the database, and
   * the first WAL record that is needed afterwards. The newest layer always stays.
   */
  outgrown(
    log: Pick<SegmentLog, 'segmentBytes' | 'bytesFrom' | 'isRetired'>,
    freeBytes: number,
  ): Outgrown | undefined {
    const { segmentBytes } = log;
    const copyBytesMax = freeBytes * COPY_SHARE_MAX;
    const keptMin = isSpaceShort(freeBytes, segmentBytes) ? 0 : SEGMENTS_MIN;
    let leftBytes = 0;
    const count = this.#layers.findIndex(({ first, records }, at) => {
      if (at === this.#layers.length - 1) return true;
      const kept = log.bytesFrom(first) / segmentBytes;
      // Retired segments leave in small checkpoints, because nothing waits for them.
      const isSmall = leftBytes < segmentBytes;
      leftBytes += records.bytes;
      if (isSmall && leftBytes <= copyBytesMax && log.isRetired(first)) return false;
      const isInUse = leftBytes > segmentBytes * LEFT_SHARE_MAX;
      return isInUse ? kept <= SEGMENTS_MAX || leftBytes > copyBytesMax : kept <= keptMin;
    });
    const next = this.#layers[count]?.first;
    if (count <= 0 || next === undefined) return undefined;
    return { records: this.#oldest(count), count, next };
  }

  /** All layers merged into one. */
  flat(): SortedMap {
    return this.#oldest(this.#layers.length);
  }

  #oldest(count: number): SortedMap {
    const records = new SortedMap();
    for (const [at, layer] of this.#layers.slice(0, count).entries()) {
      const newer = this.#layers.slice(at + 1);
      for (const { key, value } of layer.records.from(EMPTY)) {
        if (valueIn(newer, key) === undefined) records.set(key, value);
      }
    }
    return records;
  }

  /** Call after the database has stored the records of these layers. */
  drop({ count }: Outgrown): void {
    assert(count < this.#layers.length, 'The newest WAL segment must not be released');
    this.#layers.splice(0, count);
  }
}

export interface Outgrown {
  readonly records: SortedMap;
  readonly count: number;
  readonly next: number;
}

function valueIn(layers: readonly Layer[], key: Uint8Array): Uint8Array | undefined {
  for (let at = layers.length - 1; at >= 0; at -= 1) {
    const value = layers[at]?.records.get(key);
    if (value !== undefined) return value;
  }
  return undefined;
}
