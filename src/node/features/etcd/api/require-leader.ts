// etcd's `hasleader` metadata: such a call fails while the keyspace has no leader, instead of
// waiting for one, so that its client can try another node.

import { type Clock, every, type Timer } from '../../../../lib/kernel/clock.ts';
import { Watch } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import type { EtcdCall, EtcdMethod, UnaryEtcdCall } from '../etcd-call.ts';
import { etcdError } from '../etcd-error.ts';

export interface RequireLeaderOptions {
  readonly clock: Clock;
  readonly leaders: LeaderMonitor;
}

/** The open streams of one keyspace, which share a timer. */
interface Streams {
  readonly timer: Timer;
  readonly fails: Set<(error: unknown) => void>;
}

const CHECK_MS = 1000;

/** The check precedes the call, because `no leader` promises that nothing was applied. */
export function requiringLeader(
  methods: readonly EtcdMethod[],
  options: RequireLeaderOptions,
): readonly EtcdMethod[] {
  const guard = new LeaderGuard(options);
  return methods.map((one): EtcdMethod => {
    // A caller without credentials must not learn about a keyspace.
    if (one.isPublic === true) return one;
    if (one.kind !== 'stream') {
      const run = (request: never, call: UnaryEtcdCall): Promise<object> =>
        call.requiresLeader
          ? guard.check(call).then(() => one.run(request, call))
          : one.run(request, call);
      return { ...one, run };
    }
    // `Lock` and `Campaign` are unary in etcd, and a watch learns of the loss from its feed.
    const endsWithLeader = one.method.isResponseStream && one.method !== Watch.methods.watch;
    return {
      ...one,
      run: async (requests, sink, call) => {
        if (call.requiresLeader) await guard.check(call);
        const running = one.run(requests, sink, call);
        await (call.requiresLeader && endsWithLeader ? guard.follow(running, call) : running);
      },
    };
  });
}

class LeaderGuard {
  readonly #options: RequireLeaderOptions;
  readonly #streams = new Map<string, Streams>();

  constructor(options: RequireLeaderOptions) {
    this.#options = options;
  }

  async check({ keyspace }: Pick<EtcdCall, 'keyspace'>): Promise<void> {
    if (!(await this.#options.leaders.hasLeader(keyspace))) throw etcdError('noLeader');
  }

  /** Rejects when the leader is lost, even if the stream is idle. The server then aborts it. */
  async follow(running: Promise<void>, { keyspace }: EtcdCall): Promise<void> {
    const { timer, fails } = this.#streams.get(keyspace) ?? this.#startChecks(keyspace);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    fails.add(reject);
    running.then(resolve, reject);
    try {
      await promise;
    } finally {
      fails.delete(reject);
      if (fails.size === 0) {
        timer.cancel();
        this.#streams.delete(keyspace);
      }
    }
  }

  #startChecks(keyspace: string): Streams {
    const fails: Streams['fails'] = new Set();
    const timer = every(this.#options.clock, CHECK_MS, () => {
      this.check({ keyspace }).catch((error: unknown) => {
        for (const fail of fails) fail(error);
      });
    });
    const streams = { timer, fails };
    this.#streams.set(keyspace, streams);
    return streams;
  }
}
