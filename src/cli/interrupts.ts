// Handles Ctrl-C and the other stop signals. The first requests a graceful shutdown, and a later
// one an immediate exit. One key press can arrive several times (from the terminal, npm and
// bin/mkv.js), so signals within one second count as one.

import { STOP_SIGNALS, survivesHangup } from '../lib/telemetry/signals.ts';

export const SAME_PRESS_MS = 1_000;

export interface SignalSource {
  on(signal: NodeJS.Signals, listener: () => void): unknown;
  off(signal: NodeJS.Signals, listener: () => void): unknown;
}

export interface Interrupts {
  /** Aborted by the first interrupt. */
  readonly stop: AbortSignal;
  /** Aborted by the second interrupt. */
  readonly force: AbortSignal;
}

export function listenForInterrupts(
  source: SignalSource = process,
  now = (): number => performance.now(),
): Interrupts & Disposable {
  const signals = survivesHangup() ? STOP_SIGNALS : [...STOP_SIGNALS, 'SIGHUP' as const];
  const stop = new AbortController();
  const force = new AbortController();
  let firstAt = Number.POSITIVE_INFINITY;
  const listener = (): void => {
    if (!stop.signal.aborted) {
      firstAt = now();
      stop.abort();
    } else if (now() - firstAt >= SAME_PRESS_MS) {
      force.abort();
    }
  };
  for (const signal of signals) source.on(signal, listener);
  return {
    stop: stop.signal,
    force: force.signal,
    [Symbol.dispose]: () => {
      for (const signal of signals) source.off(signal, listener);
    },
  };
}

/** Runs `work` with a signal that the first interrupt aborts. The second one kills the process. */
export async function interruptibly<Value>(
  work: (signal: AbortSignal) => Promise<Value>,
): Promise<Value> {
  using interrupts = listenForInterrupts();
  interrupts.force.addEventListener('abort', () => {
    interrupts[Symbol.dispose]();
    process.kill(process.pid, 'SIGINT');
  });
  return await work(interrupts.stop);
}
