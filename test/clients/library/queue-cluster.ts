// A simulated cluster in which tests line up waiters for locks, and count what a hand-over costs.

import { Client } from '../../../src/client/client.ts';
import type { LockOptions } from '../../../src/client/connect.ts';
import type { Dial } from '../../../src/client/ports.ts';
import { NOOP_OBSERVER, type Observer } from '../../../src/lib/kernel/observer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { NodeCluster, type NodeClusterOptions } from '../../node/cluster/node-cluster.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';

interface LineOptions {
  /** The time between two arrivals. */
  readonly gapMs?: number;
  readonly optionsOf?: (at: number) => LockOptions;
  /** Continues the order of another line. */
  readonly order?: number[];
}

interface Line {
  /** The indexes of the waiters that have had the lock. Each releases it at once. */
  readonly order: number[];
  /** Resolves with `order` when no waiter is left. */
  served(): Promise<number[]>;
}

interface Counts {
  /** The commands that all shards were asked to replicate. */
  writes: number;
  /** The requests of all clients, which include the poll after each wake-up. */
  requests: number;
}

export class QueueCluster {
  readonly cluster: NodeCluster;
  readonly counts: Counts;
  readonly admin: Client;
  #clients = 0;

  private constructor(cluster: NodeCluster, counts: Counts) {
    this.cluster = cluster;
    this.counts = counts;
    this.admin = this.client();
  }

  static async start(options: NodeClusterOptions = {}): Promise<QueueCluster> {
    const counts = { writes: 0, requests: 0 };
    const record = (by = 1): void => {
      counts.writes += by;
    };
    const { metrics } = NOOP_OBSERVER;
    const series: typeof metrics.series = (name, labels) =>
      name === 'matrixkv_shard_proposals_total' ? { record } : metrics.series(name, labels);
    const observer: Observer = { ...NOOP_OBSERVER, metrics: { ...metrics, series } };
    const queues = new QueueCluster(await NodeCluster.start(3, { ...options, observer }), counts);
    // Leases need the cluster version, and do not expire in the grace period of the first leader.
    await queues.cluster.run(4000);
    return queues;
  }

  /** Each request of the client takes `delayMs` longer to reach a node. */
  client({ delayMs = 0, token }: { delayMs?: number; token?: string } = {}): Client {
    const { cluster } = this;
    this.#clients += 1;
    const clock = new SimulatedClock({ scheduler: cluster.scheduler });
    const connect = cluster.dialFrom(`client${this.#clients}`);
    const dial: Dial = (address, events) => {
      const link = connect(address, events);
      const write = link.write.bind(link);
      link.write = (frame) => {
        this.counts.requests +=
          frame.operations?.filter(({ request }) => request?.case).length ?? 0;
        if (delayMs === 0) return write(frame);
        clock.after(delayMs, () => write(frame));
        return true;
      };
      return link;
    };
    const random = new SeededRandom(this.#clients);
    return new Client({ clock, random, dial }, { endpoints: [...cluster.members.keys()], token });
  }

  /** Starts one waiter after another. */
  async line(key: string, waiters: readonly Client[], options: LineOptions = {}): Promise<Line> {
    const { gapMs = 20, optionsOf, order = [] } = options;
    const ended: Promise<void>[] = [];
    for (const [at, kv] of waiters.entries()) {
      const waiting = kv.lock(key, optionsOf?.(at)).then(
        (lock) => {
          order.push(at);
          return lock.release();
        },
        () => {}, // The order shows that the waiter is missing.
      );
      ended.push(waiting);
      if (gapMs > 0) await this.cluster.run(gapMs);
    }
    return { order, served: () => this.cluster.settle(Promise.all(ended).then(() => order)) };
  }

  async keys(prefix: string): Promise<string[]> {
    const names: string[] = [];
    const scan = async (): Promise<void> => {
      for await (const { name } of this.admin.scan({ prefix })) names.push(name);
    };
    await this.cluster.settle(scan());
    return names;
  }

  async split(key: Uint8Array): Promise<void> {
    const [member] = this.cluster.members.values();
    if (member === undefined) throw new Error('No node is running');
    const context = { deadline: member.clock.now() + 10_000 };
    await this.cluster.settle(member.node.admin.split(key, context));
  }
}
