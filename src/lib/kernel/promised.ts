// Promise helpers for hot paths, where an async function would allocate as much as the result.

/** Converts a synchronous exception to a rejection, so that callers handle only one kind. */
export function promised<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return work();
  } catch (error) {
    return Promise.reject(error);
  }
}

/** Settles like `result`, or rejects with `abortError()` on an abort. The work is not cancelled. */
export function unlessAborted<Result>(
  result: Promise<Result>,
  signal: AbortSignal,
  abortError: () => Error,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(abortError());
    const end = (): void => signal.removeEventListener('abort', onAbort);
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort);
    result.then(resolve, reject).then(end, end);
  });
}
