// Tracks a shard's pending proposals: first in a queue for the next turn, then by the index of
// their log entry. Each is settled exactly once, with a result, a rejection or a timeout.

import { must } from '../../../lib/kernel/assert.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError, type RouteHint } from '../../../lib/kernel/errors.ts';
import type { EntryId, LogIndex, ShardId, Term } from '../../../lib/kernel/ids.ts';
import { InFlightMap } from '../../../lib/kernel/in-flight.ts';
import type { Metrics } from '../../../lib/kernel/observer.ts';
import type { ProposeResult, Raft } from '../raft/raft.ts';
import { encodeEntryBatch, splitIntoEntries } from './entry-batch.ts';
import type { LogLimits } from './log-compaction.ts';

export interface Waiter<Value> {
  /** An absolute time on the node's clock. */
  readonly deadline: number;
  resolve(value: Value): void;
  reject(error: MatrixError): void;
}

export interface Proposal {
  readonly bytes: Uint8Array;
  /** Receives the encoded result of `apply`. */
  readonly waiter: Waiter<Uint8Array>;
  /** The command changes the shard itself, so its commit is broadcast immediately. */
  readonly isUrgent?: boolean;
  /** Identifies all attempts of one write. A retry shares the result of an attempt in the log. */
  readonly callId?: string | undefined;
}

export interface ProposalsOptions {
  readonly shardId: ShardId;
  readonly raft: Pick<Raft, 'propose' | 'broadcastCommitOf'>;
  readonly limits: Pick<
    LogLimits,
    'proposalsMax' | 'proposeBytesMax' | 'uncommittedBytesMax' | 'messageBytesMax'
  >;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** True for a command that needs its own entry, because the replica itself acts on it. */
  readonly isAlone: (command: Uint8Array) => boolean;
  /** Builds the NOT_LEADER error. */
  readonly notLeader: () => MatrixError;
  /** While true, proposals stay in the queue, within its bounds and their deadlines. */
  readonly isPaused?: (() => boolean) | undefined;
}

interface Writer {
  readonly waiter: Waiter<Uint8Array>;
  /** The position of the writer's command within the entry. */
  readonly position: number;
}

interface ProposedEntry {
  readonly term: Term;
  readonly proposedAt: number;
  isCommitted?: boolean;
  readonly callIds: string[];
  /** The writers that are still waiting. */
  writers: Writer[];
}

/** Keeps entries well below the message size limit, so that a retransmission is cheap. */
const ENTRIES_PER_MESSAGE = 4;

/** Invariant: at most `proposalsMax` writers are pending, in the queue and the log combined. */
export class Proposals {
  readonly #options: ProposalsOptions;
  #queue: Proposal[] = [];
  #queuedBytes = 0;
  readonly #inLog = new InFlightMap<LogIndex, ProposedEntry>();
  readonly #calls = new Map<string, { readonly entry: ProposedEntry; readonly position: number }>();
  #writersInLog = 0;

  constructor(options: ProposalsOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#queue.length + this.#writersInLog;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get queuedCommands(): readonly Uint8Array[] {
    return this.#queue.map(({ bytes }) => bytes);
  }

  /** True if the next turn has something to propose. */
  get areQueued(): boolean {
    return this.#queue.length > 0 && this.#options.isPaused?.() !== true;
  }

  /** Queues a command for the next turn. */
  add(proposal: Proposal): void {
    const { shardId, limits } = this.#options;
    if (this.size < limits.proposalsMax && this.#joinEarlierAttempt(proposal)) return;
    const bytes = this.#queuedBytes + proposal.bytes.length;
    // A stalled disk blocks the turn indefinitely, so bound the bytes as well (lesson 18). An empty
    // queue accepts an oversized command, which could otherwise never succeed.
    const fits = this.#queue.length === 0 || bytes <= queueBytesMax(limits);
    if (this.size < limits.proposalsMax && fits) {
      this.#queue.push(proposal);
      this.#queuedBytes = bytes;
      return;
    }
    const text = `Shard ${shardId} has too many pending writes`;
    proposal.waiter.reject(new MatrixError('OVERLOADED', text));
  }

  /** Calls `done` when the newest pending proposal is settled, or at once if there is none. */
  afterPending(done: () => void): void {
    const pending: { readonly waiter: Waiter<Uint8Array> }[] | undefined =
      this.#queue.length > 0 ? this.#queue : this.#inLog.values().at(-1)?.writers;
    const last = pending?.at(-1);
    if (last === undefined) done();
    else if (last.waiter instanceof ObservedWaiter) last.waiter.observers.push(done);
    else pending?.splice(-1, 1, { ...last, waiter: new ObservedWaiter(last.waiter, [done]) });
  }

  /** Proposes one turn's worth of the queue in as few entries as possible, or rejects it. */
  proposeQueued(): void {
    if (!this.areQueued) return;
    // Expire here too, because ticks are too infrequent and a long turn delays them.
    this.#expireQueue(this.#options.clock.now());
    if (this.#queue.length === 0) return;
    const queue = this.#takeForTurn();
    const { raft, limits, isAlone } = this.#options;
    const entries = splitIntoEntries(queue, limits.messageBytesMax / ENTRIES_PER_MESSAGE, isAlone);
    const result = raft.propose(entries.map(dataOf));
    if (result.type !== 'accepted') {
      const error = this.#rejection(result);
      for (const { waiter } of queue) waiter.reject(error);
      return;
    }
    const { term, index } = result.first;
    entries.forEach((proposals, offset) => {
      this.#await({ term, index: index + offset }, proposals);
      if (proposals[0]?.isUrgent === true) raft.broadcastCommitOf(index + offset);
    });
  }

  /** Records the commit latency of those committed entries that were proposed here. */
  measureCommits(committed: readonly EntryId[], now: number): void {
    for (const { term, index } of committed) {
      const entry = this.#inLog.get(index);
      // An entry is delivered again until it is applied.
      if (entry?.term !== term || entry.isCommitted === true) continue;
      entry.isCommitted = true;
      const seconds = (now - entry.proposedAt) / 1000;
      this.#options.metrics.observe('matrixkv_raft_commit_seconds', seconds);
    }
  }

  /** Delivers the results of an applied entry to the writers waiting at its index. */
  settle(id: EntryId, results: readonly Uint8Array[]): void {
    const entry = this.#takeEntry(id.index);
    if (entry === undefined) return;
    for (const { waiter, position } of entry.writers) {
      if (entry.term !== id.term) waiter.reject(overwritten(id.index));
      else waiter.resolve(must(results[position], 'Every command of an entry must have a result'));
    }
  }

  /**
   * Fails the writers in the log with an unknown outcome after a loss of leadership. The next
   * leader may or may not commit their entries.
   */
  abandon(hint: RouteHint): void {
    for (const [index] of this.#inLog.entries()) this.#abandonEntry(index, hint);
  }

  expire(now: number): void {
    this.#expireQueue(now);
    // Most ticks find no writer, and need no copy of the entries.
    if (this.#writersInLog === 0) return;
    const text = 'Write was not committed before its deadline';
    for (const [index, entry] of this.#inLog.entries()) {
      const late = entry.writers.filter(({ waiter }) => waiter.deadline <= now);
      if (late.length === 0) continue;
      entry.writers = entry.writers.filter(({ waiter }) => waiter.deadline > now);
      this.#writersInLog -= late.length;
      if (entry.writers.length + entry.callIds.length === 0) this.#inLog.delete(index);
      for (const { waiter } of late) {
        waiter.reject(new MatrixError('TIMEOUT', text, { outcome: 'unknown' }));
      }
    }
  }

  /** Rejects queued writers with `error`, and writers in the log with an unknown outcome. */
  close(error: MatrixError): void {
    for (const { waiter } of this.#takeQueue()) waiter.reject(error);
    this.abandon({});
  }

  #joinEarlierAttempt({ callId, waiter }: Proposal): boolean {
    const earlier = callId === undefined ? undefined : this.#calls.get(callId);
    if (earlier === undefined) return false;
    earlier.entry.writers.push({ waiter, position: earlier.position });
    this.#writersInLog += 1;
    return true;
  }

  /** Times out queued writes as not applied, even while a stalled disk blocks the turn. */
  #expireQueue(now: number): void {
    if (this.#queue.every(({ waiter }) => waiter.deadline > now)) return;
    const text = 'Write was not started before its deadline';
    for (const proposal of this.#takeQueue()) {
      if (proposal.waiter.deadline > now) this.add(proposal);
      else proposal.waiter.reject(new MatrixError('TIMEOUT', text, { outcome: 'not-applied' }));
    }
  }

  /** The oldest proposals that fit in `proposeBytesMax`, and at least one. */
  #takeForTurn(): Proposal[] {
    const { proposeBytesMax } = this.#options.limits;
    if (this.#queuedBytes <= proposeBytesMax) return this.#takeQueue();
    let count = 0;
    let takenBytes = 0;
    for (const { bytes } of this.#queue) {
      if (count > 0 && takenBytes + bytes.length > proposeBytesMax) break;
      count += 1;
      takenBytes += bytes.length;
    }
    this.#queuedBytes -= takenBytes;
    return this.#queue.splice(0, count);
  }

  #takeQueue(): Proposal[] {
    const queue = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    return queue;
  }

  /** `proposals` must be in the order of their commands in the entry. */
  #await(id: EntryId, proposals: readonly Proposal[]): void {
    // An older proposal at this index was truncated from the local log. Its outcome is unknown,
    // because a later leader may still commit it from another replica's log.
    this.#abandonEntry(id.index, {});
    const proposedAt = this.#options.clock.now();
    const entry: ProposedEntry = { term: id.term, proposedAt, callIds: [], writers: [] };
    proposals.forEach(({ waiter, callId }, position) => {
      entry.writers.push({ waiter, position });
      if (callId === undefined) return;
      entry.callIds.push(callId);
      this.#calls.set(callId, { entry, position });
    });
    this.#inLog.set(id.index, entry);
    this.#writersInLog += proposals.length;
  }

  #abandonEntry(index: LogIndex, hint: RouteHint): void {
    for (const { waiter } of this.#takeEntry(index)?.writers ?? []) waiter.reject(undecided(hint));
  }

  #takeEntry(index: LogIndex): ProposedEntry | undefined {
    const entry = this.#inLog.get(index);
    if (entry === undefined) return undefined;
    this.#inLog.delete(index);
    this.#writersInLog -= entry.writers.length;
    for (const callId of entry.callIds) this.#calls.delete(callId);
    return entry;
  }

  #rejection(result: Exclude<ProposeResult, { type: 'accepted' }>): MatrixError {
    const { shardId, notLeader } = this.#options;
    if (result.type === 'not-leader') return notLeader();
    return new MatrixError('OVERLOADED', `Shard ${shardId} is temporarily not accepting writes`);
  }
}

/** The queue's byte limit: the uncommitted limit, plus the part of it that exceeds one turn. */
function queueBytesMax(limits: ProposalsOptions['limits']): number {
  const { uncommittedBytesMax, proposeBytesMax } = limits;
  return uncommittedBytesMax + Math.max(0, uncommittedBytesMax - proposeBytesMax);
}

/** Calls its observers after the proposal's own waiter. */
class ObservedWaiter implements Waiter<Uint8Array> {
  readonly deadline: number;
  readonly observers: (() => void)[];
  readonly #waiter: Waiter<Uint8Array>;

  constructor(waiter: Waiter<Uint8Array>, observers: (() => void)[]) {
    this.deadline = waiter.deadline;
    this.observers = observers;
    this.#waiter = waiter;
  }

  resolve(value: Uint8Array): void {
    this.#waiter.resolve(value);
    for (const done of this.observers) done();
  }

  reject(error: MatrixError): void {
    this.#waiter.reject(error);
    for (const done of this.observers) done();
  }
}

/** A single command is stored without the batch wrapper. */
function dataOf(proposals: readonly Proposal[]): Uint8Array {
  const commands = proposals.map(({ bytes }) => bytes);
  const [first] = commands;
  return commands.length === 1 && first !== undefined ? first : encodeEntryBatch(commands);
}

function undecided(hint: RouteHint): MatrixError {
  const options = { outcome: 'unknown', retry: 'elsewhere', hint } as const;
  return new MatrixError('OUTCOME_UNKNOWN', 'Leadership changed during the write', options);
}

/** Another entry was committed at this index, so the proposed entry can never commit. */
function overwritten(index: LogIndex): MatrixError {
  return new MatrixError('NOT_LEADER', `Entry ${index} was replaced by a newer leader`);
}
