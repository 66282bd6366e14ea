// Buffers the chunks of one incoming snapshot between the stream and the handler, and pauses the
// stream when the handler is slow.

import { MatrixError } from '../../../lib/kernel/errors.ts';

/** The queue pauses the stream at this length. A few more chunks may still arrive. */
const QUEUED_MAX = 4;

export interface ChunkFlow {
  pause(): void;
  resume(): void;
}

export class ChunkQueue implements AsyncIterable<Uint8Array> {
  readonly #flow: ChunkFlow;
  readonly #chunks: Uint8Array[] = [];
  #waiter:
    | {
        resolve: (result: IteratorResult<Uint8Array>) => void;
        reject: (error: MatrixError) => void;
      }
    | undefined;
  #end: { readonly error: MatrixError | undefined } | undefined;
  #isPaused = false;

  constructor(flow: ChunkFlow) {
    this.#flow = flow;
  }

  /** True while the handler is waiting for the peer to send a chunk. */
  get isStarving(): boolean {
    return this.#waiter !== undefined;
  }

  push(chunk: Uint8Array): void {
    if (this.#end !== undefined) return;
    const waiter = this.#waiter;
    if (waiter !== undefined) {
      this.#waiter = undefined;
      waiter.resolve({ done: false, value: chunk });
      return;
    }
    this.#chunks.push(chunk);
    if (this.#chunks.length < QUEUED_MAX || this.#isPaused) return;
    this.#isPaused = true;
    this.#flow.pause();
  }

  end(): void {
    this.#finish(undefined);
  }

  /** Fails the snapshot and discards the queued chunks. Has no effect after `end`. */
  fail(error: MatrixError): void {
    if (this.#end === undefined) this.#chunks.length = 0;
    this.#finish(error);
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return {
      next: () => this.#next(),
      return: () => {
        this.fail(new MatrixError('UNAVAILABLE', 'Snapshot is no longer needed'));
        return Promise.resolve({ done: true, value: undefined });
      },
    };
  }

  #next(): Promise<IteratorResult<Uint8Array>> {
    const chunk = this.#chunks.shift();
    if (chunk !== undefined) {
      this.#resumeWhenEmpty();
      return Promise.resolve({ done: false, value: chunk });
    }
    if (this.#end?.error !== undefined) return Promise.reject(this.#end.error);
    if (this.#end !== undefined) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve, reject) => {
      this.#waiter = { resolve, reject };
    });
  }

  #resumeWhenEmpty(): void {
    if (!this.#isPaused || this.#chunks.length > 0) return;
    this.#isPaused = false;
    this.#flow.resume();
  }

  #finish(error: MatrixError | undefined): void {
    if (this.#end !== undefined) return;
    this.#end = { error };
    const waiter = this.#waiter;
    this.#waiter = undefined;
    if (error === undefined) waiter?.resolve({ done: true, value: undefined });
    else waiter?.reject(error);
    // A paused stream would never report that it has ended.
    if (this.#isPaused) this.#flow.resume();
    this.#isPaused = false;
  }
}
