// The JSON input and output of a load generator. MatrixKV's generator is main.ts. etcd's is the Go
// program in bench/systems/etcd-programs, which can also target MatrixKV over HTTP and gRPC. Both
// print the line `measuring` after the warm-up, and their result as the last line.

import type { Latencies } from './latencies.ts';

export interface Workload {
  /**
   * `point` reads or writes one key, `scan` reads consecutive keys, and `batch` writes consecutive
   * keys atomically. `increment` always adds to the same key, and only MatrixKV's generator has it.
   * `update` and `list` are kube-apiserver's, and need etcd's API. Each page of a list counts.
   */
  readonly operation: 'point' | 'scan' | 'batch' | 'increment' | 'update' | 'list';
  /** The fraction of point operations that are reads, from 0 to 1. */
  readonly getShare: number;
  /** If true, a few keys get most of the load. Otherwise the distribution is uniform. */
  readonly isZipfian: boolean;
  /** The number of keys in a scan, a batch or a page. */
  readonly size: number;
}

export interface KeySpace {
  readonly keys: number;
  readonly valueBytes: number;
}

export interface LoadPlan extends KeySpace, Omit<Workload, 'operation'> {
  /** `fill` writes every key once. Only MatrixKV's generator reports a result for it. */
  readonly operation: Workload['operation'] | 'fill';
  /** The first key that `fill` writes. The earlier keys already exist. */
  readonly firstKey?: number;
  readonly endpoints: readonly string[];
  /** Each client runs one operation at a time. */
  readonly clients: number;
  readonly warmupMs: number;
  readonly measureMs: number;
}

export interface LoadResult {
  /** The length of the measurement window. Operations that complete within it are counted. */
  readonly seconds: number;
  /** The load generator's own CPU time in the window. */
  readonly cpuSeconds: number;
  /** Covers successful operations only. */
  readonly latencies: Latencies;
  readonly failures: number;
  /** The message of one of the failures, or empty. */
  readonly failureSample: string;
}
