// Keys and values are buffers outside of the JavaScript heap. V8 begins to look for those that
// nobody needs any more when 64 MiB were added to what was left the last time. By then a node that
// is written large values takes 80 to 95 MB for them, of which it needs 20. This lets V8 begin
// earlier: that makes 50 to 65 MB, and no more collections than before, as they find more at once.

import { getHeapStatistics } from 'node:v8';

const MIB = 1024 * 1024;
/** What may be added in place of that. */
const GROWTH_BYTES_MAX = 20 * MIB;
/** So many written bytes leave several times as much behind. */
const LOOK_BYTES = MIB;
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
 * Wants to be told of all bytes that are written to the log, and of pages of large values. What
 * other reads leave behind goes with the young objects, and needs none of this.
 */
export function collectBuffersEarly(memory = V8): (writtenBytes: number) => void {
  let lowest = memory.bytes();
  /** What there was when V8 was told, until it is through. */
  let told: number | undefined;
  let written = 0;
  return (writtenBytes) => {
    written += writtenBytes;
    if (written < LOOK_BYTES) return;
    written = 0;
    const bytes = memory.bytes();
    if (told !== undefined && bytes <= told - STEP_BYTES) {
      lowest = bytes;
      told = undefined;
    }
    lowest = Math.min(lowest, bytes);
    if (bytes < (told === undefined ? lowest + GROWTH_BYTES_MAX : told + STEP_BYTES)) return;
    told = bytes;
    memory.collect();
  };
}
