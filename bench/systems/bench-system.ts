// A store that is measured: three members on empty disks, each a process of its own, and a load
// generator that speaks its language.

import type { Started } from '../../test/process/started-processes.ts';
import type { LoadPlan } from '../load/load-plan.ts';

export const MEMBERS = 3;

export interface BenchSystem {
  readonly name: string;
  readonly version: string;
  /** Resolves when all members serve. */
  start(): Promise<RunningSystem>;
}

export interface RunningSystem {
  /** Of the members. */
  readonly pids: readonly number[];
  startLoad(plan: Omit<LoadPlan, 'endpoints'>): Started;
  /** Ends the members and removes what they stored. */
  close(): Promise<void>;
}

/** Whom the load in Go asks. By default the leader of etcd, and all nodes of MatrixKV. */
export const ASKED = ['leader', 'all'] as const;
export type Asked = (typeof ASKED)[number];
