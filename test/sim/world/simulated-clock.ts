// The clock of one simulated process. Killing the process drops its timers. Pausing it (SIGSTOP)
// defers them until it resumes, while time keeps passing. Drift makes the clock run fast or slow.
// Messages and disk completions also go through the clock, so a dead process receives nothing and a
// paused one receives everything late. A busy one receives it in its next turn of the event loop.

import { assert } from '../../../src/lib/kernel/assert.ts';
import type { Clock, Timer } from '../../../src/lib/kernel/clock.ts';
import type { Scheduler } from './scheduler.ts';

/** An arbitrary day, the same in every run. */
const WALL_EPOCH_MS = 1_700_000_000_000;

export interface SimulatedClockOptions {
  readonly scheduler: Scheduler;
  /** Parts per million by which this clock is fast; negative is slow. */
  readonly driftPpm?: number;
  /** How far its wall clock is off. Safety must not depend on it. */
  readonly wallOffsetMs?: number;
}

interface Turns {
  nextMs: (() => number) | undefined;
  /** The callbacks of `soon`, which run after the timers and the I/O of a turn. */
  readonly immediates: (() => void)[];
}

export class SimulatedClock implements Clock {
  /** The clock of the process whose callback has run last. */
  static running: SimulatedClock | undefined;
  readonly #scheduler: Scheduler;
  readonly #rate: number;
  #wallOffsetMs: number;
  readonly #bornMs: number;
  #state: 'running' | 'paused' | 'dead' = 'running';
  /** The callbacks that are deferred until the process resumes. */
  readonly #held: (() => void)[] = [];
  /** Set while callbacks run in turns. `nextMs` is undefined in the last one. */
  #turns: Turns | undefined;
  /** Continues the turn that a pause has interrupted. */
  #pausedPhase: (() => void) | undefined;

  constructor({ scheduler, driftPpm = 0, wallOffsetMs = 0 }: SimulatedClockOptions) {
    this.#scheduler = scheduler;
    this.#rate = 1 + driftPpm / 1_000_000;
    this.#wallOffsetMs = wallOffsetMs;
    this.#bornMs = scheduler.now();
  }

  /** Starts at zero with the process, so times are not comparable between processes. */
  now(): number {
    return (this.#scheduler.now() - this.#bornMs) * this.#rate;
  }

  wallNow(): number {
    return WALL_EPOCH_MS + this.#wallOffsetMs + Math.floor(this.#scheduler.now() * this.#rate);
  }

  /** Moves the wall clock forward or back. */
  setWall(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.afterGlobal(delayMs / this.#rate, callback);
  }

  soon(callback: () => void): void {
    if (this.#turns === undefined) this.afterGlobal(0, callback);
    else this.#turns.immediates.push(callback);
  }

  /**
   * Makes each turn of the event loop begin with `nextMs()` of other work, until it is called with
   * undefined. As in Node, a turn then runs the timers and I/O that are due, and then the callbacks
   * of `soon`. Whatever those schedule waits for the next turn.
   */
  setTurns(nextMs: (() => number) | undefined): void {
    if (this.#turns !== undefined) this.#turns.nextMs = nextMs;
    else if (nextMs !== undefined) {
      this.#turns = { nextMs, immediates: [] };
      this.#beginTurn(this.#turns);
    }
  }

  #beginTurn(turns: Turns): void {
    if (turns.nextMs === undefined) {
      this.#turns = undefined;
      this.#held.push(...turns.immediates);
      this.#catchUp();
      return;
    }
    this.#scheduler.after(turns.nextMs(), () =>
      this.#runPhase(this.#held.splice(0), () =>
        this.#runPhase(turns.immediates.splice(0), () => this.#beginTurn(turns)),
      ),
    );
  }

  #runPhase(callbacks: (() => void)[], done: () => void): void {
    if (this.#state === 'dead') return;
    const next = (): void => this.#runPhase(callbacks, done);
    if (this.#state === 'paused') {
      this.#pausedPhase = next;
      return;
    }
    const callback = callbacks.shift();
    if (callback === undefined) {
      done();
      return;
    }
    this.#call(callback);
    this.#scheduler.after(0, next);
  }

  /** The global simulated time, which no process can see. */
  globalNow(): number {
    return this.#scheduler.now();
  }

  /** Schedules a delay in global time, such as network or disk latency. */
  afterGlobal(delayMs: number, callback: () => void): Timer {
    let isCancelled = false;
    const run = (): void => {
      if (!isCancelled) callback();
    };
    const timer =
      this.#state === 'dead'
        ? undefined
        : this.#scheduler.after(delayMs, () => {
            if (!isCancelled) this.enter(run);
          });
    return {
      cancel: () => {
        isCancelled = true;
        timer?.cancel();
      },
    };
  }

  /** Runs the callback in the process: now, later if it is paused, or never if it is dead. */
  enter(callback: () => void): void {
    if (this.#state === 'dead') return;
    const isFree = this.#state === 'running' && this.#turns === undefined;
    if (isFree && this.#held.length === 0) this.#call(callback);
    else this.#held.push(callback);
  }

  /** Ignores an error from the callback during which the process died. */
  #call(callback: () => void): void {
    SimulatedClock.running = this;
    try {
      callback();
    } catch (error) {
      if (!this.isDead()) throw error;
    }
  }

  isDead(): boolean {
    return this.#state === 'dead';
  }

  kill(): void {
    this.#state = 'dead';
    this.#held.length = 0;
  }

  pause(): void {
    assert(this.#state !== 'dead', 'A dead process cannot be paused');
    this.#state = 'paused';
  }

  /** Runs the deferred callbacks in order, before any new ones. */
  resume(): void {
    if (this.#state !== 'paused') return;
    this.#state = 'running';
    this.#scheduler.after(0, this.#pausedPhase ?? (() => this.#catchUp()));
    this.#pausedPhase = undefined;
  }

  /** Runs each callback in its own event, so that its promise jobs finish before the next. */
  #catchUp(): void {
    if (this.#state !== 'running' || this.#turns !== undefined) return;
    const callback = this.#held[0];
    if (callback === undefined) return;
    this.#call(callback);
    this.#held.shift();
    if (this.#held.length > 0) this.#scheduler.after(0, () => this.#catchUp());
  }
}
