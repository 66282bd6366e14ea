// Polls a condition until it holds or times out, so that tests need no fixed sleeps.

import { performance } from 'node:perf_hooks';

const POLL_MS = 50;

export interface Wait {
  /** Describes the condition in the timeout error. */
  readonly what: string;
  readonly withinMs: number;
  readonly pollMs?: number;
}

export function pause(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

/**
 * Polls until `probe` returns '', and resolves with the elapsed milliseconds. Any other string
 * describes what is still missing. A probe that throws is retried, because nodes restart during
 * these tests.
 */
export async function until(
  { what, withinMs, pollMs = POLL_MS }: Wait,
  probe: () => Promise<string> | string,
): Promise<number> {
  const start = performance.now();
  for (;;) {
    const missing = await missingBy(probe);
    const took = performance.now() - start;
    if (missing === '') return took;
    if (took > withinMs) {
      throw new Error(`Not within ${withinMs} ms: ${what}. Still missing: ${missing}`);
    }
    await pause(pollMs);
  }
}

/** Waits up to a minute. An asynchronous condition does I/O, so it is polled less often. */
export function eventually(what: string, holds: () => Promise<boolean> | boolean): Promise<number> {
  return until({ what, withinMs: 60_000, pollMs: 2 }, async () => {
    const result = holds();
    if (await result) return '';
    if (result instanceof Promise) await pause(POLL_MS);
    return 'not yet';
  });
}

async function missingBy(probe: () => Promise<string> | string): Promise<string> {
  try {
    return await probe();
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
