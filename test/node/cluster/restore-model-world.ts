// A cluster whose tenants keep writing, with continuous backups and a model of each keyspace. It
// offers the steps from which `restore-model.long.test.ts` makes its faults and checks.

import assert from 'node:assert/strict';
import { ContinuousBackup } from '../../../src/lib/backup/continuous/continuous-backup.ts';
import { FollowerLimits } from '../../../src/lib/backup/continuous/follower-limits.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { Auth, KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { startProcess } from './backup-process.ts';
import { textOf } from './feature-cluster.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';
import { KeyspaceModel, type ModelState, type Span, written } from './restore-model.ts';

export const TENANTS = ['a', 'b'] as const;
export type Tenant = (typeof TENANTS)[number];
export const RETENTION = { keep: 3, fullEveryMs: 60_000 };
export const WINDOW_MS = RETENTION.keep * RETENTION.fullEveryMs;
/** The nodes that followers call. One has replicas, and the other has none. */
const ENDPOINTS = ['n1', 'n4'];

export interface Follower {
  readonly node: string;
  readonly clock: SimulatedClock;
  stop(): Promise<void>;
}

/** Polls as with 50 keyspaces, because the polls are most of the simulation's work. */
class SlowerLimits extends FollowerLimits {
  override get markMs(): number {
    return 500;
  }
}

export class World {
  readonly models = { a: new KeyspaceModel(), b: new KeyspaceModel() };
  readonly random: SeededRandom;
  readonly etcd: Awaited<ReturnType<typeof startKeyspaces>>;
  readonly storageClock: SimulatedClock;
  readonly store: MemoryStore;
  readonly followers: Follower[] = [];
  /** What has happened, for a failure's message. */
  readonly log: string[] = [];
  /** The times that a follower has given to other moments, because most clocks were wrong. */
  readonly mislabeled: Span[] = [];
  /** The error of the clock of the machine on which followers start. */
  followerOffsetMs = 0;
  readonly #trueClock: SimulatedClock;
  readonly #startedAt: number;
  #values = 0;

  private constructor(seed: number, etcd: World['etcd']) {
    const { scheduler } = etcd.cluster;
    this.random = new SeededRandom(seed);
    this.etcd = etcd;
    this.#trueClock = new SimulatedClock({ scheduler });
    this.#startedAt = this.now();
    this.storageClock = new SimulatedClock({ scheduler });
    this.store = new MemoryStore(this.storageClock);
  }

  static async start(seed: number): Promise<World> {
    const world = new World(seed, await startKeyspaces());
    for (const tenant of TENANTS) {
      await world.create(tenant);
      world.models[tenant].disturb({ from: 0, until: world.now() });
    }
    world.follow();
    return world;
  }

  now(): number {
    return this.#trueClock.wallNow();
  }

  isMislabeled(at: number): boolean {
    return this.mislabeled.some(({ from, until }) => from <= at && at <= until);
  }

  timeOf(at: number): string {
    return `${((at - this.#startedAt) / 1000).toFixed(3)} s`;
  }

  note(text: string): void {
    this.log.push(`${this.timeOf(this.now())}: ${text}`);
  }

  oneOf<Item>(items: readonly Item[]): Item {
    return must(items[this.random.below(items.length)], 'There must be a choice');
  }

  /** An `mkv` whose clock is right. */
  command(): ReturnType<typeof startProcess> {
    return this.#process('command', { node: 'n4', wallOffsetMs: 0 });
  }

  follow(node = this.oneOf(ENDPOINTS)): void {
    const label = `follower on ${node}`;
    const context = this.#process(label, { node, wallOffsetMs: this.followerOffsetMs });
    const stopper = new AbortController();
    const options = { ...RETENTION, limits: new SlowerLimits(), signal: stopper.signal };
    const ended = new ContinuousBackup({ ...context, ...options }).run();
    ended.catch((error: unknown) => this.etcd.cluster.failures.push(error));
    const stop = (): Promise<void> => {
      stopper.abort();
      return this.etcd.cluster.settle(ended);
    };
    this.followers.push({ node, clock: context.clock, stop });
    this.note(`${label} starts`);
  }

  /** Stops or kills the oldest follower. */
  async unfollow(how = this.oneOf(['stops', 'is killed'])): Promise<void> {
    const follower = must(this.followers.shift(), 'A follower must run');
    this.note(`follower on ${follower.node} ${how}`);
    if (how === 'stops') await follower.stop();
    follower.clock.kill();
  }

  /** The moments of these tenants may be gaps while `action` runs. */
  async disturbing(tenants: readonly Tenant[], action: () => Promise<void>): Promise<void> {
    const span: Span = { from: this.now(), until: Number.POSITIVE_INFINITY };
    for (const tenant of tenants) this.models[tenant].disturb(span);
    await action();
    span.until = this.now();
  }

  /** Records the state that `action` returns. */
  async change(tenant: Tenant, action: () => Promise<ModelState | undefined>): Promise<void> {
    const from = this.now();
    const state = await action();
    this.models[tenant].record(state, { from, until: this.now() });
  }

  create(tenant: Tenant): Promise<void> {
    return this.change(tenant, async () => {
      await this.etcd.create(tenant);
      return await this.read(tenant);
    });
  }

  /** Lets the tenants work. The second is idle for long stretches. */
  async work(durationMs: number): Promise<void> {
    for (const end = this.now() + durationMs; this.now() < end;) {
      await this.etcd.cluster.run(Math.min(this.random.below(1500), end - this.now()));
      const tenant = this.random.below(12) === 0 ? 'b' : 'a';
      await (this.random.below(8) === 0 ? this.#configure(tenant) : this.write(tenant));
    }
  }

  async write(tenant: Tenant): Promise<void> {
    const { state } = this.models[tenant];
    if (state === undefined) return;
    const key = `key/${this.random.below(12)}`;
    this.#values += 1;
    const value = key in state.keys && this.random.below(4) === 0 ? undefined : `${this.#values}`;
    const target = { keyspace: tenant };
    await this.change(tenant, async () => {
      const { header } = await (value === undefined
        ? this.etcd.call(KV.methods.deleteRange, { key: utf8(key) }, target)
        : this.etcd.call(KV.methods.put, { key: utf8(key), value: utf8(value) }, target));
      assert.equal(header?.revision, state.revision + 1);
      return written(state, key, value);
    });
  }

  /** Reads a keyspace as its clients do. */
  async read(keyspace: string): Promise<ModelState> {
    const { kvs, header } = await this.etcd.call(KV.methods.range, ALL, { keyspace });
    const { users } = await this.etcd.call(Auth.methods.userList, {}, { keyspace });
    const { quotaBytes, retentionMs, maxTxnOps = 0 } = await this.etcd.status(keyspace);
    const keys = kvs.map(({ key, value, createRevision, modRevision, version }) => [
      textOf(key),
      { value: textOf(value), createRevision, modRevision, version },
    ]);
    const config = { quotaBytes, retentionMs, maxTxnOps, users: users.toSorted() };
    return { revision: header?.revision ?? 0, keys: Object.fromEntries(keys), config };
  }

  async #configure(tenant: Tenant): Promise<void> {
    const { state } = this.models[tenant];
    if (state === undefined) return;
    const amount = 1 + this.random.below(800);
    const settings = this.oneOf([
      { quotaBytes: amount * 2 ** 20 },
      { retentionMs: amount * 3_600_000 },
      { maxTxnOps: 128 + amount },
      'users' as const,
    ]);
    await this.change(tenant, async () => {
      if (settings === 'users') return await this.#toggleUser(tenant, state);
      await this.etcd.admin((all, limit) => all.configure({ name: tenant, ...settings }, limit));
      return { ...state, config: { ...state.config, ...settings } };
    });
  }

  async #toggleUser(keyspace: Tenant, state: ModelState): Promise<ModelState> {
    const name = `user-${this.random.below(4)}`;
    const users = new Set(state.config.users);
    if (users.delete(name)) {
      await this.etcd.call(Auth.methods.userDelete, { name }, { keyspace });
    } else {
      users.add(name);
      const user = { name, options: { noPassword: true } };
      await this.etcd.call(Auth.methods.userAdd, user, { keyspace });
    }
    return { ...state, config: { ...state.config, users: [...users].sort() } };
  }

  #process(label: string, place: { node: string; wallOffsetMs: number }) {
    const onNotice = (message: string): void => this.note(`  ${label}: ${message}`);
    const { store, random } = this;
    return startProcess({ cluster: this.etcd.cluster, store, random, onNotice, ...place });
  }
}
