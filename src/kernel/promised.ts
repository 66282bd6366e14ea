// Promises without `async`, for hot paths: an async function costs as much memory as the answer.

/** What is thrown at once rejects as well: callers meet one kind of failure. */
export function promised<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return work();
  } catch (error) {
    return Promise.reject(error);
  }
}

/** The answer, unless its caller goes away before: then `gone` says why. The work goes on. */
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
