// What Node.js is told when it runs a node: whoever starts one, on a laptop or in a container,
// passes these.

const FLAGS = {
  /**
   * Room for young objects, in MiB. With little of it, what a busy node has in flight is copied
   * again and again: 16 give a twentieth more calls. A busy node takes three times this of memory.
   */
  'max-semi-space-size': 8,
  /**
   * So much may be added to what is alive before everything is looked through again. V8 by itself
   * allows 30 to 300 %, and the less the busier a node is: under large values it looked through all
   * of it five times a second.
   */
  'heap-growing-percent': 100,
} as const;

export const RUNTIME_FLAGS = Object.entries(FLAGS).map(([name, value]) => `--${name}=${value}`);
