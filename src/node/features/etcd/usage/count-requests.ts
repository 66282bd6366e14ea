// Counts each call of a keyspace, and each message of a stream. A request counts when it is done,
// because only then may the node know that its keyspace exists.

import type { EtcdMethod, UnaryEtcdCall } from '../etcd-call.ts';
import { observeRequests } from '../observe-requests.ts';
import type { UsageMeter } from './usage-meter.ts';

export function countRequests(one: EtcdMethod, usage: UsageMeter): EtcdMethod {
  if (one.kind === 'stream') {
    return {
      ...one,
      run: (requests, sink, call) =>
        one.run(
          observeRequests(requests, { onDone: () => usage.addRequest(call.keyspace) }),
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
