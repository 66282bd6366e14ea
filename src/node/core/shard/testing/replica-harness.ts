// Test harness for one replica over a memory engine. The test drives the turns and plays the peers.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { SeededRandom } from '../../../../lib/kernel/random.ts';
import { engineReader, WHOLE_SHARD } from '../../../features/kv/testing/machine-harness.ts';
import { shardKinds } from '../../../wiring/shard-kinds.ts';
import type { Message } from '../../raft/messages.ts';
import { applyStateKey, metaKey } from '../../storage/keys.ts';
import { OverlayBatch } from '../../storage/overlay-batch.ts';
import { MemoryEngine } from '../../storage/testing/memory-engine.ts';
import type { LogLimits } from '../log-compaction.ts';
import { readLog } from '../log-store.ts';
import type { ShardMeta } from '../model/shard-meta.ts';
import type { KindOf, ShardKind } from '../model/state-machine.ts';
import type { Waiter } from '../proposals.ts';
import { Replica } from '../replica.ts';
import {
  type ApplyState,
  decodeApplyState,
  decodeMeta,
  type MetaRecord,
} from '../shard-records.ts';
import { writeFirstState } from '../split-apply.ts';
import type { Effect, Turn } from '../turn.ts';

const RIG_LIMITS: LogLimits = {
  messageBytesMax: 100_000,
  inflightMessagesMax: 64,
  inflightBytesMax: 100_000,
  uncommittedBytesMax: 100_000,
  proposeBytesMax: 100_000,
  applyBytesMax: 100_000,
  logEntriesMax: 50,
  logBytesMax: 100_000,
  cutEntriesMax: 1000,
  proposalsMax: 8,
  readsMax: 8,
};

/** A group of one voter: it commits on its own. */
export const LONE_SHARD: ShardMeta = { ...WHOLE_SHARD, replicas: WHOLE_SHARD.replicas.slice(0, 1) };
/** Three voters; the test plays the other two. */
export const TRIO_SHARD: ShardMeta = {
  ...WHOLE_SHARD,
  replicas: WHOLE_SHARD.replicas.map((replica) => ({ ...replica, role: 'voter' })),
};

export type Told = { readonly value: Uint8Array } | { readonly error: MatrixError };

export class ReplicaRig {
  readonly engine = new MemoryEngine();
  readonly sent: Message[] = [];
  readonly effects: Effect[] = [];
  readonly reserved: ShardMeta[] = [];
  now = 0;
  /**
   * Whether all applied state must reach the engine immediately, because a reader depends on it.
   */
  isWatched = true;
  readonly #meta: ShardMeta;
  readonly #limits: LogLimits;
  readonly #kindOf: KindOf;
  #replica: Replica | undefined;

  private constructor(meta: ShardMeta, limits: Partial<LogLimits>, kind?: ShardKind) {
    this.#kindOf = kind === undefined ? shardKinds().kindOf : () => kind;
    this.#meta = meta;
    this.#limits = { ...RIG_LIMITS, ...limits };
  }

  static async open(
    meta: ShardMeta,
    limits: Partial<LogLimits> = {},
    kind?: ShardKind,
  ): Promise<ReplicaRig> {
    const rig = new ReplicaRig(meta, limits, kind);
    const batch = new OverlayBatch(rig.engine);
    writeFirstState(batch, meta, 10);
    await rig.engine.write(batch.operations());
    await rig.reopen();
    return rig;
  }

  /** A replica that was created by an incoming message and knows only its id. */
  static async uninitialised(): Promise<ReplicaRig> {
    const rig = new ReplicaRig(TRIO_SHARD, {});
    await rig.#start(undefined);
    return rig;
  }

  get replica(): Replica {
    if (this.#replica === undefined) throw new Error('The replica is not open');
    return this.#replica;
  }

  /** Reopens the replica from its disk, as after a crash. */
  reopen(): Promise<void> {
    return this.#start(this.record());
  }

  async #start(record: MetaRecord | undefined): Promise<void> {
    const { id } = this.#meta;
    const clock: Clock = {
      now: () => this.now,
      wallNow: () => this.now,
      after: () => ({ cancel: () => {} }),
      soon: () => {},
    };
    const replica = new Replica({
      ...(record && { record }),
      shardId: id,
      replicaId: record?.replicaId ?? 10,
      log: await readLog(this.engine, id),
      kindOf: this.#kindOf,
      timing: { electionTicks: 10, heartbeatTicks: 2 },
      limits: this.#limits,
      clock,
      random: new SeededRandom(1),
      observer: NOOP_OBSERVER,
    });
    await replica.load(engineReader(this.engine));
    this.#replica = replica;
  }

  record(shardId = this.#meta.id): MetaRecord {
    const key = metaKey(shardId);
    return decodeMeta(key, this.engine.get(key) ?? new Uint8Array());
  }

  applyState(shardId = this.#meta.id): ApplyState {
    const key = applyStateKey(shardId);
    return decodeApplyState(key, this.engine.get(key) ?? new Uint8Array());
  }

  /** Collects the work of one turn. The caller decides whether it becomes durable. */
  collect(): { readonly batch: OverlayBatch; readonly finish: () => Promise<void> } {
    const batch = new OverlayBatch(this.engine);
    const turn: Turn = {
      batch,
      send: (_, message) => this.sent.push(message),
      checkpoint: () => {},
      effect: (effect) => this.effects.push(effect),
      reserve: (meta) => this.reserved.push(meta),
    };
    if (this.isWatched) this.replica.requestFlush();
    const takesPart = this.replica.collect(turn);
    const finish = async (): Promise<void> => {
      await this.engine.write(batch.operations());
      if (takesPart) this.replica.finish((_, message) => this.sent.push(message));
    };
    return { batch, finish };
  }

  /** Runs turns until the replica has no more work. */
  async settle(): Promise<void> {
    while (this.replica.hasWork()) await this.collect().finish();
    // Let the promises of the waiters settle.
    await Promise.resolve();
  }

  /** Makes the replica the leader, supplying the votes of its peers if needed. */
  async lead(): Promise<void> {
    this.replica.campaign();
    await this.settle();
    if (this.#meta.replicas.length === 1) return;
    const { term } = this.replica;
    const vote = { type: 'vote-response', from: 11, to: 10, term, granted: true } as const;
    this.replica.receive(vote);
    await this.settle();
    await this.acknowledge();
  }

  /** Makes replica 11 acknowledge all entries and respond to heartbeats. */
  async acknowledge(): Promise<void> {
    const { term } = this.replica;
    const index = this.replica.status().lastIndex;
    this.replica.receive({ type: 'append-response', from: 11, to: 10, term, index });
    await this.settle();
  }

  async confirmReads(): Promise<void> {
    const { term } = this.replica;
    const heartbeats = this.sent.filter((message) => message.type === 'heartbeat');
    const readSequence = Math.max(...heartbeats.map((message) => message.readSequence));
    this.replica.receive({ type: 'heartbeat-response', from: 11, to: 10, term, readSequence });
    await this.settle();
  }

  /** Makes another replica the leader in a later term. */
  depose(): void {
    const term = this.replica.term + 1;
    const message = {
      type: 'heartbeat',
      from: 12,
      to: 10,
      term,
      commit: 0,
      readSequence: 0,
    } as const;
    this.replica.receive(message);
  }

  propose(bytes: Uint8Array, deadline = 1e9): Told[] {
    const told: Told[] = [];
    this.replica.propose(bytes, waiterOf(told, deadline));
    return told;
  }

  read(deadline = 1e9): Told[] {
    const told: Told[] = [];
    const { resolve, reject } = waiterOf(told, deadline);
    this.replica.read({ deadline, resolve: () => resolve(new Uint8Array()), reject });
    return told;
  }
}

function waiterOf(told: Told[], deadline: number): Waiter<Uint8Array> {
  return {
    deadline,
    resolve: (value) => told.push({ value }),
    reject: (error) => told.push({ error }),
  };
}

/** Summarizes the results that the waiters received. */
export function wordOf(told: readonly Told[]): string {
  return told
    .map((one) => ('error' in one ? `${one.error.code} ${one.error.outcome}` : 'answered'))
    .join(', ');
}
