// Enforces the rules that all engines share: one write at a time, no write after a failed one, no
// operation after close, and a close that waits for running operations.

import { AssertionError, assert } from '../../../lib/kernel/assert.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { readFailure, writeFailure } from './engine-errors.ts';

/**
 * Invariants: at most one write runs; no write starts after one has failed; nothing starts after
 * `close`, and resources are freed only when no operation uses them.
 */
export class CloseGuard {
  readonly #name: string;
  readonly #running = new Set<Promise<unknown>>();
  #isWriting = false;
  #failure: MatrixError | undefined;
  #closing: Promise<void> | undefined;

  /** `name` appears in error messages. It is the storage directory. */
  constructor(name: string) {
    this.#name = name;
  }

  /** Throws if the engine is closed. Requests can still arrive while a node shuts down. */
  requireOpen(): void {
    if (this.#closing === undefined) return;
    throw new MatrixError('UNAVAILABLE', `Storage ${this.#name} is closed`);
  }

  /** Calls `start` synchronously. */
  async write(start: () => Promise<void>): Promise<void> {
    this.requireOpen();
    assert(!this.#isWriting, () => `A write to ${this.#name} is already in flight`);
    if (this.#failure !== undefined) throw this.#failure;
    this.#isWriting = true;
    try {
      await this.#track(start());
    } catch (cause) {
      if (cause instanceof AssertionError) throw cause;
      this.#failure = writeFailure(this.#name, cause);
      throw this.#failure;
    } finally {
      this.#isWriting = false;
    }
  }

  /** Runs any other asynchronous operation, and converts its failure to a MatrixError. */
  async run<T>(start: () => Promise<T>): Promise<T> {
    this.requireOpen();
    try {
      return await this.#track(start());
    } catch (cause) {
      throw readFailure(this.#name, cause);
    }
  }

  /** Calls `free` once, after all running operations have settled. */
  close(free: () => Promise<void>): Promise<void> {
    this.#closing ??= Promise.allSettled(this.#running).then(free);
    return this.#closing;
  }

  async #track<T>(work: Promise<T>): Promise<T> {
    this.#running.add(work);
    try {
      return await work;
    } finally {
      this.#running.delete(work);
    }
  }
}
