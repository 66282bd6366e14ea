// One attempt to take a snapshot of the whole cluster. Each phase calls all stores:
//
// 1. prepare: the shards wake, and the attempt waits until each has a leader;
// 2. report: the stores pause their writes, and each leader pins and reports its state;
// 3. pin: the followers pin the same states, so that the snapshot survives the loss of a store;
// 4. confirm: each leader checks by ReadIndex that its state is unchanged, and resumes its writes.
//
// Safety rests on the last phase alone, which makes it a double collect. Every reported state was
// committed before the first confirmation began, and was still current after that. Versions only
// grow, so all shards were in these states at that moment. The pause only makes success likely.
//
// A lock counts as written if any report has the commit record of its transaction. A record
// outlives all its locks, so the snapshot holds each batch across shards entirely or not at all.
//
// A per-shard snapshot neither pauses nor confirms.

import type { CallOptions } from '../../../../lib/backup/api/call-options.ts';
import type {
  ClusterSnapshot,
  ClusterSnapshotRequest,
  ClusterSnapshotShard,
} from '../../../../lib/backup/api/snapshot-service.ts';
import { describeBytes, toHex } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { type ErrorCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId, StoreId } from '../../../../lib/kernel/ids.ts';
import { Coverage, type ReportedShard } from './coverage.ts';
import { checkListSize } from './list-size.ts';
import type {
  ClusterSnapshotParticipant,
  ShardReports,
  ShardState,
  WantedState,
} from './participant.ts';
import { type Poll, pollStores, type StoreFailures } from './poll-stores.ts';

export interface AttemptOptions extends ClusterSnapshotRequest, CallOptions {
  readonly id: string;
  readonly clock: Clock;
  readonly storeIds: readonly StoreId[];
  /** The store of this node, or NO_ID. */
  readonly localStoreId: StoreId;
  readonly participant: (storeId: StoreId) => ClusterSnapshotParticipant;
}

export type TakenSnapshot = Pick<ClusterSnapshot, 'takenAt' | 'pauseMs' | 'shards'>;

/** A shard changed between its report and its confirmation. */
export class VoidedError extends MatrixError {
  constructor(shardId: ShardId) {
    super('UNAVAILABLE', `Cannot take a snapshot: shard ${shardId} changed during the write pause`);
  }
}

/** How long `prepare` waits for every shard to have a leader. It covers several elections. */
const PREPARE_MS = 10_000;
/** The delay between `prepare` calls to a store. Each costs a ReadIndex round per led shard. */
const PREPARE_DELAY_MS = 500;
/** How long the attempt waits for stores that it does not need, while no write is paused. */
const STRAGGLER_MS = 500;
/** How long the attempt waits for followers to pin their states. */
const PIN_MS = 250;
/** The attempt continues after the pause has ended, because an idle shard stays unchanged. */
const OVERTIME_MS = 5000;
const FAILURES_NAMED_MAX = 3;
/** These end the attempt: a restore, or too many shards. Others affect one store. */
const FATAL_CODES: readonly ErrorCode[] = ['PRECONDITION_FAILED', 'TOO_LARGE'];

export class Attempt {
  readonly #options: AttemptOptions;
  /** The stores that responded to `prepare`. Phases wait for the others only if they lead. */
  readonly #prepared = new Set<StoreId>();
  readonly #processIds = new Map<StoreId, string>();
  /** The stores that have pinned each shard's reported state. */
  readonly #pins = new Map<ShardId, Set<StoreId>>();
  /** The ids of all transactions that a report has shown as committed, in hex. */
  readonly #commits = new Set<string>();

  constructor(options: AttemptOptions) {
    this.#options = options;
  }

  get preparedStoreIds(): readonly StoreId[] {
    return [...this.#prepared];
  }

  async prepare(): Promise<void> {
    const { id, clock, storeIds } = this.#options;
    const prepare = async (storeId: StoreId): Promise<ShardReports> => {
      const reports = await this.#participant(storeId).prepare(id);
      this.#prepared.add(storeId);
      return reports;
    };
    const shards = await this.#collect(prepare, {
      awaited: { storeIds, deadline: clock.now() + STRAGGLER_MS },
      delayMs: PREPARE_DELAY_MS,
      deadline: clock.now() + PREPARE_MS,
    });
    checkListSize(shards, 'cluster');
  }

  /** The caller must release the snapshot if this fails. */
  async take(): Promise<TakenSnapshot> {
    const { id, clock, isPerShard, pauseMaxMs } = this.#options;
    const startedAt = clock.now();
    const pauseEnd = startedAt + pauseMaxMs;
    const deadline = pauseEnd + OVERTIME_MS;
    const pauseLeftMs = (): number | undefined =>
      isPerShard ? undefined : Math.max(0, Math.floor(pauseEnd - clock.now()));
    const report = (storeId: StoreId): Promise<ShardReports> =>
      this.#participant(storeId).report(id, pauseLeftMs());
    const reported = await this.#collect(report, { deadline });
    const takenAt = Math.floor(clock.wallNow());
    // Decide now which locks count as written: a late report may show a commit after `confirm`.
    const shards = reported.map((shard) => {
      return { ...shard, committed: shard.lockedBy.filter((one) => this.#commits.has(toHex(one))) };
    });
    const states = shards.map(stateOf);
    await this.#pin(shards.map((shard) => ({ ...stateOf(shard), committed: shard.committed })));
    if (isPerShard) return { takenAt, pauseMs: 0, shards: this.#describe(shards) };
    await this.#confirm(states, deadline);
    const pauseMs = Math.min(Math.ceil(clock.now() - startedAt), pauseMaxMs);
    await this.#resume();
    return { takenAt, pauseMs, shards: this.#describe(shards) };
  }

  /** Resolves once the reports cover all keys. */
  async #collect(
    ask: (storeId: StoreId) => Promise<ShardReports>,
    limits: Pick<Poll, 'awaited' | 'delayMs' | 'deadline'>,
  ): Promise<readonly ReportedShard[]> {
    const coverage = new Coverage();
    const failures = await this.#poll({
      ...limits,
      isFatal: ({ code }) => FATAL_CODES.includes(code),
      call: async (storeId) => {
        const { processId, shards } = await ask(storeId);
        this.#processIds.set(storeId, processId);
        coverage.add(storeId, shards);
        for (const id of shards.flatMap(({ commits }) => commits)) this.#commits.add(toHex(id));
      },
      isDone: () => coverage.walk().gap === undefined,
    });
    const { shards, gap } = coverage.walk();
    if (gap === undefined) return shards;
    const shard = gap.length === 0 ? 'the first shard' : `the shard at key ${describeBytes(gap)}`;
    throw unavailable(`no leader has reported ${shard}`, failures);
  }

  /** Asks all stores to pin the states. A response that arrives in a later phase still counts. */
  async #pin(states: readonly WantedState[]): Promise<void> {
    const { id, clock } = this.#options;
    const deadline = clock.now() + PIN_MS;
    for (const { shardId } of states) this.#pins.set(shardId, new Set());
    await this.#poll({
      call: async (storeId) => {
        const { processId, shardIds } = await this.#participant(storeId).pin(id, states);
        this.#processIds.set(storeId, processId);
        for (const shardId of shardIds) this.#pins.get(shardId)?.add(storeId);
      },
      awaited: { storeIds: this.#prepared, deadline },
      deadline,
    });
  }

  async #confirm(states: readonly ShardState[], deadline: number): Promise<void> {
    const { id } = this.#options;
    const unconfirmed = new Map(states.map((state) => [state.shardId, state]));
    const failures = await this.#poll({
      call: async (storeId) => {
        const result = await this.#participant(storeId).confirm(id, [...unconfirmed.values()]);
        for (const shardId of result.unchangedShardIds) unconfirmed.delete(shardId);
        const changed = result.changedShardIds.find((shardId) => unconfirmed.has(shardId));
        if (changed !== undefined) throw new VoidedError(changed);
      },
      isDone: () => unconfirmed.size === 0,
      isFatal: (error) => error instanceof VoidedError,
      deadline,
    });
    const [missing] = unconfirmed.keys();
    if (missing === undefined) return;
    throw unavailable(`no leader has confirmed shard ${missing}`, failures);
  }

  /** Ends the pause on all stores. The leaders have resumed, but a follower may be elected. */
  async #resume(): Promise<void> {
    const { id, deadline } = this.#options;
    await this.#poll({ call: (storeId) => this.#participant(storeId).resume(id), deadline });
  }

  #describe(shards: readonly (ReportedShard & WantedState)[]): ClusterSnapshotShard[] {
    const { localStoreId } = this.#options;
    return shards.map((shard) => {
      const { shardId, start, end, lastVersion, sizeBytes, storeId: leader } = shard;
      // Prefer the local store, which saves a hop. The leader is last, because clients load it.
      const rank = (storeId: StoreId): number =>
        storeId === localStoreId ? -1 : Number(storeId === leader);
      // Only a store that has responded to the pin knows which locks count as written.
      const hasCommitted = shard.committed.length > 0;
      const pinned = new Set([
        ...(hasCommitted ? [] : [leader]),
        ...(this.#pins.get(shardId) ?? []),
      ]);
      if (pinned.size === 0) throw unavailable(`no store has pinned shard ${shardId}`, new Map());
      const storeIds = [...pinned].sort((a, b) => rank(a) - rank(b));
      // Committed locks make the content differ from the state, so no backup may reuse the shard.
      const tagged = hasCommitted ? [] : storeIds;
      const tags = tagged.map((storeId) => tagOf(shard, this.#processIds.get(storeId) ?? ''));
      return { shardId, start, end, lastVersion, sizeBytes, storeIds, tags };
    });
  }

  #participant(storeId: StoreId): ClusterSnapshotParticipant {
    return this.#options.participant(storeId);
  }

  async #poll(poll: Omit<Poll, 'clock' | 'storeIds'>): Promise<StoreFailures> {
    const { clock, storeIds, signal } = this.#options;
    const deadline = Math.min(poll.deadline, this.#options.deadline);
    const failures = await pollStores({ ...poll, clock, storeIds, deadline, signal });
    if (signal?.aborted !== true) return failures;
    throw new MatrixError('CANCELLED', 'The snapshot was cancelled', { outcome: 'not-applied' });
  }
}

function stateOf({ shardId, generation, lastVersion }: ShardState): ShardState {
  return { shardId, generation, lastVersion };
}

/**
 * One process sees only one history of a shard, in which the generation determines the range. A
 * cluster that was recreated or rolled back may repeat the numbers, but has other processes.
 */
function tagOf({ shardId, generation, lastVersion }: ShardState, processId: string): string {
  return `${processId}-${shardId}-${generation}-${lastVersion}`;
}

function unavailable(problem: string, failures: StoreFailures): MatrixError {
  const named = [...failures].slice(0, FAILURES_NAMED_MAX);
  const reasons = named.map(([storeId, reason]) => ` (store ${storeId}: ${reason})`).join('');
  return new MatrixError('UNAVAILABLE', `Cannot take a snapshot: ${problem}${reasons}`);
}
