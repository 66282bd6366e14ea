// Test fixture: Prophet on a single-member group that commits immediately. The tests act as the
// stores.

import assert from 'node:assert/strict';
import { EMPTY, toMapKey, utf8 } from '../../../lib/kernel/bytes.ts';
import type { Clock, Timer } from '../../../lib/kernel/clock.ts';
import { OLDEST_CLUSTER_VERSION } from '../../../lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { ApplyBatch, GroupStatus } from '../../core/shard/model/state-machine.ts';
import type { LocalMember, MemberGroup } from '../members/local-member.ts';
import { Prophet } from '../prophet.ts';
import type { ProphetConfig } from '../prophet-config.ts';
import { DEFAULT_PROPHET_CONFIG } from '../prophet-config.ts';
import type { MemberHealth, ShardReport, StoreHeartbeatRequest } from '../protocol.ts';
import { ProphetMachine } from '../state/prophet-machine.ts';

export const LATER = Number.POSITIVE_INFINITY;

/** The first of three members, none of which supports more than the oldest cluster version. */
export const LOCAL: LocalMember = {
  name: 'n1',
  configured: ['n1', 'n2', 'n3'].map((name) => ({ name, address: `${name}:1` })),
  isJoining: true,
  delayMs: () => 0,
  versions: () => ({
    supportedVersion: OLDEST_CLUSTER_VERSION,
    clusterVersion: OLDEST_CLUSTER_VERSION,
  }),
  storeVersion: () => assert.fail('No version is raised'),
  askVersions: async () => undefined,
};

/** A clock that advances only when the test moves it. */
class HandClock implements Clock {
  #now = 0;
  #timers: { readonly at: number; readonly callback: () => void }[] = [];

  now(): number {
    return this.#now;
  }

  wallNow(): number {
    return this.#now;
  }

  after(delayMs: number, callback: () => void): Timer {
    const timer = { at: this.#now + delayMs, callback };
    this.#timers.push(timer);
    return {
      cancel: () => {
        this.#timers = this.#timers.filter((other) => other !== timer);
      },
    };
  }

  soon(callback: () => void): void {
    this.after(0, callback);
  }

  get isDue(): boolean {
    return this.#timers.some((timer) => timer.at <= this.#now);
  }

  /** The timers that become due wait for the next `pass`. */
  stall(ms: number): void {
    this.#now += ms;
  }

  pass(ms: number): void {
    this.#now += ms;
    const due = this.#timers.filter((timer) => timer.at <= this.#now);
    this.#timers = this.#timers.filter((timer) => timer.at > this.#now);
    for (const timer of due) timer.callback();
  }
}

/** A group of one member: everything is committed as soon as it is proposed. */
class LoneGroup implements MemberGroup {
  isLeading = true;
  term = 1;
  readonly #machine: ProphetMachine;
  readonly #entries = new Map<string, Uint8Array>();
  #index = 0;
  #looks = 0;

  constructor(machine: ProphetMachine) {
    this.#machine = machine;
  }

  async propose(command: Uint8Array): Promise<Uint8Array> {
    if (!this.isLeading) throw new MatrixError('NOT_LEADER', 'Not the leader');
    const batch: ApplyBatch = {
      get: (key) => this.#entries.get(toMapKey(key)),
      put: (key, value) => {
        this.#entries.set(toMapKey(key), value);
      },
      delete: (key) => {
        this.#entries.delete(toMapKey(key));
      },
    };
    this.#index += 1;
    return this.#machine.apply({ term: this.term, index: this.#index }, command, batch);
  }

  async barrier(): Promise<void> {
    if (!this.isLeading) throw new MatrixError('NOT_LEADER', 'Not the leader');
  }

  /** Three members: the second is up on every other call, and the third is always down. */
  members(): readonly MemberHealth[] {
    this.#looks += 1;
    return [1, 2, 3].map((replicaId) => {
      const isUp = replicaId === 1 || (replicaId === 2 && this.#looks % 2 === 1);
      return { replicaId, isUp, isCaughtUp: true, isLearner: false };
    });
  }

  hasPendingChange(): boolean {
    return false;
  }

  takeStep(): boolean {
    return false;
  }

  status(): GroupStatus {
    return { isReadyLeader: this.isLeading, term: this.term, leader: this.isLeading ? 1 : 2 };
  }
}

export interface Newcomer {
  readonly disk?: string;
  readonly incarnation?: number;
  readonly address?: string;
  readonly labels?: Readonly<Record<string, string>>;
}

export class Setting {
  readonly clock = new HandClock();
  readonly machine = new ProphetMachine();
  readonly group = new LoneGroup(this.machine);
  /** The last value of each gauge, by its name and its labels. */
  readonly gauges = new Map<string, number>();
  readonly prophet: Prophet;

  constructor(changes: Partial<ProphetConfig> = {}, local = LOCAL) {
    this.prophet = new Prophet({
      clock: this.clock,
      observer: {
        ...NOOP_OBSERVER,
        metrics: {
          ...NOOP_OBSERVER.metrics,
          gauge: (name, value, labels = {}) => {
            this.gauges.set([name, ...Object.values(labels)].join(' '), value);
          },
        },
      },
      group: this.group,
      machine: this.machine,
      config: { ...DEFAULT_PROPHET_CONFIG, storeDownMs: 20_000, prepareMs: 5_000, ...changes },
      clusterId: 'c1',
      local,
    });
  }

  async register(name: string, changes: Newcomer = {}): Promise<number> {
    const {
      disk = `disk of ${name}`,
      incarnation = 1,
      address = `${name}:1`,
      labels = {},
    } = changes;
    const store = {
      id: 0,
      name,
      address,
      httpAddress: `${name}:2`,
      version: '1.0.0',
      labels,
      isProphetMember: false,
    };
    const request = { store, incarnation, nonce: utf8(disk) };
    return (await this.prophet.registerStore(request, LATER)).storeId;
  }

  /** Ticks until Prophet's own proposals have been applied. */
  async tick(): Promise<void> {
    for (let round = 0; round < 4; round += 1) {
      this.prophet.tick();
      await settled();
    }
  }

  heartbeat(storeId: number, changes: Partial<StoreHeartbeatRequest> = {}) {
    return this.prophet.storeHeartbeat(this.heartbeatOf(storeId, changes));
  }

  heartbeatOf(storeId: number, changes: Partial<StoreHeartbeatRequest>): StoreHeartbeatRequest {
    const record = this.machine.state.stores.get(storeId);
    return {
      storeId,
      incarnation: 1,
      nonce: record?.nonce ?? EMPTY,
      capacityBytes: 0,
      freeBytes: 0,
      diskLevel: 'roomy',
      sizeBytes: 0,
      shards: 1,
      leaders: 0,
      snapshotsSending: 0,
      snapshotsReceiving: 0,
      damagedReplicas: [],
      reports: [],
      isComplete: false,
      ...changes,
    };
  }

  onlyShard(): ShardMeta {
    const [shard] = [...this.machine.state.shards.values()];
    assert.ok(shard);
    return shard;
  }

  /** A cluster with this many stores and its first shard, which store 1 leads and reports. */
  static async running(stores: number, changes: Partial<ProphetConfig> = {}): Promise<Setting> {
    const setting = new Setting({ bootstrapExpect: 3, ...changes });
    for (let id = 1; id <= stores; id += 1) await setting.register(`n${id}`);
    await setting.tick();
    await setting.heartbeat(1, { reports: [reportOf(setting.onlyShard())] });
    return setting;
  }
}

/** Waits until all pending promise jobs have run. */
export function settled(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}

export function reportOf(shard: ShardMeta, changes: Partial<ShardReport> = {}): ShardReport {
  const leaderReplicaId = shard.replicas.find((replica) => replica.storeId === 1)?.replicaId ?? 0;
  return { shard, term: 6, leaderReplicaId, health: [], sizeBytes: 10, keys: 2, ...changes };
}

export function refusedWith(code: string): (error: unknown) => boolean {
  return (error) => error instanceof MatrixError && error.code === code;
}
