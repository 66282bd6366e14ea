// Counts each call of a keyspace, and each message of a stream. A request counts when it is done,
// because only then may the node know that its keyspace exists.

import type { EtcdMethod, UnaryEtcdCall } from '../etcd-call.ts';
import type { UsageMeter } from './usage-meter.ts';

export function countRequests(one: EtcdMethod, usage: UsageMeter): EtcdMethod {
  // Otherwise a stranger could make any tenant look busy.
  if (one.isPublic === true) return one;
  if (one.kind === 'stream') {
    return {
      ...one,
      run: (requests, sink, call) =>
        one.run(
          afterEach(requests, () => usage.addRequest(call.keyspace)),
          sink,
          call,
        ),
    };
  }
  const run = (request: never, call: UnaryEtcdCall): Promise<object> => {
    const count = (): void => usage.addRequest(call.keyspace);
    const response = one.run(request, call);
    response.then(count, count);
    return response;
  };
  return { ...one, run };
}

/** Not a generator, which would keep the last request in memory while it waits for the next. */
function afterEach<Request>(
  requests: AsyncIterable<Request>,
  onDone: () => void,
): AsyncIterable<Request> {
  return {
    [Symbol.asyncIterator]: () => {
      const iterator = requests[Symbol.asyncIterator]();
      let isFirst = true;
      return {
        next: () => {
          if (!isFirst) onDone();
          isFirst = false;
          return iterator.next();
        },
        return: async () => {
          onDone();
          return (await iterator.return?.()) ?? { done: true, value: undefined };
        },
      };
    },
  };
}
