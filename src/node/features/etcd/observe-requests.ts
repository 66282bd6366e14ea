// Reports the requests of a stream as its method takes them.

export interface RequestListener {
  onArrival?(): void;
  /** Called when the method has finished a request: it asks for the next one, or stops reading. */
  onDone?(): void;
}

/** Not a generator, which would keep the last request in memory while it waits for the next. */
export function observeRequests<Request>(
  requests: AsyncIterable<Request>,
  { onArrival, onDone }: RequestListener,
): AsyncIterable<Request> {
  return {
    [Symbol.asyncIterator]: () => {
      const iterator = requests[Symbol.asyncIterator]();
      let isFirst = true;
      return {
        next: () => {
          if (!isFirst) onDone?.();
          isFirst = false;
          const next = iterator.next();
          if (onArrival === undefined) return next;
          return next.then((result) => {
            if (result.done !== true) onArrival();
            return result;
          });
        },
        return: async () => {
          onDone?.();
          return (await iterator.return?.()) ?? { done: true, value: undefined };
        },
      };
    },
  };
}
