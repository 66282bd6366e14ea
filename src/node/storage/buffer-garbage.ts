// Keys and values are buffers outside of the JavaScript heap. V8 goes through all of the heap for
// every 64 MiB of them, however large that heap may become: too late for a node that is given
// little memory, and far too often for one that has plenty. Each gets what suits it.

import { getHeapStatistics, setFlagsFromString } from 'node:v8';

const MIB = 1024 * 1024;
/** V8 allows so much by itself on machines and in containers from 2 GiB on. */
const LARGE_HEAP_BYTES = 1024 * MIB;
/** The version that has the flags below. Others would complain of them. */
const V8_WITH_GLOBAL_LIMIT = '14.';
/** What may be added to the buffers that are alive where memory is short. */
const GROWTH_BYTES_MAX = 20 * MIB;
/** So many written bytes leave several times as much behind. */
const CHECK_INTERVAL_BYTES = MIB;
/** So much more while V8 is at work, and it is told to hurry; so much less, and it is through. */
const STEP_BYTES = 4 * MIB;
const V8_GROWTH_BYTES = 64 * MIB;

export interface BufferMemory {
  bytes(): number;
  /** Begins to look for garbage, or hurries where that has begun. */
  collect(): void;
}

const V8: BufferMemory = {
  bytes: () => getHeapStatistics().external_memory,
  collect: () => {
    // A buffer counts when it is made. Nobody writes into this one, so that it takes no memory.
    try {
      new ArrayBuffer(V8_GROWTH_BYTES).transfer(0);
    } catch {
      // The system may give no address for it: then V8 looks when it does by itself.
    }
  },
};

/**
 * With memory to spare buffers count as part of the heap, and are collected when both together have
 * grown. Otherwise they are collected early, by what is returned.
 */
export function paceBufferCollection(v8Version: string): (writtenBytes: number) => void {
  const hasLargeHeap = getHeapStatistics().heap_size_limit >= LARGE_HEAP_BYTES;
  if (!hasLargeHeap || !v8Version.startsWith(V8_WITH_GLOBAL_LIMIT)) {
    return collectBuffersEarly();
  }
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  // As the heap may (`runtime-flags.ts`). By itself V8 allows buffers 1.3 times what is alive.
  setFlagsFromString('--external-memory-max-growing-factor=2');
  return () => {};
}

/**
 * Wants to be told of all bytes that are written to the log, and of pages of large values. What
 * other reads leave behind goes with the young objects, and needs none of this.
 */
export function collectBuffersEarly(memory = V8): (writtenBytes: number) => void {
  let lowest = memory.bytes();
  /** What there was when V8 was told, until it is through. */
  let bytesAtRequest: number | undefined;
  let written = 0;
  return (writtenBytes) => {
    written += writtenBytes;
    if (written < CHECK_INTERVAL_BYTES) return;
    written = 0;
    const bytes = memory.bytes();
    if (bytesAtRequest !== undefined && bytes <= bytesAtRequest - STEP_BYTES) {
      lowest = bytes;
      bytesAtRequest = undefined;
    }
    lowest = Math.min(lowest, bytes);
    if (
      bytes <
      (bytesAtRequest === undefined ? lowest + GROWTH_BYTES_MAX : bytesAtRequest + STEP_BYTES)
    )
      return;
    bytesAtRequest = bytes;
    memory.collect();
  };
}
