// Runs one phase of a cluster snapshot: calls all stores in parallel, and each of them again, until
// their responses suffice. A store that is down or hangs delays nothing unless it is needed.

import { type Clock, sleep } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';

export interface Poll {
  readonly clock: Clock;
  readonly storeIds: readonly StoreId[];
  /** Calls the store and records its response. A MatrixError counts as no response. */
  readonly call: (storeId: StoreId) => Promise<void>;
  /** Whether the responses suffice. If absent, each store is called once and need not respond. */
  readonly isDone?: () => boolean;
  /** The poll also waits for the first call to each of these stores, until the deadline. */
  readonly awaited?: { readonly storeIds: Iterable<StoreId>; readonly deadline: number };
  /** Selects the failures that end the poll. */
  readonly isFatal?: (error: MatrixError) => boolean;
  /** The delay between two calls to a store. By default it starts short, and doubles. */
  readonly delayMs?: number;
  readonly deadline: number;
  readonly signal?: AbortSignal | undefined;
}

/** For each store whose last call failed or never ended, the reason. */
export type StoreFailures = ReadonlyMap<StoreId, string>;

const DELAY_MS_MIN = 5;
const DELAY_MS_MAX = 100;

/** Resolves when the poll is done, at the deadline, or when the signal is aborted. */
export async function pollStores(poll: Poll): Promise<StoreFailures> {
  const { clock, storeIds, call, isDone = () => true, awaited, signal } = poll;
  const failures = new Map(storeIds.map((storeId) => [storeId, 'It has not responded']));
  const pending = new Set(awaited?.storeIds);
  const ended = Promise.withResolvers<void>();
  const stop = new AbortController();
  const end = (): void => ended.resolve();
  const check = (): void => {
    if (pending.size === 0 && isDone()) end();
  };
  const pollStore = async (storeId: StoreId): Promise<void> => {
    for (let delayMs = DELAY_MS_MIN; !stop.signal.aborted; delayMs *= 2) {
      try {
        await call(storeId);
        failures.delete(storeId);
      } catch (error) {
        if (!(error instanceof MatrixError) || poll.isFatal?.(error) === true) throw error;
        failures.set(storeId, error.text);
      }
      pending.delete(storeId);
      if (stop.signal.aborted) return;
      check();
      if (isDone()) return;
      await sleep(clock, poll.delayMs ?? Math.min(delayMs, DELAY_MS_MAX));
    }
  };
  const stopWaiting = (): void => {
    pending.clear();
    check();
  };
  const timers = [
    clock.after(Math.max(0, poll.deadline - clock.now()), end),
    clock.after(Math.max(0, (awaited?.deadline ?? poll.deadline) - clock.now()), stopWaiting),
  ];
  signal?.addEventListener('abort', end);
  if (signal?.aborted === true) end();
  else for (const storeId of storeIds) pollStore(storeId).catch(ended.reject);
  check();
  try {
    await ended.promise;
    return new Map(failures);
  } finally {
    stop.abort();
    for (const timer of timers) timer.cancel();
    signal?.removeEventListener('abort', end);
  }
}
