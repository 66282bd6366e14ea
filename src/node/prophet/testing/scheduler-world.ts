// Test fixture for the scheduler: shard leaders execute steps immediately, and the fixture checks
// after every step that no shard has lost its quorum.

import assert from 'node:assert/strict';
import { keyspaceKey } from '../../../lib/api/keyspace/keyspace-name.ts';
import { EMPTY, keyAfter } from '../../../lib/kernel/bytes.ts';
import type { ShardLoad } from '../../../lib/kernel/cluster/shard-load.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import type { ReplicaDescriptor, ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { LoadHistory } from '../operators/load-history.ts';
import { loadShares } from '../operators/load-ledger.ts';
import { Operators } from '../operators/operators.ts';
import type { Plan } from '../operators/plan.ts';
import { addedTo } from '../operators/plan.ts';
import { CLOSED, isCircuitOpen, watchForMassFailure } from '../policies/circuit-breaker.ts';
import { schedule } from '../policies/scheduler.ts';
import { DEFAULT_PROPHET_CONFIG } from '../prophet-config.ts';
import type { ShardStep } from '../protocol.ts';
import type { ClusterInfo, StoreInfo } from '../view/cluster-info.ts';
import { NO_STATS } from '../view/heartbeats.ts';
import { ShardIndex } from '../view/shard-index.ts';

export const CIRCUIT_BREAKER_MS = 1_800_000;
/** Fifteen shards of 64 MiB. */
const ADD_BYTES_MAX = 15 * 64 * 2 ** 20;

export class World {
  now = 0;
  maxReplicas = 3;
  /** The size of every shard. */
  sizeBytes = 64 * 2 ** 20;
  readonly stores = new Map<number, StoreInfo>();
  readonly metas = new Map<number, ShardMeta>();
  readonly leaders = new Map<number, number>();
  readonly loads = new Map<number, ShardLoad>();
  /** The memory of each shard that is a keyspace. */
  readonly memory = new Map<number, number>();
  /** Replicas that are still receiving a snapshot. */
  readonly pending = new Set<number>();
  readonly log: string[] = [];
  readonly #usedIds = new Set<number>();
  operators = new Operators(NOOP_OBSERVER);
  #breaker = CLOSED;
  #rounds = 0;
  readonly #loadHistory = new LoadHistory(DEFAULT_PROPHET_CONFIG);
  #nextId = 100_000;

  addStore(id: number, changes: Partial<StoreInfo> = {}): void {
    this.stores.set(id, {
      id,
      state: 'serving',
      liveness: 'up',
      pace: 'normal',
      isReachable: true,
      isReplaced: false,
      zone: '',
      host: '',
      ...NO_STATS,
      ...changes,
    });
  }

  setStore(id: number, changes: Partial<StoreInfo>): void {
    const store = this.stores.get(id);
    assert.ok(store);
    this.stores.set(id, { ...store, ...changes });
    for (const [shardId, meta] of this.metas) this.#elect(shardId, meta);
  }

  /** A shard with voters on these stores, led by the first; replica ids are shard * 100 + store. */
  addShard(id: number, voters: readonly number[], learners: readonly number[] = []): void {
    const replica = (role: 'voter' | 'learner') => (storeId: number) => ({
      replicaId: id * 100 + storeId,
      storeId,
      role,
    });
    const replicas = [...voters.map(replica('voter')), ...learners.map(replica('learner'))];
    for (const { replicaId } of replicas) this.#usedIds.add(replicaId);
    const epoch = { generation: 1, confVersion: 1 };
    this.metas.set(id, { id, start: EMPTY, end: EMPTY, epoch, replicas });
    this.leaders.set(id, replicas[0]?.replicaId ?? 0);
  }

  addKeyspace(id: number, voters: readonly number[], memoryBytes: number): void {
    this.addShard(id, voters);
    const meta = this.metas.get(id);
    assert.ok(meta);
    const start = keyspaceKey(`k${id}`);
    this.metas.set(id, { ...meta, start, end: keyAfter(start) });
    this.memory.set(id, memoryBytes);
    this.#reportMemory();
  }

  /** Makes the store report its replica of the shard as corrupt and quarantined. */
  damage(storeId: number, shardId: number): void {
    const meta = this.metas.get(shardId);
    const replica = meta?.replicas.find((one) => one.storeId === storeId);
    const corrupt = new Map(this.stores.get(storeId)?.corrupt);
    this.setStore(storeId, { corrupt: corrupt.set(shardId, replica?.replicaId ?? 0) });
  }

  storesOf(id: number): readonly number[] {
    return (this.metas.get(id)?.replicas ?? []).map((replica) => replica.storeId).sort();
  }

  leaderStore(id: number): number {
    const leader = this.leaders.get(id);
    return this.metas.get(id)?.replicas.find((one) => one.replicaId === leader)?.storeId ?? 0;
  }

  view(): ClusterInfo & { readonly shards: ShardIndex } {
    const shards = new ShardIndex();
    const cluster = { now: this.now, maxReplicas: this.maxReplicas, stores: this.stores, shards };
    for (const [id, meta] of this.metas) {
      const leader = meta.replicas.find((replica) => replica.replicaId === this.leaders.get(id));
      const isLed = leader !== undefined && this.#isUp(leader);
      const health = meta.replicas.map(
        (replica) =>
          [
            replica.replicaId,
            {
              replicaId: replica.replicaId,
              downSeconds: this.#isUp(replica) ? 0 : 60,
              isPending: this.pending.has(replica.replicaId),
            },
          ] as const,
      );
      const { sizeBytes } = this;
      const memoryBytes = this.memory.get(id) ?? 0;
      const load = this.loads.get(id);
      const healthById = new Map(health);
      shards.set(
        {
          meta,
          leader: isLed ? leader : undefined,
          health: healthById,
          sizeBytes,
          memoryBytes,
          load,
        },
        cluster,
      );
    }
    return cluster;
  }

  plans(): readonly Plan[] {
    const cluster = this.view();
    this.#breaker = watchForMassFailure(cluster, this.#breaker);
    const running = {
      operators: this.operators.all(),
      addBytesPerStore: this.operators.addBytesPerStore(this.now),
      addBytesMax: ADD_BYTES_MAX,
      loadHistory: this.#loadHistory,
    };
    this.#loadHistory.add(loadShares(cluster));
    const isPaused = isCircuitOpen(this.#breaker, {
      now: this.now,
      circuitBreakerMs: CIRCUIT_BREAKER_MS,
    });
    return schedule(cluster, { running, round: this.#rounds, isCircuitOpen: isPaused });
  }

  /**
   * Runs one scheduling pass and each leader's step. Returns the amount of work started or done.
   */
  round(): number {
    this.now += 1_000;
    this.#rounds += 1;
    this.#destroyRemoved();
    this.operators.advance(this.view());
    const plans = this.plans();
    const { shards } = this.view();
    for (const plan of plans) {
      const shard = shards.get(plan.shardId);
      assert.ok(shard);
      this.#nextId += 1;
      this.operators.start(plan, { unusedId: this.#nextId, shard, now: this.now });
      this.log.push(plan.type);
    }
    this.operators.advance(this.view());
    const steps = [...this.stores.keys()].flatMap((id) => this.operators.stepsFor(id));
    for (const step of steps) this.apply(step);
    return plans.length + steps.length;
  }

  /** Runs rounds until the scheduler is idle. */
  settle(roundsMax = 400): void {
    const idleRoundsMin = this.loads.size === 0 ? 1 : this.#loadHistory.rounds;
    for (let [round, idle] = [0, 0]; round < roundsMax; round += 1) {
      const isIdle = this.round() === 0 && this.operators.size === 0 && !this.#isRateLimited();
      idle = isIdle ? idle + 1 : 0;
      if (idle >= idleRoundsMin) return;
    }
    assert.fail(`Not settled after ${roundsMax} rounds: ${this.log.slice(-20).join(' ')}`);
  }

  /** Executes a step like a shard leader, and asserts that the step is legal. */
  apply({ shardId, epoch, step }: ShardStep): void {
    const meta = this.metas.get(shardId);
    assert.ok(meta);
    assert.deepEqual(epoch, meta.epoch);
    this.#assertQuorum(meta, 'before');
    const replica = meta.replicas.find((one) => one.replicaId === step.replicaId);
    this.log.push(step.type);
    if (step.type === 'transfer-leader') {
      assert.ok(replica?.role === 'voter' && this.#isUp(replica));
      this.leaders.set(shardId, step.replicaId);
      return;
    }
    let replicas = meta.replicas;
    if (step.type === 'add-learner') {
      assert.ok(!this.#usedIds.has(step.replicaId), 'A replica id was used twice');
      assert.ok(!replicas.some((one) => one.storeId === step.storeId));
      this.#usedIds.add(step.replicaId);
      replicas = [
        ...replicas,
        { replicaId: step.replicaId, storeId: step.storeId, role: 'learner' },
      ];
    } else if (step.type === 'promote') {
      assert.equal(replica?.role, 'learner');
      assert.ok(!this.pending.has(step.replicaId));
      replicas = replicas.map((one) => (one === replica ? { ...one, role: 'voter' } : one));
    } else {
      assert.ok(replica, 'A replica was removed twice');
      assert.notEqual(this.leaders.get(shardId), step.replicaId, 'A leader was removed');
      replicas = replicas.filter((one) => one !== replica);
    }
    const next = { ...meta, replicas, epoch: { ...epoch, confVersion: epoch.confVersion + 1 } };
    this.#assertQuorum(next, 'after');
    this.metas.set(shardId, next);
    if (this.memory.has(shardId)) this.#reportMemory();
  }

  #reportMemory(): void {
    for (const [id, store] of this.stores) {
      const held = [...this.memory].filter(([shardId]) => this.storesOf(shardId).includes(id));
      const memoryBytes = held.reduce((sum, [, bytes]) => sum + bytes, 0);
      this.stores.set(id, { ...store, memoryBytes });
    }
  }

  /** Whether a per-minute rate limit may be all that delays the next move. */
  #isRateLimited(): boolean {
    const sums = this.operators.addBytesPerStore(this.now);
    return [...sums.values()].some((bytes) => bytes >= ADD_BYTES_MAX);
  }

  /** Deletes a corrupt replica once its group has removed it. */
  #destroyRemoved(): void {
    for (const [id, store] of this.stores) {
      const isKept = ([shardId, replicaId]: [number, number]): boolean => {
        const replicas = this.metas.get(shardId)?.replicas ?? [];
        return replicaId === NO_ID || replicas.some((one) => one.replicaId === replicaId);
      };
      const corrupt = new Map([...store.corrupt].filter(isKept));
      if (store.liveness === 'up') this.stores.set(id, { ...store, corrupt });
    }
  }

  #isUp({ storeId, replicaId }: ReplicaDescriptor): boolean {
    const store = this.stores.get(storeId);
    return store?.liveness === 'up' && ![...store.corrupt.values()].includes(replicaId);
  }

  #assertQuorum(meta: ShardMeta, when: string): void {
    const voters = meta.replicas.filter((replica) => replica.role === 'voter');
    const live = voters.filter((voter) => this.#isUp(voter)).length;
    assert.ok(live > voters.length / 2, `Shard ${meta.id} has no quorum ${when} a step`);
  }

  #elect(shardId: number, meta: ShardMeta): void {
    const voters = meta.replicas.filter((replica) => replica.role === 'voter');
    const live = voters.filter((voter) => this.#isUp(voter));
    if (live.length <= voters.length / 2) return;
    if (live.some((voter) => voter.replicaId === this.leaders.get(shardId))) return;
    this.leaders.set(shardId, live[0]?.replicaId ?? 0);
  }
}

export function worldOf(stores: number, shards: readonly (readonly number[])[]): World {
  const world = new World();
  for (let id = 1; id <= stores; id += 1) world.addStore(id);
  shards.forEach((voters, index) => {
    world.addShard(index + 1, voters);
  });
  return world;
}

export function planned(world: World): readonly string[] {
  return world.plans().map((plan) => {
    const target = addedTo(plan);
    return target === undefined ? plan.type : `${plan.type} to ${target}`;
  });
}
