// The interface to time. All code that waits or measures time uses a Clock, so that the simulator
// can run minutes of cluster time in a second. Only this file uses the real clock.

/** An alias, because the global `performance` is a getter that V8 calls at each use. */
const PERFORMANCE = performance;
/** A timer that is this late shows that the process has stalled. */
export const STALL_MS = 50;

export interface Timer {
  /** Cancels the callback. Does nothing if it has already run. */
  cancel(): void;
}

export interface Clock {
  /** Monotonic time in fractional milliseconds. Only differences are meaningful. */
  now(): number;
  /** Milliseconds since 1970, for display, session ids and expiry. Safety never depends on it. */
  wallNow(): number;
  /** Runs `callback` once, no earlier than `delayMs` from now. */
  after(delayMs: number, callback: () => void): Timer;
  /** Runs `callback` after the pending I/O events have been processed. */
  soon(callback: () => void): void;
}

export class SystemClock implements Clock {
  now(): number {
    return PERFORMANCE.now();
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

/** Resolves after `delayMs` on this clock, or as soon as the signal is aborted. */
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

/** Waits for the work, but no longer than the timeout. */
export async function waitAtMost(
  work: Promise<unknown>,
  { clock, timeoutMs }: { readonly clock: Pick<Clock, 'after'>; readonly timeoutMs: number },
): Promise<void> {
  const late = Promise.withResolvers<void>();
  const timer = clock.after(timeoutMs, late.resolve);
  await Promise.race([work, late.promise]);
  timer.cancel();
}

/** Await this between the steps of a long computation, so that other events can run. */
export function yieldToEventLoop(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.soon(resolve));
}

/** Calls `tick` every `intervalMs` until cancelled. Missed ticks are skipped, to avoid bursts. */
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
 * A timeout for a peer's response. If the process has stalled, the response may be waiting in a
 * socket, so a late timer starts once more.
 */
export function afterSilence(clock: Clock, timeoutMs: number, callback: () => void): Timer {
  const lateAt = clock.now() + timeoutMs + STALL_MS;
  let timer = clock.after(timeoutMs, () => {
    if (clock.now() < lateAt) callback();
    else timer = clock.after(timeoutMs, callback);
  });
  return { cancel: () => timer.cancel() };
}

/** Formats a `wallNow()` value for APIs and logs: `2026-12-20T10:00:00.000Z`. */
export function formatTime(wallMs: number): string {
  return new Date(wallMs).toISOString();
}

/** The inverse of `formatTime`. Returns undefined if the text is not a valid time. */
export function parseTime(text: string): number | undefined {
  const wallMs = Date.parse(text);
  return Number.isNaN(wallMs) ? undefined : wallMs;
}

/** Formats a time as an HTTP date: `Sun, 20 Dec 2026 10:00:00 GMT`. */
export function formatHttpDate(wallMs: number): string {
  return new Date(wallMs).toUTCString();
}
