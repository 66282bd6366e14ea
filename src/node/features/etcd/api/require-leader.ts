// etcd's `hasleader` metadata: such a call fails while the keyspace has no leader, instead of
// waiting for one, so that its client can try another node.

import { type Clock, every, type Timer } from '../../../../lib/kernel/clock.ts';
import { Watch } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import { type EtcdCall, type EtcdMethod, withCheck } from '../etcd-call.ts';
import { etcdError } from '../etcd-error.ts';

/** The open streams of one keyspace, which share a timer. */
interface Streams {
  readonly timer: Timer;
  readonly fails: Set<(error: unknown) => void>;
}

const CHECK_MS = 1000;

export class LeaderGuard {
  readonly #clock: Clock;
  readonly #leaders: LeaderMonitor;
  readonly #streams = new Map<string, Streams>();

  constructor(clock: Clock, leaders: LeaderMonitor) {
    this.#clock = clock;
    this.#leaders = leaders;
  }

  /** The check precedes the call, because `no leader` promises that nothing was applied. */
  guard(method: EtcdMethod): EtcdMethod {
    return withCheck(this.#endingWithLeader(method), (call) =>
      call.requiresLeader ? this.#check(call.keyspace) : undefined,
    );
  }

  #endingWithLeader(one: EtcdMethod): EtcdMethod {
    // `Lock` and `Campaign` are unary in etcd, and a watch learns of the loss from its feed.
    if (one.kind !== 'stream' || !one.method.isResponseStream) return one;
    if (one.method === Watch.methods.watch) return one;
    const run: typeof one.run = (requests, sink, call) => {
      const running = one.run(requests, sink, call);
      return call.requiresLeader ? this.#follow(running, call) : running;
    };
    return { ...one, run };
  }

  async #check(keyspace: string): Promise<void> {
    if (!(await this.#leaders.hasLeader(keyspace))) throw etcdError('noLeader');
  }

  /** Rejects when the leader is lost, even if the stream is idle. The server then aborts it. */
  async #follow(running: Promise<void>, { keyspace }: EtcdCall): Promise<void> {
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
    const timer = every(this.#clock, CHECK_MS, () => {
      this.#check(keyspace).catch((error: unknown) => {
        for (const fail of fails) fail(error);
      });
    });
    const streams = { timer, fails };
    this.#streams.set(keyspace, streams);
    return streams;
  }
}
