// How much memory the indexes of a store's replicas may take, and how that allowance is divided.

const MIB = 1024 * 1024;

/** Any replica may use this fraction of the allowance. The rest is reserved in equal shares. */
export const SHARED_PART = 2 / 3;
/** Above this fraction of the allowance, Prophet moves replicas away before writes are rejected. */
export const CROWDED_PART = 0.6;

/** The memory of a small node without indexes. A node with more memory has larger caches. */
const NODE_BYTES = 256 * MIB;
const ALLOWANCE_BYTES_MIN = 32 * MIB;
/** The fraction of the machine that a process without a memory limit assumes it may use. */
const MACHINE_PART = 1 / 4;
const ASSUMED_BYTES_MIN = 1024 * MIB;

export interface ProcessMemory {
  /** Undefined if the process has no limit. */
  readonly limitBytes: number | undefined;
  readonly machineBytes: number;
  readonly heapBytes: number;
}

/**
 * Allows half of the available memory, so that a node can still start after deletes have added
 * tombstones, or with somewhat less memory. The heap limit counts because indexes use the heap.
 */
export function indexAllowance({ limitBytes, machineBytes, heapBytes }: ProcessMemory): number {
  const assumedBytes = Math.max(machineBytes * MACHINE_PART, ASSUMED_BYTES_MIN);
  const memoryBytes = Math.min(limitBytes ?? assumedBytes, machineBytes);
  const availableBytes = Math.min(memoryBytes - NODE_BYTES, heapBytes);
  return Math.max(Math.floor(availableBytes / 2 / MIB) * MIB, ALLOWANCE_BYTES_MIN);
}
