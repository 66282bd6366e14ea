// A system under test: three members on empty disks, each in its own process, and a load generator
// for its protocol.

import type { Started } from '../../test/harness/started-processes.ts';
import type { LoadPlan } from '../load/load-plan.ts';

export const MEMBERS = 3;

export interface BenchSystem {
  readonly name: string;
  readonly version: string;
  /** Resolves when all members are serving. */
  start(): Promise<RunningSystem>;
}

export interface RunningSystem {
  /** The process ids of the members. */
  readonly pids: readonly number[];
  /** The addresses for the system's own client library. */
  readonly endpoints: readonly string[];
  startLoad(plan: Omit<LoadPlan, 'endpoints'>): Started;
  /** Stops the members and deletes their data. */
  close(): Promise<void>;
}

/** The targets of the Go load generator. The defaults are etcd's leader and all MatrixKV nodes. */
export const ASKED = ['leader', 'all'] as const;
export type Asked = (typeof ASKED)[number];

/** Directories with tls.crt, tls.key and ca.crt. */
export type Certificates = Readonly<Record<'node' | 'user', string>>;

/** How the Go load generator reaches the members. */
export interface Access {
  /** With `etcd`, it uses clientv3 for both systems, and each client calls all members in turn. */
  readonly api?: 'http' | 'grpc' | 'etcd';
  readonly ask?: Asked | undefined;
  /** With them, all connections use TLS, and both ends present a certificate. */
  readonly certificates?: Certificates | undefined;
}
