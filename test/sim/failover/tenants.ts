// Three nodes with many keyspaces, whose tenants measure how long their calls wait.

import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import type { ShardId, Term } from '../../../src/lib/kernel/ids.ts';
import { between, type Random, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { startKeyspaces, type Target } from '../../node/cluster/keyspace-cluster.ts';
import type { NodeCluster } from '../../node/cluster/node-cluster.ts';
import { type LongTurns, longTurns } from '../world/long-turns.ts';
import { SimulatedClock } from '../world/simulated-clock.ts';

export const NODES = ['n1', 'n2', 'n3'];

type Keyspaces = Awaited<ReturnType<typeof startKeyspaces>>;
type Kind = 'put' | 'range' | 'watch' | 'keep-alive' | 'native';

/** What a tenant does before `work`. Both `idle` and `leased` leave the followers hibernating. */
const HABITS = ['writing', 'idle', 'leased'] as const;
const KEY = utf8('key');
const LEASE = 7n;
const POLL_MS = 10;
/** The longest pause between two calls of one kind. */
const PAUSE_MS_MAX = 600;

interface Tenant {
  readonly habit: (typeof HABITS)[number];
  readonly target: Target;
  readonly watch: Awaited<ReturnType<Keyspaces['watch']>>;
}

export class Tenants {
  readonly cluster: NodeCluster;
  readonly random: Random;
  /** The longest wait of each kind of call. A call that fails makes `work` reject. */
  readonly waitsMs = new Map<Kind, number>();
  readonly #keyspaces: Keyspaces;
  readonly #clock: SimulatedClock;
  readonly #nodes: readonly string[];
  readonly #tenants: Tenant[] = [];

  private constructor(keyspaces: Keyspaces, seed: number, nodes: readonly string[]) {
    this.cluster = keyspaces.cluster;
    this.random = new SeededRandom(seed);
    this.#keyspaces = keyspaces;
    this.#clock = new SimulatedClock({ scheduler: this.cluster.scheduler });
    this.#nodes = nodes;
  }

  /** The tenants call only `nodes`. Of those, n4 has no replicas. */
  static async start(options: {
    readonly seed: number;
    readonly count: number;
    readonly nodes: readonly string[];
  }): Promise<Tenants> {
    const { seed, count, nodes } = options;
    const size = nodes.includes('n4') ? 4 : 3;
    const keyspaces = await startKeyspaces({}, { nodes: size, seed, isPausable: true });
    const tenants = new Tenants(keyspaces, seed, nodes);
    for (let at = 0; at < count; at += 1) await tenants.#add(at);
    await tenants.cluster.run(4000 + tenants.random.below(1000));
    return tenants;
  }

  /** Collects the terms of each shard's elections from now on. A leader transfer is none. */
  elections(): ReadonlyMap<ShardId, ReadonlySet<Term>> {
    const terms = new Map<ShardId, Set<Term>>();
    for (const { transport } of this.cluster.members.values()) {
      const send = transport.send.bind(transport);
      transport.send = (address, envelope) => {
        const { shardId, message } = envelope;
        if (message.type === 'vote' && !message.isTransfer)
          terms.set(shardId, (terms.get(shardId) ?? new Set<Term>()).add(message.term));
        send(address, envelope);
      };
    }
    return terms;
  }

  /** Lets one node's event loop have long turns. */
  slowDown(name: string, turns: LongTurns): void {
    if (turns.turnMs > 0) this.cluster.member(name).clock.setTurns(longTurns(this.random, turns));
  }

  /** Lets the tenants that are not idle write for this long. */
  write(forMs: number): Promise<unknown> {
    const writers = this.#tenants.filter(({ habit }) => habit === 'writing');
    return Promise.all(writers.map((one) => this.#repeat(forMs, () => this.#put(one))));
  }

  /** Every tenant makes each kind of call at once, and repeats it for this long. */
  work(forMs: number): Promise<unknown> {
    const calls = this.#tenants.flatMap((one) => [
      () => this.#put(one),
      () => this.#time('range', this.#keyspaces.begin(KV.methods.range, { key: KEY }, one.target)),
      ...(one.habit === 'idle' ? [] : [() => this.#time('keep-alive', this.#keepAlive(one))]),
    ]);
    for (const key of ['a', 'b', 'c']) calls.push(() => this.#time('native', this.#native(key)));
    return Promise.all(calls.map((call) => this.#repeat(forMs, call)));
  }

  async #add(at: number): Promise<void> {
    const { admin, call, watch } = this.#keyspaces;
    const keyspace = `tenant-${at}`;
    const habit = must(HABITS[at % HABITS.length], 'The index is in range');
    const target = { keyspace, node: this.#anyNode() };
    await admin((keyspaces, limit) => keyspaces.create({ name: keyspace }, limit), target.node);
    if (habit !== 'idle') await call(Lease.methods.leaseGrant, { ID: LEASE, TTL: 600 }, target);
    const watching = { keyspace, node: this.#anyNode(), timeoutMs: 3_600_000 };
    this.#tenants.push({ habit, target, watch: await watch({ key: KEY }, watching) });
  }

  #anyNode(): string {
    return must(this.#nodes[this.random.below(this.#nodes.length)], 'The index is in range');
  }

  async #repeat(forMs: number, call: () => Promise<unknown>): Promise<void> {
    const until = this.#clock.now() + forMs;
    while (this.#clock.now() < until) {
      await call();
      await sleep(this.#clock, between(this.random, 1, PAUSE_MS_MAX));
    }
  }

  /** The watch waits from the start of the put until its event arrives. */
  #put({ target, watch }: Tenant): Promise<void> {
    const put = this.#keyspaces.begin(KV.methods.put, { key: KEY, value: KEY }, target);
    const seen = this.#time('put', put).then(async () => {
      const revision = must((await put).header, 'A response has a header').revision;
      await this.#until(() => (watch.events().at(-1)?.kv?.modRevision ?? 0) >= revision);
    });
    return this.#time('watch', seen);
  }

  async #keepAlive({ target }: Tenant): Promise<void> {
    const stream = this.#keyspaces.stream(Lease.methods.leaseKeepAlive, target);
    stream.send({ ID: LEASE });
    await this.#until(() => stream.responses.length > 0);
    stream.abort();
  }

  async #native(key: string): Promise<void> {
    const request = { key: utf8(key), value: KEY };
    await this.#keyspaces.native.begin((kv, context) => kv.put(request, context), this.#anyNode());
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) await sleep(this.#clock, POLL_MS);
  }

  async #time(kind: Kind, call: Promise<unknown>): Promise<void> {
    const startedAt = this.#clock.now();
    await call;
    const waitMs = Math.round(this.#clock.now() - startedAt);
    this.waitsMs.set(kind, Math.max(this.waitsMs.get(kind) ?? 0, waitMs));
  }
}
