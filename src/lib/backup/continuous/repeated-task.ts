// A task that a long-running process repeats, also after failures. Runs never overlap, and each
// problem is reported once. Only a failed assertion is thrown.

import { AssertionError } from '../../kernel/assert.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { type BackupContext, notify } from '../context.ts';

const DELAY_MS_MIN = 1000;
/** An urgent run waits no longer than this, or than the failed one took, which bounds its load. */
const URGENT_DELAY_MS = 10_000;

export interface RepeatedTaskOptions {
  /** Completes "Cannot ...". */
  readonly action: string;
  /** After failures, `start` does nothing for up to this long. */
  readonly delayMsMax: number;
}

interface Failure {
  readonly error: MatrixError;
  readonly at: number;
  readonly tookMs: number;
  readonly delayMs: number;
}

export class RepeatedTask {
  readonly #context: BackupContext;
  readonly #options: RepeatedTaskOptions;
  #running: Promise<void> | undefined;
  #failure: Failure | undefined;
  #bug: AssertionError | undefined;

  constructor(context: BackupContext, options: RepeatedTaskOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** The error of the last run. */
  get failure(): MatrixError | undefined {
    return this.#failure?.error;
  }

  /** Starts the work in the background, unless it runs or has just failed. */
  start(work: () => Promise<void>, isUrgent = false): void {
    if (this.#bug !== undefined) throw this.#bug;
    if (this.#failure !== undefined) {
      const { at, tookMs, delayMs } = this.#failure;
      const waitMs = isUrgent ? Math.min(delayMs, Math.max(URGENT_DELAY_MS, tookMs)) : delayMs;
      if (this.#context.clock.now() < at + waitMs) return;
    }
    this.#begin(work);
  }

  /** Waits for the current run, then runs the work, without the delay after a failure. */
  async run(work: () => Promise<void>): Promise<void> {
    await this.ended();
    this.#begin(work);
    await this.ended();
  }

  async ended(): Promise<void> {
    await this.#running;
    if (this.#bug !== undefined) throw this.#bug;
  }

  #begin(work: () => Promise<void>): void {
    const startedAt = this.#context.clock.now();
    this.#running ??= work()
      .then(
        () => this.#succeed(),
        (error: unknown) => this.#fail(error, startedAt),
      )
      .finally(() => {
        this.#running = undefined;
      });
  }

  #succeed(): void {
    if (this.#failure) notify(this.#context, `Can ${this.#options.action} again`);
    this.#failure = undefined;
  }

  #fail(thrown: unknown, startedAt: number): void {
    const { clock, signal } = this.#context;
    if (thrown instanceof AssertionError) {
      this.#bug = thrown;
      return;
    }
    const error = MatrixError.from(thrown);
    if (signal?.aborted === true || error.code === 'CANCELLED') return;
    const { action, delayMsMax } = this.#options;
    if (error.code !== this.failure?.code) {
      notify(this.#context, `Cannot ${action}, retrying: ${error.text}`);
    }
    const delayMs = Math.min(delayMsMax, 2 * (this.#failure?.delayMs ?? 0) || DELAY_MS_MIN);
    this.#failure = { error, at: clock.now(), tookMs: clock.now() - startedAt, delayMs };
  }
}
