// Measures the best rate of a call, and its goodput when ten times as many calls arrive.

import { type Clock, sleep } from '../../../src/lib/kernel/clock.ts';

export interface Overload {
  readonly clock: Clock;
  /** The number of clients that saturate the servers. */
  readonly clients: number;
  readonly timeoutMs: number;
  /** Resolves with true for a success. */
  call(timeoutMs: number): Promise<boolean>;
}

/** Successes within their timeouts, per second. */
export interface Goodput {
  readonly best: number;
  readonly overloaded: number;
}

export const GOODPUT_PART_MIN = 0.8;
const FACTOR = 10;
const MEASURED_MS = 2000;
const PATIENT_MS = 30_000;

export async function measureGoodput(load: Overload): Promise<Goodput> {
  const { clock, clients, timeoutMs } = load;
  const best = await measure({ ...load, timeoutMs: PATIENT_MS }, 300, (send, untilMs) =>
    Array.from({ length: clients }, async () => {
      while (clock.now() < untilMs) await send();
    }),
  );
  // Until the first calls time out, even a FIFO queue serves them in time.
  const overloaded = await measure(load, 1.2 * timeoutMs, (send, untilMs) => [
    (async () => {
      const calls: Promise<void>[] = [];
      for (const startedAt = clock.now(); clock.now() < untilMs; await sleep(clock, 1)) {
        while (calls.length < (FACTOR * best * (clock.now() - startedAt)) / 1000)
          calls.push(send());
      }
      await Promise.all(calls);
    })(),
  ]);
  return { best, overloaded };
}

async function measure(
  { clock, call, timeoutMs }: Overload,
  warmUpMs: number,
  start: (send: () => Promise<void>, untilMs: number) => readonly Promise<void>[],
): Promise<number> {
  const fromMs = clock.now() + warmUpMs;
  const untilMs = fromMs + MEASURED_MS;
  let successes = 0;
  const send = async (): Promise<void> => {
    const deadline = clock.now() + timeoutMs;
    const isOk = await call(timeoutMs);
    if (isOk && clock.now() >= fromMs && clock.now() <= Math.min(deadline, untilMs)) successes += 1;
  };
  await Promise.all(start(send, untilMs));
  return (1000 * successes) / MEASURED_MS;
}
