// Test fixture: the real Prophet with many simulated stores. They send heartbeats as
// `prophet/client/prophet-link.ts` does, and execute the steps in the responses.

import { must } from '../../../lib/kernel/assert.ts';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import type { ReplicaId, ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import type { ReplicaDescriptor, ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { replicaById, sameEpoch } from '../../core/shard/model/shard-meta.ts';
import { DEFAULT_PROPHET_CONFIG, LIMITS } from '../prophet-config.ts';
import type * as protocol from '../protocol.ts';
import { encodeCommand } from '../state/commands.ts';
import { Setting, settled } from './prophet-world.ts';

export interface ClusterShape {
  /** The number of stores in each of three zones. A shard has one replica per zone. */
  readonly zones: readonly [number, number, number];
  readonly shards: number;
}

/** Runs Prophet's work, so that a benchmark can measure it. */
export interface Driver {
  heartbeat(request: protocol.StoreHeartbeatRequest): Promise<protocol.StoreHeartbeatResponse>;
  background(work: () => void): Promise<void>;
}

interface SimulatedShard {
  meta: ShardMeta;
  term: number;
  leader: ReplicaDescriptor;
  sizeBytes: number;
  /** When its learner will have received the snapshot. */
  copiedAt: number;
}

interface SimulatedStore {
  readonly id: StoreId;
  readonly led: Set<SimulatedShard>;
  /** The shards for the next heartbeat: those that have changed or have an unhealthy replica. */
  readonly due: Set<SimulatedShard>;
  heartbeatAt: number;
  completeAt: number;
  busyUntil: number;
  response?: protocol.StoreHeartbeatResponse;
}

const STEP_MS = 50;
const HEARTBEAT_MS = { usual: 1_000, busy: 150, complete: 10_000 };
const BUSY_MS = 2_000;
const COPY_MS = 500;
const SHARD_BYTES = 48 * 2 ** 20;
/** One shard in this many has a new size in each report. */
const WRITTEN_ONE_IN = 10;
const IDS_PER_SHARD = 4;

export class LargeCluster {
  readonly setting = new Setting();
  driver: Driver = {
    heartbeat: (request) => this.setting.prophet.storeHeartbeat(request),
    background: async (work) => work(),
  };
  readonly #random = new SeededRandom(1);
  readonly #stores = new Map<StoreId, SimulatedStore>();
  readonly #shards = new Map<ShardId, SimulatedShard>();
  readonly #lostAt = new Map<StoreId, number>();

  /** Returns a cluster whose shards are persisted, and whose Prophet has just been elected. */
  static async create({ zones, shards }: ClusterShape): Promise<LargeCluster> {
    const cluster = new LargeCluster();
    const storesByZone: StoreId[][] = [];
    for (const [zone, count] of zones.entries()) {
      const ids: StoreId[] = [];
      while (ids.length < count) ids.push(await cluster.addStore(zone));
      storesByZone.push(ids);
    }
    await cluster.setting.tick();
    await cluster.#createShards(shards, storesByZone);
    cluster.electProphet();
    return cluster;
  }

  async addStore(zone: number): Promise<StoreId> {
    const name = `node-${this.#stores.size}`;
    const id = await this.setting.register(name, { labels: { zone: `zone-${zone}`, host: name } });
    const heartbeatAt = this.setting.clock.now() + this.#random.below(HEARTBEAT_MS.usual);
    const times = { heartbeatAt, completeAt: 0, busyUntil: 0 };
    this.#stores.set(id, { id, led: new Set(), due: new Set(), ...times });
    return id;
  }

  electProphet(): void {
    this.setting.group.term += 1;
  }

  loseStore(lost: StoreId): void {
    this.#lostAt.set(lost, this.setting.clock.now());
    for (const shard of this.#shards.values()) {
      const others = shard.meta.replicas.filter(({ storeId }) => storeId !== lost);
      if (others.length === shard.meta.replicas.length) continue;
      if (shard.leader.storeId === lost) this.#elect(shard, must(others[0], 'A voter').replicaId);
      this.#leaderStore(shard).due.add(shard);
    }
  }

  replicasOn(id: StoreId): number {
    const isHeld = ({ meta }: SimulatedShard): boolean =>
      meta.replicas.some(({ storeId }) => storeId === id);
    return [...this.#shards.values()].filter(isHeld).length;
  }

  async run(seconds: number): Promise<void> {
    const { clock, prophet } = this.setting;
    for (const end = clock.now() + seconds * 1_000; clock.now() < end;) {
      await this.driver.background(() => clock.pass(STEP_MS));
      const now = clock.now();
      if (now % DEFAULT_PROPHET_CONFIG.scheduleIntervalMs === 0) {
        await this.driver.background(() => prophet.tick());
      }
      for (const store of this.#stores.values()) {
        if (store.heartbeatAt <= now && !this.#lostAt.has(store.id)) await this.#heartbeat(store);
      }
      while (clock.isDue) await this.driver.background(() => clock.pass(0));
      await settled();
    }
  }

  /** As after many splits, the order of the ids is unrelated to that of the keys. */
  async #createShards(count: number, zones: readonly (readonly StoreId[])[]): Promise<void> {
    const boundary = (position: number): Uint8Array =>
      position % count === 0 ? EMPTY : utf8(`users/${String(position).padStart(12, '0')}`);
    const firstId = this.setting.onlyShard().id;
    // Each store gets the same share of its zone's replicas and leaders, but random peers.
    const slots = zones.map(() => this.#shuffled(Math.ceil(count / zones.length)));
    const metas = this.#shuffled(count).map((position, index): ShardMeta => {
      const id = firstId + index * IDS_PER_SHARD;
      const replicas = zones.map((ids, zone): ReplicaDescriptor => {
        const slot =
          (slots[zone]?.[Math.floor(index / zones.length)] ?? 0) + (index % zones.length);
        const storeId = must(ids[slot % ids.length], 'A store');
        return { replicaId: id + 1 + zone, storeId, role: 'voter' };
      });
      const epoch = { generation: 2, confVersion: 1 };
      return { id, start: boundary(position), end: boundary(position + 1), epoch, replicas };
    });
    for (const [index, meta] of metas.entries()) {
      const leader = must(meta.replicas[index % zones.length], 'A leader');
      const shard = { meta, leader, term: 1, sizeBytes: SHARD_BYTES, copiedAt: 0 };
      this.#shards.set(meta.id, shard);
      this.#leaderStore(shard).led.add(shard);
    }
    for (let at = 0; at < count; at += LIMITS.shardsPerProposal) {
      const shards = metas.slice(at, at + LIMITS.shardsPerProposal);
      const ids = shards.length * IDS_PER_SHARD;
      await this.setting.group.propose(encodeCommand({ type: 'extend-ids', count: ids }));
      await this.setting.group.propose(encodeCommand({ type: 'put-shards', shards }));
    }
  }

  #shuffled(count: number): readonly number[] {
    const numbers: number[] = [];
    for (let number = 0; number < count; number += 1) {
      const at = this.#random.below(number + 1);
      numbers.push(numbers[at] ?? number);
      numbers[at] = number;
    }
    return numbers;
  }

  async #heartbeat(store: SimulatedStore): Promise<void> {
    const now = this.setting.clock.now();
    const isComplete = now >= store.completeAt;
    const reports = [...(isComplete ? store.led : store.due)].map((shard) => this.#report(shard));
    const { prophetTerm = 0, storesRevision = 0 } = store.response ?? {};
    const request = { reports, isComplete, prophetTerm, storesRevision };
    store.response = await this.driver.heartbeat(this.setting.heartbeatOf(store.id, request));
    for (const step of store.response.steps) this.#execute(step);
    if (store.response.steps.length > 0) store.busyUntil = now + BUSY_MS;
    store.heartbeatAt = now + (now < store.busyUntil ? HEARTBEAT_MS.busy : HEARTBEAT_MS.usual);
    if (isComplete) store.completeAt = now + HEARTBEAT_MS.complete;
    else if (store.response.prophetTerm !== prophetTerm) {
      store.completeAt = now;
      store.heartbeatAt = now;
    }
  }

  #report(shard: SimulatedShard): protocol.ShardReport {
    const now = this.setting.clock.now();
    const health = shard.meta.replicas.flatMap(({ replicaId, storeId, role }) => {
      const downSeconds = Math.ceil((now - (this.#lostAt.get(storeId) ?? now)) / 1_000);
      const isPending = role === 'learner' && now < shard.copiedAt;
      return downSeconds > 0 || isPending ? [{ replicaId, downSeconds, isPending }] : [];
    });
    if (health.length === 0) this.#leaderStore(shard).due.delete(shard);
    if (this.#random.below(WRITTEN_ONE_IN) === 0) shard.sizeBytes += 1;
    const { meta, term, leader, sizeBytes } = shard;
    return { shard: meta, term, leaderReplicaId: leader.replicaId, health, sizeBytes, keys: 1 };
  }

  #execute({ shardId, epoch, step }: protocol.ShardStep): void {
    const shard = must(this.#shards.get(shardId), 'The shard of a step');
    if (!sameEpoch(epoch, shard.meta.epoch)) return;
    const { replicaId } = step;
    if (step.type === 'transfer-leader') this.#elect(shard, replicaId);
    else {
      const replicas = shard.meta.replicas.flatMap((replica): ReplicaDescriptor[] => {
        if (replica.replicaId !== replicaId) return [replica];
        return step.type === 'promote' ? [{ ...replica, role: 'voter' }] : [];
      });
      if (step.type === 'add-learner') {
        replicas.push({ replicaId, storeId: step.storeId, role: 'learner' });
        shard.copiedAt = this.setting.clock.now() + COPY_MS;
      }
      const next = { ...epoch, confVersion: epoch.confVersion + 1 };
      shard.meta = { ...shard.meta, replicas, epoch: next };
    }
    this.#leaderStore(shard).due.add(shard);
    this.#leaderStore(shard).heartbeatAt = 0;
  }

  #elect(shard: SimulatedShard, replicaId: ReplicaId): void {
    this.#leaderStore(shard).led.delete(shard);
    this.#leaderStore(shard).due.delete(shard);
    shard.leader = must(replicaById(shard.meta, replicaId), 'The new leader');
    shard.term += 1;
    this.#leaderStore(shard).led.add(shard);
  }

  #leaderStore({ leader }: SimulatedShard): SimulatedStore {
    return must(this.#stores.get(leader.storeId), "The leader's store");
  }
}
