// Writers of a shard from their call to their answer: first in the queue for the next turn, then by
// the index of their entry in the log. Each is settled exactly once: by its answer, by a refusal,
// or by its deadline.

import { must } from '../../kernel/assert.ts';
import { MatrixError, type RouteHint } from '../../kernel/errors.ts';
import type { EntryId, LogIndex, ShardId, Term } from '../../kernel/ids.ts';
import type { ProposeResult, Raft } from '../raft/raft.ts';
import { encodeEntryBatch, splitIntoEntries } from './kv/entry-batch.ts';
import type { LogLimits } from './log-compaction.ts';

export interface Waiter<Value> {
  /** Absolute, on the node's clock. */
  readonly deadline: number;
  resolve(value: Value): void;
  reject(error: MatrixError): void;
}

export interface Proposal {
  readonly bytes: Uint8Array;
  /** Gets the encoded result of `apply`. */
  readonly waiter: Waiter<Uint8Array>;
  /** It changes the shard itself: followers are to apply it at once. */
  readonly isUrgent?: boolean;
  /** The same for all attempts of one write: while one is in the log, the others wait for it. */
  readonly callId?: string | undefined;
}

export interface ProposalsOptions {
  readonly shardId: ShardId;
  readonly raft: Pick<Raft, 'propose' | 'broadcastCommitOf'>;
  readonly limits: Pick<
    LogLimits,
    'proposalsMax' | 'proposeBytesMax' | 'uncommittedBytesMax' | 'messageBytesMax'
  >;
  /** The refusal of a replica that does not lead. */
  readonly notLeader: () => MatrixError;
}

interface Writer {
  readonly waiter: Waiter<Uint8Array>;
  /** Of its command in the entry. */
  readonly position: number;
}

interface ProposedEntry {
  readonly term: Term;
  readonly callIds: string[];
  /** Those that still wait. */
  writers: Writer[];
}

/** Entries stay well below what one message holds: a lost message does not cost much. */
const ENTRIES_PER_MESSAGE = 4;

/** Invariant: at most `proposalsMax` writers wait, in the queue and in the log together. */
export class Proposals {
  readonly #options: ProposalsOptions;
  #queue: Proposal[] = [];
  #queuedBytes = 0;
  readonly #inLog = new Map<LogIndex, ProposedEntry>();
  readonly #calls = new Map<string, { readonly entry: ProposedEntry; readonly position: number }>();
  #writersInLog = 0;

  constructor(options: ProposalsOptions) {
    this.#options = options;
  }

  /** Writers that wait. */
  get size(): number {
    return this.#queue.length + this.#writersInLog;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get areQueued(): boolean {
    return this.#queue.length > 0;
  }

  /** Queues a command for the next turn. */
  add(proposal: Proposal): void {
    const { shardId, limits } = this.#options;
    if (this.size < limits.proposalsMax && this.#joinEarlierAttempt(proposal)) return;
    const bytes = this.#queuedBytes + proposal.bytes.length;
    // A turn may last as long as the disk hangs, so the bytes are bounded as well (lesson 18). What
    // is too large on its own goes through alone: a limit is no dead end.
    const fits = this.#queue.length === 0 || bytes <= queueBytesMax(limits);
    if (this.size < limits.proposalsMax && fits) {
      this.#queue.push(proposal);
      this.#queuedBytes = bytes;
      return;
    }
    const text = `Shard ${shardId} has too many writes waiting`;
    proposal.waiter.reject(new MatrixError('OVERLOADED', text));
  }

  /** Appends one turn's share of the queue in as few entries as hold it, or rejects that share. */
  proposeQueued(): void {
    const queue = this.#takeForTurn();
    if (queue.length === 0) return;
    const { raft, limits } = this.#options;
    const entries = splitIntoEntries(queue, limits.messageBytesMax / ENTRIES_PER_MESSAGE);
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

  /** The entry at this position was applied: whoever proposed its commands gets their answers. */
  settle(id: EntryId, results: readonly Uint8Array[]): void {
    const entry = this.#takeEntry(id.index);
    if (entry === undefined) return;
    for (const { waiter, position } of entry.writers) {
      if (entry.term !== id.term) waiter.reject(overwritten(id.index));
      else waiter.resolve(must(results[position], 'Every command of an entry has its answer'));
    }
  }

  /**
   * Leadership is gone. Entries that are in the log may still be committed by the next leader, or
   * may not.
   */
  abandon(hint: RouteHint): void {
    for (const index of [...this.#inLog.keys()]) this.#abandonEntry(index, hint);
  }

  expire(now: number): void {
    this.#expireQueue(now);
    const text = 'Write was not committed before its deadline';
    for (const [index, entry] of this.#inLog) {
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

  /** Those in the queue are told why; of those in the log nobody knows the outcome. */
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

  /** A disk that hangs holds the queue back, but not the word that nothing was done. */
  #expireQueue(now: number): void {
    if (this.#queue.every(({ waiter }) => waiter.deadline > now)) return;
    const text = 'Write was not begun before its deadline';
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

  /** In the order of their commands in the entry. */
  #await(id: EntryId, proposals: readonly Proposal[]): void {
    // An older proposal that waited here is gone from this log, but may live on in another one and
    // be committed by a later leader: only what is applied at its place decides.
    this.#abandonEntry(id.index, {});
    const entry: ProposedEntry = { term: id.term, callIds: [], writers: [] };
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
    return new MatrixError('OVERLOADED', `Shard ${shardId} takes no writes at the moment`);
  }
}

/** As much as may be uncommitted, plus the part of that which does not fit in one turn. */
function queueBytesMax(limits: ProposalsOptions['limits']): number {
  const { uncommittedBytesMax, proposeBytesMax } = limits;
  return uncommittedBytesMax + Math.max(0, uncommittedBytesMax - proposeBytesMax);
}

/** Who writes alone needs no frame around the command. */
function dataOf(proposals: readonly Proposal[]): Uint8Array {
  const commands = proposals.map(({ bytes }) => bytes);
  const [first] = commands;
  return commands.length === 1 && first !== undefined ? first : encodeEntryBatch(commands);
}

function undecided(hint: RouteHint): MatrixError {
  const options = { outcome: 'unknown', retry: 'elsewhere', hint } as const;
  return new MatrixError('OUTCOME_UNKNOWN', 'Leadership changed during the write', options);
}

/** Another entry was committed at this place, so this one never will be. */
function overwritten(index: LogIndex): MatrixError {
  return new MatrixError('NOT_LEADER', `Entry ${index} was replaced by a newer leader`);
}
