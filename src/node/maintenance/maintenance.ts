// The background jobs of a data node that call other stores.

import { fork, type Random } from '../../kernel/random.ts';
import { ConsistencyChecker, type ConsistencyCheckerOptions } from '../consistency-check/consistency-checker.ts';
import { createHashCaller } from '../consistency-check/hash-calls.ts';
import { Merger, type MergerOptions } from '../kv/resizing/merger.ts';
import { StaleReplicas } from '../stale-replicas/stale-replicas.ts';

export interface MaintenanceOptions extends Omit<MergerOptions, 'stale'> {
  readonly random: Random;
  readonly checks: Pick<ConsistencyCheckerOptions, 'hashes' | 'intervalMs' | 'isUrgent'>;
}

export class Maintenance {
  readonly stale: StaleReplicas;
  readonly #jobs: readonly { start(): void; close(): void }[];

  constructor(options: MaintenanceOptions) {
    const stale = new StaleReplicas(options);
    const checker = new ConsistencyChecker({
      ...options,
      ...options.checks,
      random: fork(options.random),
      caller: createHashCaller(options),
    });
    this.stale = stale;
    this.#jobs = [stale, checker, new Merger({ ...options, stale })];
  }

  start(): void {
    for (const job of this.#jobs) job.start();
  }

  close(): void {
    for (const job of this.#jobs) job.close();
  }
}
