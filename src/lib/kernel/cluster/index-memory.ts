// How much memory the indexes of a store's replicas may take, and how that allowance is divided.

const MIB = 1024 * 1024;

/** Any replica may use this part. The rest is reserved, in equal shares for each. */
export const SHARED_PART = 2 / 3;
/** Beyond this part, Prophet moves replicas away, shortly before writes would be rejected. */
export const CROWDED_PART = 0.6;

/** What a small node needs without any index. Its caches and budgets grow with its memory. */
const NODE_BYTES = 256 * MIB;
const ALLOWANCE_BYTES_MIN = 32 * MIB;
/** Without a limit, other nodes or programs may share the machine. */
const MACHINE_PART = 1 / 4;
const ASSUMED_BYTES_MIN = 1024 * MIB;

export interface ProcessMemory {
  /** Undefined if the process has no limit. */
  readonly limitBytes: number | undefined;
  readonly machineBytes: number;
  readonly heapBytes: number;
}

/**
 * Half of what is available, so that a node can still start after deletes have added their
 * tombstones, or with somewhat less memory. The heap counts because it holds a part of each index.
 */
export function indexAllowance({ limitBytes, machineBytes, heapBytes }: ProcessMemory): number {
  const assumedBytes = Math.max(machineBytes * MACHINE_PART, ASSUMED_BYTES_MIN);
  const memoryBytes = Math.min(limitBytes ?? assumedBytes, machineBytes);
  const availableBytes = Math.min(memoryBytes - NODE_BYTES, heapBytes);
  return Math.max(Math.floor(availableBytes / 2 / MIB) * MIB, ALLOWANCE_BYTES_MIN);
}
