// The V8 flags for a node process. `mkv server`, `mkv local` and the image all pass them.

const FLAGS = {
  /**
   * The size of a young-generation semi-space, in MiB. A small one makes the GC copy a busy node's
   * in-flight objects repeatedly. 16 MiB would give 5% more throughput, but a busy node uses three
   * times this size in memory.
   */
  'max-semi-space-size': 8,
  /**
   * How far the heap may grow beyond the live objects before the next full GC. By default V8 allows
   * 30% to 300%, and less on a busier node: with large values it ran five full GCs per second.
   */
  'heap-growing-percent': 100,
} as const;

export const RUNTIME_FLAGS = Object.entries(FLAGS).map(([name, value]) => `--${name}=${value}`);
