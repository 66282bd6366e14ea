// Runs a bounded number of tasks at a time. The first failure aborts the others, and is thrown once
// all have ended, so that no task outlives its caller.

import { throwIfCancelled } from './cancellation.ts';

export interface TaskLimits {
  readonly tasksMax: number;
  readonly signal: AbortSignal | undefined;
}

export interface TaskGroup {
  /** Aborted by the caller's signal, or by the first failure. */
  readonly signal: AbortSignal;
  /** Resolves when the task has started. Await it before the next call. */
  start(task: () => Promise<void>): Promise<void>;
}

export async function runTasks(
  { tasksMax, signal: outer }: TaskLimits,
  produce: (group: TaskGroup) => Promise<void>,
): Promise<void> {
  const controller = new AbortController();
  const signal = AbortSignal.any([controller.signal, ...(outer === undefined ? [] : [outer])]);
  const running = new Set<Promise<void>>();
  let failure: { readonly error: unknown } | undefined;
  const fail = (error: unknown): void => {
    failure ??= { error };
    controller.abort();
  };
  const start = async (task: () => Promise<void>): Promise<void> => {
    while (running.size >= tasksMax) await Promise.race(running);
    throwIfCancelled(signal);
    const ended: Promise<void> = task()
      .catch(fail)
      .finally(() => running.delete(ended));
    running.add(ended);
  };
  await produce({ signal, start }).catch(fail);
  await Promise.all(running);
  if (failure !== undefined) throw failure.error;
}

/** Starts the tasks in the order of the items. */
export function forEachConcurrently<Item>(
  { items, ...limits }: TaskLimits & { readonly items: Iterable<Item> },
  task: (item: Item, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  return runTasks(limits, async ({ start, signal }) => {
    for (const item of items) await start(() => task(item, signal));
  });
}
