// Paces the garbage collection of keys and values, which are buffers outside the JavaScript heap.
// V8 runs a full GC for every 64 MiB of them, regardless of the heap limit. That is too late for a
// node with little memory and far too often for a node with plenty, so each gets its own strategy.

import { getHeapStatistics, setFlagsFromString } from 'node:v8';

const MIB = 1024 * 1024;
/** V8's default heap limit reaches this on machines and in containers with at least 2 GiB. */
const LARGE_HEAP_BYTES = 1024 * MIB;
/** The V8 version that has the flags below. Other versions would print an error. */
const V8_WITH_GLOBAL_LIMIT = '14.';
/** The allowed growth above the live buffers when memory is limited. */
const GROWTH_BYTES_MAX = 20 * MIB;
/** The allowed growth in a restore with ample memory. With 20 MiB, GCs took a third of the CPU. */
const RESTORE_GROWTH_BYTES_MAX = 64 * MIB;
/** Check after this many written bytes, which produce several times as much garbage. */
const CHECK_INTERVAL_BYTES = MIB;
/** During a GC, growth by this much triggers another request, and a drop shows that it is done. */
const STEP_BYTES = 4 * MIB;
const V8_GROWTH_BYTES = 64 * MIB;

export interface BufferMemory {
  bytes(): number;
  /** Starts a GC, or speeds up the one in progress. */
  collect(): void;
}

const V8: BufferMemory = {
  bytes: () => getHeapStatistics().external_memory,
  collect: () => {
    // V8 counts a buffer when it is allocated. This one is never written, so it uses no memory.
    try {
      new ArrayBuffer(V8_GROWTH_BYTES).transfer(0);
    } catch {
      // The allocation can fail for lack of address space. V8 then collects on its own schedule.
    }
  },
};

/** The returned callback triggers early collections, unless the heap limit is large. */
export function paceBufferCollection(v8Version: string): (writtenBytes: number) => void {
  return collectBuffersWithHeap(v8Version) ? () => {} : collectBuffersEarly();
}

/**
 * Like `paceBufferCollection`, but for the data of a restore, and only if the heap limit is large.
 * That garbage would otherwise drive the node to a peak that depends on how long the restore runs.
 */
export function paceRestoreCollection(v8Version: string): (restoredBytes: number) => void {
  if (!collectBuffersWithHeap(v8Version)) return () => {};
  return collectBuffersEarly(V8, RESTORE_GROWTH_BYTES_MAX);
}

/**
 * With a large heap limit, makes V8 count buffers as part of the heap and collect when their sum
 * has grown. Returns false if it changed nothing.
 */
export function collectBuffersWithHeap(v8Version: string): boolean {
  const hasLargeHeap = getHeapStatistics().heap_size_limit >= LARGE_HEAP_BYTES;
  if (!hasLargeHeap || !v8Version.startsWith(V8_WITH_GLOBAL_LIMIT)) return false;
  setFlagsFromString('--external-memory-accounted-in-global-limit');
  // The same factor as for the heap (`runtime-flags.ts`). V8's default for buffers is 1.3.
  setFlagsFromString('--external-memory-max-growing-factor=2');
  return true;
}

/**
 * Call the returned function for all bytes written to the WAL and for scan pages of large values.
 * Garbage from other reads is freed by minor GCs and need not be reported.
 */
export function collectBuffersEarly(
  memory = V8,
  growthBytesMax = GROWTH_BYTES_MAX,
): (writtenBytes: number) => void {
  let lowest = memory.bytes();
  /** Buffer memory at the last GC request. Undefined once that GC has finished. */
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
      bytes < (bytesAtRequest === undefined ? lowest + growthBytesMax : bytesAtRequest + STEP_BYTES)
    )
      return;
    bytesAtRequest = bytes;
    memory.collect();
  };
}
