// The loop that drives all replicas of a node, one turn after the other. A turn has three steps:
//
// 1. collect: every replica that is queued puts what must become durable into one batch;
// 2. write: the batch goes to disk in ONE synced write, whatever it holds (lesson 1);
// 3. finish: each replica hears of it, and the messages leave that had to wait for the disk.
//
// While a batch is on its way to the disk, work gathers for the next turn: batching and
// back-pressure are one.

import { CorruptionError } from '../../kernel/corruption.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { Replica } from '../shard/replica.ts';
import type { Effect, Turn } from '../shard/turn.ts';
import type { Survives, WriteOperation } from '../storage/engine.ts';
import { OverlayBatch, type OverlayReader } from '../storage/overlay-batch.ts';
import type { StoreLimits } from './space/limits.ts';
import type { StoreContext } from './store-context.ts';

export interface TurnLoopOptions
  extends Pick<StoreContext, 'engine' | 'clock' | 'observer' | 'send'>,
    Pick<StoreContext, 'replicaCorrupted' | 'failed'> {
  readonly limits: Pick<StoreLimits, 'turnBytesMax'>;
  /**
   * The engine without a cache, for replicas that apply: what they need often they keep by
   * themselves.
   */
  readonly stored: OverlayReader;
  /** The batch holds the first state of this new shard: its range is taken from now on. */
  readonly reserve: (meta: ShardMeta) => void;
  /** What a replica asked for, once its turn is durable. */
  readonly perform: (effect: Effect) => void;
  /** These are on disk now; said before anybody may read them. */
  readonly written: (operations: readonly WriteOperation[]) => void;
  readonly tookTurn: (replica: Replica) => void;
}

/** What the replicas made of a turn, until it is written. */
interface Collected {
  readonly batch: OverlayBatch;
  readonly effects: Effect[];
  /** Everybody who was asked. */
  readonly taken: Replica[];
  /** Who of them took part, and is to hear that it is written. */
  readonly finishing: Replica[];
  /** What of it is awaited on disk. */
  survives: Survives;
}

interface Submission {
  readonly operations: readonly WriteOperation[];
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

const MIB = 1024 * 1024;
/**
 * Bytes of submissions in one turn beside what the replicas write. A client waits for the turn
 * before its own: 10 ms longer on a common disk, while snapshots come in four times as fast as with
 * 1 MiB.
 */
const SUBMITTED_BYTES_MAX = 4 * MIB;
/** Small ones are bounded by the time that it takes to hand them to the disk. */
const SUBMITTED_OPERATIONS_MAX = 4_000;
/**
 * A turn with this many operations, or with `turnBytesMax`, leaves the other replicas to the next,
 * where they come first. The last replica may exceed both, as far as its own limits allow.
 */
const TURN_OPERATIONS_MAX = 100_000;

export class TurnLoop {
  readonly #options: TurnLoopOptions;
  /** Replicas that may have work, and between them who waits until all before had their turn. */
  readonly #queue = new Set<Replica | Submission>();
  #submissions: Submission[] = [];
  #isScheduled = false;
  #collected: Collected | undefined;
  /** The turn in flight; settled by its end, whatever that is. */
  #running: Promise<void> | undefined;
  #isHeld = false;
  #isStopped = false;

  constructor(options: TurnLoopOptions) {
    this.#options = options;
  }

  /** As of what is flushed, though it may still be on its way to the engine. */
  read(key: Uint8Array): Uint8Array | undefined {
    const { engine } = this.#options;
    return this.#collected === undefined ? engine.get(key) : this.#collected.batch.get(key, engine);
  }

  /** This replica may have work: it takes part in the next turn that has room. */
  enqueue(replica: Replica): void {
    // Many a message leaves nothing to do, such as the second answer to a read round. While a turn
    // is running nobody can tell: what its replicas have to do shows when it has ended.
    if (this.#running === undefined && !replica.hasWork()) return;
    this.#queue.add(replica);
    this.#schedule();
  }

  /** Writes beside the replicas, such as the chunks of a snapshot. Resolves once durable. */
  submit(operations: readonly WriteOperation[]): Promise<void> {
    return this.#wait(operations, (submission) => this.#submissions.push(submission));
  }

  /**
   * Resolves when everybody who was queued before this call has had a turn that began after it.
   * Rejects when the loop is stopped.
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
        reject(new Error('The store is stopped'));
        return;
      }
      add({ operations, resolve, reject });
      this.#schedule();
    });
  }

  /**
   * No turn begins until `resume`: nothing is written, and nothing is said that a turn would say.
   * For everybody else that is a disk that hangs (ADR 0012).
   */
  hold(): void {
    this.#isHeld = true;
  }

  resume(): void {
    this.#isHeld = false;
    if (this.#hasWork()) this.#schedule();
  }

  /** No turn begins any more. Resolves when the one in flight has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    this.#rejectAll([], new Error('The store is stopped'));
  }

  #schedule(): void {
    if (this.#isScheduled || this.#running !== undefined || this.#isStopped || this.#isHeld) return;
    this.#isScheduled = true;
    this.#options.clock.soon(() => {
      if (!this.#isStopped && !this.#isHeld) this.#start();
      // Not before: what a turn leads to while it collects, such as a record of damage, is for the
      // next.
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

  /** Nothing of this turn was promised to anybody, and no turn follows. */
  #failed(error: unknown, submissions: readonly Submission[]): void {
    this.#running = undefined;
    this.#isStopped = true;
    this.#rejectAll(submissions, error);
    this.#options.failed(error);
  }

  /** Those of a turn that has failed, and all that wait. */
  #rejectAll(submissions: readonly Submission[], error: unknown): void {
    const waiting = [...this.#queue].filter((entry) => isSubmission(entry));
    for (const { reject } of [...submissions, ...this.#submissions, ...waiting]) reject(error);
    this.#submissions = [];
    this.#queue.clear();
  }

  async #turn(submissions: Submission[]): Promise<void> {
    const { send, tookTurn, perform } = this.#options;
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
    }
    if (collected.taken.length > 0) {
      observer.metrics.observe('matrixkv_store_turn_seconds', (clock.now() - begun) / 1000);
    }
  }

  async #write({ batch, survives }: Collected, submissions: readonly Submission[]): Promise<void> {
    const { engine, clock, observer, written } = this.#options;
    const operations = batch.operations();
    for (const submission of submissions) operations.push(...submission.operations);
    if (operations.length === 0) return;
    const started = clock.now();
    const needed = submissions.every(isForLog) ? survives : 'everything';
    await engine.write(operations, needed);
    written(operations);
    observer.metrics.observe('matrixkv_store_write_seconds', (clock.now() - started) / 1000);
    observer.metrics.observe('matrixkv_store_write_operations', operations.length);
  }

  /** The replicas with work, until there is enough to write. Who waited for them joins the turn. */
  *#nextInQueue(batch: OverlayBatch, submissions: Submission[]): Generator<Replica> {
    for (const entry of [...this.#queue]) {
      if (isFull(batch, this.#options.limits) && !isSubmission(entry)) return;
      this.#queue.delete(entry);
      if (isSubmission(entry)) submissions.push(entry);
      else if (entry.hasWork()) yield entry;
    }
  }

  /** All of a replica's part or nothing of it: damage that it meets is its own affair. */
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
    batch.savepoint();
    try {
      const takesPart = replica.collect(turn);
      for (const meta of reserved) reserve(meta);
      effects.push(...own);
      return takesPart;
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      batch.rollBack();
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

function begin(stored: OverlayReader): Collected {
  const batch = new OverlayBatch(stored);
  return { batch, effects: [], taken: [], finishing: [], survives: 'log' };
}

function isFull({ bytes, size }: OverlayBatch, limits: TurnLoopOptions['limits']): boolean {
  return bytes >= limits.turnBytesMax || size >= TURN_OPERATIONS_MAX;
}

function isForLog({ operations }: Submission): boolean {
  return operations.length > 0 && operations.every(({ inLog }) => inLog === true);
}

function isSubmission(entry: Replica | Submission): entry is Submission {
  return 'operations' in entry;
}

function sizeOf(operation: WriteOperation): number {
  return operation.key.length + (operation.type === 'put' ? operation.value.length : 0);
}
