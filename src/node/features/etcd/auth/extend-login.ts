// An open stream keeps its login from expiring. Its client cannot change the token of a stream, and
// etcd's Go client adds new watches to the stream that it has.

import { type Clock, every } from '../../../../lib/kernel/clock.ts';
import { LOGIN_TTL_MS } from '../client/logins.ts';
import type { EtcdMethod } from '../etcd-call.ts';

const EXTEND_EVERY_MS = LOGIN_TTL_MS / 10;

export function extendingLogin(method: EtcdMethod, clock: Clock): EtcdMethod {
  if (method.kind !== 'stream') return method;
  return {
    ...method,
    run: (requests, sink, call) => {
      const extend = call.identity?.extend;
      if (extend === undefined) return method.run(requests, sink, call);
      const timer = every(clock, EXTEND_EVERY_MS, extend);
      return method.run(requests, sink, call).finally(() => timer.cancel());
    },
  };
}
