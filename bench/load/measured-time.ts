// The time in which operations count, and what became of them.

import { performance } from 'node:perf_hooks';
import { pause } from '../../test/process/until.ts';
import { LatencyCounts } from './latencies.ts';
import type { LoadPlan, LoadResult } from './load-plan.ts';

export class MeasuredTime {
  readonly #latencies = new LatencyCounts();
  readonly #firstEnd = Promise.withResolvers<void>();
  #isNow = false;
  #hasBegun = false;
  #failures = 0;
  #failureSample = '';

  /** The warm-up is over. */
  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** False before it and after it. */
  get isNow(): boolean {
    return this.#isNow;
  }

  succeeded(milliseconds: number): void {
    this.#latencies.add(milliseconds);
    this.#firstEnd.resolve();
  }

  failed(sample: string): void {
    this.#failures += 1;
    this.#failureSample = sample;
    this.#firstEnd.resolve();
  }

  /** Begins after the warm-up, which is told to who started this process. */
  async pass(plan: LoadPlan): Promise<LoadResult> {
    await pause(plan.warmupMs);
    console.log('measuring');
    return await this.during(async () => {
      await pause(plan.measureMs);
      // Operations that are slower than the plan is long still have a rate.
      await this.#firstEnd.promise;
    });
  }

  /** As long as this work takes. */
  async during(work: () => Promise<unknown>): Promise<LoadResult> {
    const start = performance.now();
    const cpuBefore = process.cpuUsage();
    this.#hasBegun = true;
    this.#isNow = true;
    await work();
    this.#isNow = false;
    const { user, system } = process.cpuUsage(cpuBefore);
    return {
      seconds: (performance.now() - start) / 1_000,
      cpuSeconds: (user + system) / 1e6,
      latencies: this.#latencies.list(),
      failures: this.#failures,
      failureSample: this.#failureSample,
    };
  }
}
