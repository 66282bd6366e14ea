// The interface through which a checking workload calls one node of the system under test.

import type { MatrixError } from '../kernel/errors.ts';
import type { Random } from '../kernel/random.ts';
import type { Action, Result } from './history.ts';

export interface CheckedCall {
  readonly key: string;
  readonly action: Action;
  readonly timeoutMs: number;
}

export interface CheckedScan {
  /** The scan covers all keys with this prefix. */
  readonly prefix: string;
  readonly isReverse: boolean;
  readonly limit: number;
  /** The cursor returned with the previous page. */
  readonly next: string | undefined;
  readonly timeoutMs: number;
}

export interface CheckedPage {
  readonly items: readonly CheckedItem[];
  /** Undefined on the last page. */
  readonly next: string | undefined;
}

export interface CheckedItem {
  readonly key: string;
  readonly value: string;
  readonly version: number;
}

/**
 * A missing key and a failed precondition are normal results. Every other failure throws a
 * MatrixError, whose outcome indicates whether a write may have been applied. A call must act as
 * one operation however often it is retried: without a session, retrying a write with unknown
 * outcome could apply it twice.
 */
export interface CheckedNode {
  readonly name: string;
  perform(call: CheckedCall): Promise<Result>;
  scan(scan: CheckedScan): Promise<CheckedPage>;
}

/** Tracks the nodes and which of them are currently worth calling. */
export interface NodeSource {
  /** Picks a random node. Returns undefined while no node is known to respond. */
  pick(random: Random): CheckedNode | undefined;
  /** Reports the outcome of a call. `error` is undefined on success. */
  report(node: CheckedNode, error: MatrixError | undefined): void;
}
