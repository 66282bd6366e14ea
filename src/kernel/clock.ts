// Time as a port. Everything that waits or measures asks a Clock, so that the simulator can run
// minutes of cluster time in a second. This file is the only one that touches real time.

export interface Timer {
  /** Forgets the callback. Harmless when it already ran. */
  cancel(): void;
}

export interface Clock {
  /** Monotonic milliseconds with a fraction. Only differences mean anything. */
  now(): number;
  /** Milliseconds since 1970, for people and for session ids. Safety never depends on it. */
  wallNow(): number;
  /** Runs `callback` once, no earlier than `delayMs` from now. */
  after(delayMs: number, callback: () => void): Timer;
  /** Runs `callback` as soon as the events that are already waiting were taken in. */
  soon(callback: () => void): void;
}

export class SystemClock implements Clock {
  now(): number {
    return performance.now();
  }

  wallNow(): number {
    return Date.now();
  }

  after(delayMs: number, callback: () => void): Timer {
    const handle = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(handle) };
  }

  soon(callback: () => void): void {
    setImmediate(callback);
  }
}

/** Resolves after `delayMs` on this clock, or as soon as the signal says that nobody waits. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      timer.cancel();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = clock.after(delayMs, done);
    signal?.addEventListener('abort', done);
  });
}

/** Between the pieces of long work. */
export function yieldToEventLoop(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.soon(resolve));
}

/** Calls `tick` every `intervalMs` until cancelled. A late tick is never made up for: no bursts. */
export function every(clock: Clock, intervalMs: number, tick: () => void): Timer {
  let isCancelled = false;
  let timer = clock.after(intervalMs, run);
  function run(): void {
    if (isCancelled) return;
    timer = clock.after(intervalMs, run);
    tick();
  }
  return {
    cancel: () => {
      isCancelled = true;
      timer.cancel();
    },
  };
}

/**
 * `2026-12-20T10:00:00.000Z` for a moment of `wallNow()`: the form in which APIs and logs say
 * times.
 */
export function formatTime(wallMs: number): string {
  return new Date(wallMs).toISOString();
}

/** The moment that a text in this form names; undefined when it names none. */
export function parseTime(text: string): number | undefined {
  const wallMs = Date.parse(text);
  return Number.isNaN(wallMs) ? undefined : wallMs;
}

/** `Sun, 20 Dec 2026 10:00:00 GMT`: the form in which HTTP says times. */
export function formatHttpDate(wallMs: number): string {
  return new Date(wallMs).toUTCString();
}
