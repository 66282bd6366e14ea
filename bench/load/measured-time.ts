// The measurement window, and the results of the operations that complete within it.

import { performance } from 'node:perf_hooks';
import { pause } from '../../test/harness/until.ts';
import { LatencyCounts } from './latencies.ts';
import type { LoadPlan, LoadResult } from './load-plan.ts';

export class MeasuredTime {
  readonly #latencies = new LatencyCounts();
  readonly #firstEnd = Promise.withResolvers<void>();
  #isNow = false;
  #hasBegun = false;
  #failures = 0;
  #failureSample = '';

  /** True once the warm-up has ended. */
  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** True only during the window. */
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

  /** Waits for the warm-up, reports its end to the parent process, and then measures. */
  async pass(plan: LoadPlan): Promise<LoadResult> {
    await pause(plan.warmupMs);
    console.log('measuring');
    return await this.during(async () => {
      await pause(plan.measureMs);
      // Wait for at least one operation, so that very slow operations still yield a rate.
      await this.#firstEnd.promise;
    });
  }

  /** Keeps the window open while `work` runs. */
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
