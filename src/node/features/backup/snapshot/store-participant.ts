// Executes the phases of a cluster snapshot on the local replicas. `attempt.ts` describes the
// protocol. A call waits briefly for replicas that are not ready, and then returns what it has,
// because the coordinator asks again.

import {
  type ClusterSnapshotPage,
  SNAPSHOT_LEASE_MS,
} from '../../../../lib/backup/api/snapshot-service.ts';
import { toHex } from '../../../../lib/kernel/bytes.ts';
import { sleep } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { isReserved, nativeRange } from '../../../../lib/kernel/native-range.ts';
import { generateBytes, type Random } from '../../../../lib/kernel/random.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { KvReplica } from '../../kv/kv-shards.ts';
import type { KvLeader } from '../../kv/leader/kv-leader.ts';
import { ClusterSnapshots } from './cluster-snapshots.ts';
import { PageReader } from './page-reader.ts';
import {
  type ClusterSnapshotParticipant,
  type Confirmation,
  isSameState,
  type PagePosition,
  type PinnedShards,
  type ShardReport,
  type ShardReports,
  type ShardState,
  type WantedState,
} from './participant.ts';
import { WritePause } from './write-pause.ts';

export interface StoreParticipantOptions extends StoreContext, Pick<KvLeader, 'shards' | 'merges'> {
  /** Real randomness, because the process id must never repeat. */
  readonly random: Random;
}

/** How long a call waits for replicas to apply and flush their entries. */
const APPLY_WAIT_MS = 200;
const APPLY_POLL_MS = 5;
/** How long a call waits for the quorums of its reads. */
const READ_WAIT_MS = 1000;
/** The lease after `prepare`. It outlasts that phase, but soon frees an abandoned attempt. */
const PREPARED_LEASE_MS = 15_000;
const PROCESS_ID_BYTES = 12;

export class StoreParticipant implements ClusterSnapshotParticipant, ShardService {
  readonly kind: ShardKind;
  readonly #options: StoreParticipantOptions;
  readonly #pause: WritePause;
  readonly #snapshots: ClusterSnapshots;
  readonly #pages: PageReader;
  #processId: string | undefined;
  /** Shared, so that calls do not pile up in the queue of a stalled store loop. */
  #nextTurn: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: StoreParticipantOptions) {
    this.#options = options;
    this.kind = options.shards.kind;
    this.#pause = new WritePause(options);
    this.#snapshots = new ClusterSnapshots({ ...options, pause: this.#pause });
    this.#pages = new PageReader({ ...options, snapshots: this.#snapshots });
  }

  get isActive(): boolean {
    return this.#snapshots.size > 0;
  }

  /** Only key-value shards pause, because other kinds are not part of the snapshot. */
  isPaused(shardId: ShardId): boolean {
    return this.#pause.isPaused(shardId) && this.#options.shards.get(shardId) !== undefined;
  }

  async prepare(id: string): Promise<ShardReports> {
    const { host, enqueue } = this.#options;
    if (this.#isStopped) throw new MatrixError('UNAVAILABLE', 'The node is stopping');
    this.#snapshots.open(id, PREPARED_LEASE_MS);
    // Followers wake too, so that they replace a leader that has failed while they hibernated.
    for (const replica of host.ordered()) {
      if (replica.isHibernating) replica.wake(0);
      enqueue(replica);
    }
    const shards: ShardReport[] = [];
    let isRestoring = false;
    await this.#readEach(this.#leaders(), (leader) => {
      // Omit the source of a merge. The attempt then waits until the target reports the range.
      if (!this.#options.merges.isLeaving(leader)) shards.push(reportOf(leader));
      isRestoring ||= this.#options.shards.isClosed(leader);
    });
    if (isRestoring) {
      const text = 'Cannot take a snapshot: the cluster awaits a restore, or is being restored';
      throw new MatrixError('PRECONDITION_FAILED', text);
    }
    if (shards.length === 0) await this.#requireWorkingLoop();
    return { processId: this.#ownProcessId(), shards };
  }

  async report(id: string, pauseMs: number | undefined): Promise<ShardReports> {
    this.#snapshots.renew(id, SNAPSHOT_LEASE_MS);
    if (pauseMs !== undefined) this.#snapshots.pause(id, pauseMs);
    const pins = this.#snapshots.pins(id);
    const leaders = this.#leaders().filter(({ shardId }) => !pins.has(shardId));
    if (pauseMs === undefined) await this.#pinWhenRead(id, leaders);
    else await this.#pinWhenDrained(id, leaders);
    const shards = [...this.#snapshots.pins(id).values()].map(({ shard }) => shard);
    return { processId: this.#ownProcessId(), shards };
  }

  async pin(id: string, states: readonly WantedState[]): Promise<PinnedShards> {
    this.#snapshots.renew(id, SNAPSHOT_LEASE_MS);
    await this.#untilEach(states, (wanted) => {
      const replica = this.#options.shards.get(wanted.shardId);
      if (replica === undefined) return true;
      const current = reportOf(replica);
      if (isBehind(current, wanted)) return false;
      return !isSameState(current, wanted) || this.#pinOrFlush(id, replica);
    });
    const pins = this.#snapshots.pins(id);
    const isPinned = (wanted: ShardState): boolean => {
      const pin = pins.get(wanted.shardId);
      return pin !== undefined && isSameState(pin.shard, wanted);
    };
    const pinned = states.filter(isPinned);
    for (const wanted of pinned) this.#snapshots.includeCommitted(id, wanted);
    return { processId: this.#ownProcessId(), shardIds: pinned.map(({ shardId }) => shardId) };
  }

  async confirm(id: string, states: readonly ShardState[]): Promise<Confirmation> {
    const reported = new Map(states.map((state) => [state.shardId, state]));
    // Include shards above the native keys: creating the first keyspace moves a shard there.
    const leaders = this.#options.shards
      .all()
      .filter(({ isLeader, shardId }) => isLeader && reported.has(shardId));
    const unchangedShardIds: ShardId[] = [];
    const changedShardIds: ShardId[] = [];
    await this.#readEach(leaders, (leader) => {
      const state = reported.get(leader.shardId);
      // Another shard may have written to the range of a frozen one.
      const isUnchanged =
        state !== undefined && !leader.isFrozen && isSameState(reportOf(leader), state);
      (isUnchanged ? unchangedShardIds : changedShardIds).push(leader.shardId);
      this.#pause.resumeShard(id, leader.shardId);
    });
    return { unchangedShardIds, changedShardIds };
  }

  async resume(id: string): Promise<void> {
    this.#snapshots.resume(id);
  }

  read(id: string, position: PagePosition): Promise<ClusterSnapshotPage> {
    return this.#pages.read(id, position);
  }

  async renew(id: string, doneShardIds: readonly ShardId[]): Promise<void> {
    this.#snapshots.renew(id, SNAPSHOT_LEASE_MS);
    for (const shardId of doneShardIds) this.#snapshots.unpin(id, shardId);
  }

  async release(id: string): Promise<void> {
    this.#snapshots.release(id);
  }

  /** Frees the before-images and blob files that snapshots retain. */
  onOutOfSpace(): void {
    this.#snapshots.releaseAll();
  }

  stop(): void {
    this.#isStopped = true;
    this.#snapshots.releaseAll();
  }

  /** Pins each leader within a linearizable read, which flushes it, so no write has to pause. */
  #pinWhenRead(id: string, leaders: readonly KvReplica[]): Promise<void> {
    return this.#readEach(leaders, (leader) => this.#pinOrFlush(id, leader), { wantsEngine: true });
  }

  #pinWhenDrained(id: string, leaders: readonly KvReplica[]): Promise<void> {
    return this.#untilEach(leaders, (leader) => {
      if (!leader.isLeader) return true;
      if (leader.hasUnapplied) return false;
      // Followers would learn the last commit index only with a later heartbeat.
      leader.broadcastCommit();
      this.#options.enqueue(leader);
      return this.#pinOrFlush(id, leader);
    });
  }

  /**
   * Returns false if the replica must flush first. Once it has, no write in flight changes its
   * data, so the engine snapshot has exactly the state that the replica reports.
   */
  #pinOrFlush(id: string, replica: KvReplica): boolean {
    const { host, enqueue } = this.#options;
    const isInService =
      host.get(replica.shardId) === replica && !replica.isInstalling && !replica.isFrozen;
    // A restore may have begun since `prepare`.
    if (!isInService || this.#options.shards.isClosed(replica) || !this.#snapshots.has(id))
      return true;
    if (replica.isFlushed) {
      this.#snapshots.pin(id, {
        shard: reportOf(replica),
        locks: replica.machine.transactions.allLocks(),
        stamp: replica.machine.clock.timestamp,
      });
      return true;
    }
    replica.requestFlush();
    enqueue(replica);
    return false;
  }

  /** Repeats `step` for each item until it returns true, for at most `APPLY_WAIT_MS`. */
  async #untilEach<Item>(items: readonly Item[], step: (item: Item) => boolean): Promise<void> {
    const { clock } = this.#options;
    const deadline = clock.now() + APPLY_WAIT_MS;
    let waiting = items.filter((item) => !step(item));
    while (waiting.length > 0 && clock.now() < deadline) {
      await sleep(clock, APPLY_POLL_MS);
      waiting = waiting.filter((item) => !step(item));
    }
  }

  /** Calls `read` in the turn in which ReadIndex succeeds, and skips leaders for which it fails. */
  async #readEach(
    leaders: readonly KvReplica[],
    read: (leader: KvReplica) => void,
    { wantsEngine } = { wantsEngine: false },
  ): Promise<void> {
    const { clock, enqueue } = this.#options;
    const deadline = clock.now() + READ_WAIT_MS;
    const readOne = (leader: KvReplica): Promise<void> =>
      new Promise((done) => {
        const resolve = (): void => {
          read(leader);
          done();
        };
        leader.read({ deadline, wantsEngine, resolve, reject: () => done() });
        enqueue(leader);
      });
    await Promise.all(leaders.map(readOne));
  }

  /** Throws if the store loop is stalled, or the write pause would wait for this store's pins. */
  async #requireWorkingLoop(): Promise<void> {
    const { clock, nextTurn, storeId } = this.#options;
    const turned = new AbortController();
    this.#nextTurn ??= nextTurn().finally(() => {
      this.#nextTurn = undefined;
    });
    const wake = (): void => turned.abort();
    this.#nextTurn.then(wake, wake);
    await sleep(clock, READ_WAIT_MS, turned.signal);
    if (turned.signal.aborted) return;
    throw new MatrixError('UNAVAILABLE', `The disk of store ${storeId()} is stalled or full`);
  }

  #leaders(): KvReplica[] {
    return this.#options.shards
      .all()
      .filter(({ isLeader, meta }) => isLeader && !isReserved(meta.start));
  }

  #ownProcessId(): string {
    this.#processId ??= toHex(generateBytes(this.#options.random, PROCESS_ID_BYTES));
    return this.#processId;
  }
}

/** The applied state, which is always committed. */
function reportOf(replica: KvReplica): ShardReport {
  const { shardId, meta, machine, sizeBytes } = replica;
  const { lastVersion } = machine.counters;
  const { start, end } = nativeRange(meta);
  const table = machine.transactions;
  return {
    shardId,
    generation: meta.epoch.generation,
    lastVersion,
    start,
    end,
    sizeBytes,
    lockedBy: table.allLocks().map(({ transaction }) => transaction.id),
    commits: table.allCommits().map(({ transaction }) => transaction.id),
  };
}

function isBehind(current: ShardState, wanted: ShardState): boolean {
  return current.generation < wanted.generation || current.lastVersion < wanted.lastVersion;
}
