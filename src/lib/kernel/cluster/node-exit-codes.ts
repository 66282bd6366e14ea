// The exit codes of a node. The exit message is for people; supervisors use these codes and never
// have to parse text.

import { type ErrorCode, MatrixError, type MatrixErrorOptions } from '../errors.ts';

export const NODE_EXIT_CODES = {
  stopped: 0,
  failed: 1,
  usage: 2,
  /** The store was decommissioned. A restart cannot help: the node needs an empty disk. */
  storeRemoved: 3,
  /**
   * The cluster was recovered without this disk (ADR 0017), so the plan must be applied to it
   * first. The disk may hold the last copy of some data: never treat this as `storeRemoved`.
   */
  leftBehind: 4,
  /**
   * The data directory belongs to another cluster or node. This is a configuration error, and the
   * data is intact.
   */
  foreign: 5,
  /** A Prophet member restarted with an empty disk, and may have voted before (ADR 0008). */
  forgottenMember: 6,
  /** The database is corrupt. Other nodes have its data, unless it held the last replica. */
  damaged: 7,
} as const;

/** A problem with the data directory that no restart can fix. */
export type DiskFault = 'foreign' | 'forgottenMember' | 'damaged';

const ERROR_CODE_OF: Readonly<Record<DiskFault, ErrorCode>> = {
  foreign: 'INVALID_ARGUMENT',
  forgottenMember: 'PRECONDITION_FAILED',
  damaged: 'INTERNAL',
};

/** Carries the fault, because error codes such as `INTERNAL` are too general to identify it. */
export class DiskFaultError extends MatrixError {
  readonly fault: DiskFault;

  constructor(fault: DiskFault, text: string, options: MatrixErrorOptions = {}) {
    super(ERROR_CODE_OF[fault], text, options);
    this.fault = fault;
  }
}

/** The exit code for the error that stopped a node. */
export function nodeExitCodeOf(error: unknown): number {
  if (error instanceof DiskFaultError) return NODE_EXIT_CODES[error.fault];
  const code = error instanceof MatrixError ? error.code : undefined;
  if (code === 'STORE_REMOVED') return NODE_EXIT_CODES.storeRemoved;
  return code === 'LEFT_BEHIND' ? NODE_EXIT_CODES.leftBehind : NODE_EXIT_CODES.failed;
}
