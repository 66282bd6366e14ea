// Measures the CPU time of the main thread in synchronous steps. The time of the simulated stores
// between the steps does not count.

import { setImmediate } from 'node:timers/promises';

export class StepMeter {
  totalMs = 0;
  longestMs = 0;
  #startedAt = 0;

  /** Measures work that does not yield to the event loop, except through `pause`. */
  async measure<Result>(work: () => Result | Promise<Result>): Promise<Result> {
    this.#startedAt = cpuMs();
    const result = await work();
    this.#endStep();
    return result;
  }

  /** Stands for a wait for the network, which ends one step and begins the next. */
  async pause(): Promise<void> {
    this.#endStep();
    await setImmediate();
    this.#startedAt = cpuMs();
  }

  #endStep(): void {
    const ms = cpuMs() - this.#startedAt;
    this.totalMs += ms;
    this.longestMs = Math.max(this.longestMs, ms);
  }
}

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}
