// The store loop, which drives all replicas of a node. Each iteration is a turn with three phases:
//
// 1. collect: every queued replica adds its writes to one shared batch;
// 2. write: the batch is written with ONE fsync, as a group commit (lesson 1);
// 3. finish: each replica is notified, and sends the messages that waited for the write.
//
// Work for the next turn accumulates during the write, which provides both batching and
// backpressure.

import { assert } from '../../../lib/kernel/assert.ts';
import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { Replica } from '../shard/replica.ts';
import type { Effect, Turn } from '../shard/turn.ts';
import type { Survives, WriteOperation } from '../storage/engine.ts';
import { OverlayBatch } from '../storage/overlay-batch.ts';
import { type RecordReader, sizeOf } from '../storage/write-buffer.ts';
import type { DelayMeter } from './delay-meter.ts';
import type { StoreLimits } from './space/limits.ts';
import type { StoreContext } from './store-context.ts';
import type { TickMeter } from './tick-meter.ts';

export interface TurnLoopOptions
  extends Pick<StoreContext, 'engine' | 'clock' | 'observer' | 'send'>,
    Pick<StoreContext, 'replicaCorrupted' | 'failed'> {
  readonly limits: Pick<StoreLimits, 'turnBytesMax'>;
  readonly delay: Pick<DelayMeter, 'beginWrite' | 'wrote'>;
  readonly tickMeter: Pick<TickMeter, 'wrote'>;
  /** The uncached engine, for applying entries. State machines have their own caches. */
  readonly stored: RecordReader;
  /** Claims the range of a new shard whose initial state is in the batch. */
  readonly reserve: (meta: ShardMeta) => void;
  /** Executes an effect once its turn is durable. */
  readonly perform: (effect: Effect) => void;
  /** Reports completed writes, before any reader can see them. */
  readonly written: (operations: readonly WriteOperation[]) => void;
  readonly tookTurn: (replica: Replica) => void;
}

/** The output of the collect phase, kept until the write completes. */
interface Collected {
  readonly batch: OverlayBatch;
  readonly effects: Effect[];
  /** All replicas on which `collect` was called. */
  readonly taken: Replica[];
  /** The replicas that need a `finish` call after the write. */
  readonly finishing: Replica[];
  /** Which part of the batch must be durable before the turn finishes. */
  survives: Survives;
}

interface Submission {
  readonly operations: readonly WriteOperation[];
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

const MIB = 1024 * 1024;
/**
 * Maximum size of the submissions in one turn, in addition to the replicas' writes. A client write
 * waits for the preceding turn, which this lengthens by 10 ms on a typical disk. In return,
 * snapshots are received four times as fast as with 1 MiB.
 */
const SUBMITTED_BYTES_MAX = 4 * MIB;
/** Bounds the CPU time that many small operations add to a turn. */
const SUBMITTED_OPERATIONS_MAX = 4_000;
/**
 * Once a turn reaches this many operations or `turnBytesMax`, the remaining replicas go first in
 * the next turn. The last replica may exceed both limits, up to its own.
 */
const TURN_OPERATIONS_MAX = 100_000;
/** Limits the time of the collect phase in the same way, because it blocks the thread. */
const COLLECT_MS_MAX = 40;

export class TurnLoop {
  readonly #options: TurnLoopOptions;
  /** Replicas that may have work, interleaved with the markers of `nextTurn` callers. */
  readonly #queue = new Set<Replica | Submission>();
  #submissions: Submission[] = [];
  #isScheduled = false;
  #collected: Collected | undefined;
  /** Settles when the turn in flight ends, whether it succeeds or fails. */
  #running: Promise<void> | undefined;
  #isSuspended = false;
  #isStopped = false;

  constructor(options: TurnLoopOptions) {
    this.#options = options;
  }

  /** Reads the flushed state, including the batch that is still being written. */
  get(key: Uint8Array): Uint8Array | undefined {
    const { engine } = this.#options;
    return this.#collected === undefined ? engine.get(key) : this.#collected.batch.get(key, engine);
  }

  /** Schedules a replica that may have work for the next turn with spare capacity. */
  enqueue(replica: Replica): void {
    // Many messages cause no work, such as a redundant read acknowledgement. During a turn always
    // enqueue, because `hasWork` is not reliable until the turn has finished.
    if (this.#running === undefined && !replica.hasWork()) return;
    this.#queue.add(replica);
    this.#schedule();
  }

  /** Adds other writes, such as snapshot chunks, to the next turn. Resolves once durable. */
  submit(operations: readonly WriteOperation[]): Promise<void> {
    return this.#wait(operations, (submission) => this.#submissions.push(submission));
  }

  /**
   * Resolves after every replica queued before this call has completed a turn that began after the
   * call. Rejects if the loop is stopped.
   */
  nextTurn(): Promise<void> {
    return this.#wait([], (submission) => this.#queue.add(submission));
  }

  #wait(
    operations: readonly WriteOperation[],
    add: (submission: Submission) => void,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#isStopped) {
        reject(stopped());
        return;
      }
      add({ operations, resolve, reject });
      this.#schedule();
    });
  }

  /**
   * Starts no turn until `resume`, so nothing is written and no turn sends messages. To the rest of
   * the cluster this looks like a stalled disk (ADR 0012).
   */
  suspend(): void {
    this.#isSuspended = true;
  }

  resume(): void {
    this.#isSuspended = false;
    if (this.#hasWork()) this.#schedule();
  }

  /** Stops the loop. Resolves when the turn in flight has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    this.#rejectAll([], stopped());
  }

  #schedule(): void {
    if (this.#isScheduled || this.#running !== undefined || this.#isStopped || this.#isSuspended)
      return;
    this.#isScheduled = true;
    this.#options.clock.soon(() => {
      if (!this.#isStopped && !this.#isSuspended) this.#start();
      // Clear the flag only now. Work submitted during the collect phase, such as a quarantine
      // record, must not schedule a concurrent turn.
      this.#isScheduled = false;
    });
  }

  #start(): void {
    const submissions = this.#takeSubmissions();
    this.#running = this.#turn(submissions).then(
      () => this.#ended(),
      (error: unknown) => this.#failed(error, submissions),
    );
  }

  #ended(): void {
    this.#running = undefined;
    if (this.#hasWork()) this.#schedule();
  }

  #hasWork(): boolean {
    return this.#queue.size + this.#submissions.length > 0;
  }

  /** Stops the loop after a failed turn. Nothing that depended on its write was acknowledged. */
  #failed(error: unknown, submissions: readonly Submission[]): void {
    this.#running = undefined;
    this.#isStopped = true;
    this.#rejectAll(submissions, error);
    this.#options.failed(error);
  }

  /** Rejects the submissions of the failed turn and all queued ones. */
  #rejectAll(submissions: readonly Submission[], error: unknown): void {
    const waiting = [...this.#queue].filter((entry) => isSubmission(entry));
    for (const { reject } of [...submissions, ...this.#submissions, ...waiting]) reject(error);
    this.#submissions = [];
    this.#queue.clear();
  }

  async #turn(submissions: Submission[]): Promise<void> {
    const { send, tookTurn, perform } = this.#options;
    assert(this.#collected === undefined, 'Only one turn may run at a time');
    const collected = begin(this.#options.stored);
    this.#collected = collected;
    this.#collect(collected, submissions);
    await this.#write(collected, submissions);
    this.#collected = undefined;
    for (const replica of collected.finishing) replica.finish(send);
    for (const replica of collected.taken) {
      tookTurn(replica);
      if (replica.hasWork()) this.#queue.add(replica);
    }
    for (const effect of collected.effects) perform(effect);
    for (const submission of submissions) submission.resolve();
  }

  #collect(collected: Collected, submissions: Submission[]): void {
    const { clock, observer } = this.#options;
    const begun = clock.now();
    for (const replica of this.#nextInQueue(collected.batch, submissions)) {
      collected.taken.push(replica);
      if (this.#collectFrom(replica, collected)) collected.finishing.push(replica);
      if (clock.now() - begun >= COLLECT_MS_MAX) break;
    }
    if (collected.taken.length > 0) {
      observer.metrics.observe('matrixkv_store_turn_seconds', (clock.now() - begun) / 1000);
    }
  }

  async #write({ batch, survives }: Collected, submissions: readonly Submission[]): Promise<void> {
    const { engine, clock, observer, written, delay, tickMeter } = this.#options;
    const operations = batch.operations();
    for (const submission of submissions) operations.push(...submission.operations);
    if (operations.length === 0) return;
    const started = clock.now();
    delay.beginWrite(started);
    const needed = submissions.every(isForLog) ? survives : 'everything';
    await engine.write(operations, needed);
    written(operations);
    const durationMs = clock.now() - started;
    delay.wrote(durationMs);
    tickMeter.wrote(durationMs);
    observer.metrics.observe('matrixkv_store_write_seconds', durationMs / 1000);
    observer.metrics.observe('matrixkv_store_write_operations', operations.length);
  }

  /** Yields replicas with work until the batch is full, and moves markers to `submissions`. */
  *#nextInQueue(batch: OverlayBatch, submissions: Submission[]): Generator<Replica> {
    for (const entry of [...this.#queue]) {
      if (isFull(batch, this.#options.limits) && !isSubmission(entry)) return;
      this.#queue.delete(entry);
      if (isSubmission(entry)) submissions.push(entry);
      else if (entry.hasWork()) yield entry;
    }
  }

  /** Collects atomically. Corruption rolls back this replica's writes and affects no other. */
  #collectFrom(replica: Replica, collected: Collected): boolean {
    const { send, reserve, replicaCorrupted } = this.#options;
    const { batch, effects } = collected;
    const own: Effect[] = [];
    const reserved: ShardMeta[] = [];
    const turn: Turn = {
      batch,
      send,
      reserve: (meta) => reserved.push(meta),
      effect: (effect) => own.push(effect),
      checkpoint: () => {
        collected.survives = 'everything';
      },
    };
    const before = replica.meta;
    const savepoint = batch.size;
    try {
      const takesPart = replica.collect(turn);
      const isDurable = collected.survives === 'everything';
      assert(isDurable || !own.some(needsCheckpoint), 'A change of a replica must be durable');
      for (const meta of reserved) reserve(meta);
      effects.push(...own);
      return takesPart;
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      batch.truncate(savepoint);
      replicaCorrupted(replica, { before, error });
      return false;
    }
  }

  #takeSubmissions(): Submission[] {
    const taken: Submission[] = [];
    const bytesMax = Math.min(SUBMITTED_BYTES_MAX, this.#options.limits.turnBytesMax);
    let bytes = 0;
    let count = 0;
    while (bytes < bytesMax && count < SUBMITTED_OPERATIONS_MAX) {
      const submission = this.#submissions.shift();
      if (submission === undefined) break;
      taken.push(submission);
      count += submission.operations.length;
      bytes += submission.operations.reduce((sum, operation) => sum + sizeOf(operation), 0);
    }
    return taken;
  }
}

function begin(stored: RecordReader): Collected {
  const batch = new OverlayBatch(stored);
  return { batch, effects: [], taken: [], finishing: [], survives: 'log' };
}

function isFull({ bytes, size }: OverlayBatch, limits: TurnLoopOptions['limits']): boolean {
  return bytes >= limits.turnBytesMax || size >= TURN_OPERATIONS_MAX;
}

/** The store acts on these effects in ways that a crash cannot undo. */
function needsCheckpoint({ type }: Effect): boolean {
  return type === 'split' || type === 'merged' || type === 'removed' || type === 'install';
}

function isForLog({ operations }: Submission): boolean {
  return operations.length > 0 && operations.every(({ inLog }) => inLog === true);
}

function isSubmission(entry: Replica | Submission): entry is Submission {
  return 'operations' in entry;
}

/** A closed engine has the same code, so background work treats both as a failed call. */
function stopped(): MatrixError {
  return new MatrixError('UNAVAILABLE', 'The store is stopped');
}
