// Runs the clients and tracks how well each node serves them. Each client calls one node at a time,
// at its own pace. simulated-client.ts chooses the calls.

import { must } from '../../../src/lib/kernel/assert.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance, fork, type Random } from '../../../src/lib/kernel/random.ts';
import type { Target } from '../world/targets.ts';
import { type ClientOptions, SimulatedClient } from './simulated-client.ts';

export interface WorkloadOptions extends ClientOptions {
  readonly random: Random;
  readonly targets: readonly Target[];
  readonly clients: number;
  /** Longest pause of a client between two calls. */
  readonly pauseMsMax: number;
  /** Keeps the values of two clusters distinct. */
  readonly valuePrefix?: string | undefined;
  /** Called with any error that a service must not throw, which indicates a bug. */
  readonly onBug: (error: unknown) => void;
  /** Called with each outcome, for the trace. */
  readonly onEnding?: (line: string) => void;
}

/** How a client continues after a call. */
interface Pace {
  /** The number of calls to make without a pause. */
  readonly atOnce: number;
  /** If set, the client retries the last call on any node except this one. */
  readonly again?: string;
}

const CALM: Pace = { atOnce: 0 };
const BURST_CALLS = 25;

export class Workload {
  readonly #options: WorkloadOptions;
  readonly #streaks = new Map<string, number>();
  #processes = 0;
  #values = 0;
  #isStopped = false;
  #clientsRunning = 0;

  constructor(options: WorkloadOptions) {
    this.#options = options;
  }

  start(): void {
    for (let client = 0; client < this.#options.clients; client += 1) {
      this.#clientsRunning += 1;
      this.#runClient(fork(this.#options.random))
        .catch((error: unknown) => this.#options.onBug(error))
        .finally(() => {
          this.#clientsRunning -= 1;
        });
    }
  }

  /** Each client stops after its current call. */
  stop(): void {
    this.#isStopped = true;
  }

  isDone(): boolean {
    return this.#isStopped && this.#clientsRunning === 0;
  }

  /** Resets the counters behind `streak`. */
  resetStreaks(): void {
    this.#streaks.clear();
  }

  /** The minimum, over all nodes, of the number of consecutive successful calls. */
  streak(): number {
    const present = this.#options.targets.filter((target) => !target.isLost());
    return Math.min(...present.map(({ name }) => this.#streaks.get(name) ?? 0));
  }

  async #runClient(random: Random): Promise<void> {
    const client = new SimulatedClient(random, this.#options);
    const { clock, pauseMsMax, targets, onEnding, valuePrefix = 'v' } = this.#options;
    let process = this.#takeProcess();
    let pace = CALM;
    while (!this.#isStopped) {
      if (pace.atOnce === 0) {
        await sleep(clock, this.#restLeftMs() + between(random, 0, pauseMsMax));
      }
      const others = targets.filter(({ name }) => name !== pace.again);
      const from = others.length === 0 ? targets : others;
      const target = must(from[random.below(from.length)], 'The index is in range');
      const endpoint = target.endpoint();
      if (endpoint === undefined) {
        this.#streaks.set(target.name, 0);
        pace = CALM;
        continue;
      }
      this.#values += 1;
      const isAgain = pace.again !== undefined;
      const value = `${valuePrefix}${this.#values}`;
      const ending = await client.call({ endpoint, process, value, isAgain });
      const streak = ending === 'ok' ? (this.#streaks.get(target.name) ?? 0) + 1 : 0;
      this.#streaks.set(target.name, streak);
      onEnding?.(`process ${process} at ${target.name}: ${ending}`);
      if (ending === 'unknown') process = this.#takeProcess();
      pace = this.#drawPace(random, { pace, target, isGood: ending === 'ok' });
    }
  }

  #restLeftMs(): number {
    const { clock, load } = this.#options;
    if (load.restMs === 0) return 0;
    const sinceRest = (clock.now() % (2 * load.restMs)) - load.restMs;
    return sinceRest < 0 ? 0 : load.restMs - sinceRest;
  }

  #drawPace(
    random: Random,
    last: { readonly pace: Pace; readonly target: Target; readonly isGood: boolean },
  ): Pace {
    const { burstPercent, retryPercent } = this.#options.load;
    const left = Math.max(0, last.pace.atOnce - 1);
    // Retry only once: a starting node rejects immediately, so time would not advance.
    const isFirst = last.pace.again === undefined;
    if (!last.isGood && isFirst && chance(random, retryPercent, 100)) {
      return { atOnce: Math.max(1, left), again: last.target.name };
    }
    if (left > 0 && last.isGood) return { atOnce: left };
    return chance(random, burstPercent, 100) ? { atOnce: BURST_CALLS } : CALM;
  }

  #takeProcess(): number {
    this.#processes += 1;
    return this.#processes;
  }
}
