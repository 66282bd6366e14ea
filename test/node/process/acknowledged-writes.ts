// A client that repeatedly overwrites its own few keys through one node. It records the
// acknowledged writes, so that tests can check their durability, and the longest time without a
// success.

import { performance } from 'node:perf_hooks';
import { call } from '../../harness/http-calls.ts';
import { pause } from '../../harness/until.ts';

const RETRY_MS = 20;
const PACE_MS = 2;
const KEYS = 10;

export class AcknowledgedWrites {
  readonly #node: string;
  readonly #prefix: string;
  /**
   * The allowed values of each key: the last acknowledged one, and later ones of unknown outcome.
   */
  readonly #expected = new Map<string, readonly string[]>();
  readonly #failures: string[] = [];
  #acknowledged = 0;
  #lastSuccessAt = 0;
  #gapMs = 0;
  #isStopped = false;
  #done: Promise<void> = Promise.resolve();

  /** `prefix` separates this client's keys from those of other clients. */
  constructor(node: string, prefix: string) {
    this.#node = node;
    this.#prefix = prefix;
  }

  /** The number of acknowledged writes. */
  get count(): number {
    return this.#acknowledged;
  }

  /** The longest time from one success to the next, since `start` or `forgetGap`. */
  get gapMs(): number {
    return Math.max(this.#gapMs, performance.now() - this.#lastSuccessAt);
  }

  get failures(): readonly string[] {
    return this.#failures;
  }

  start(): void {
    this.#lastSuccessAt = performance.now();
    this.#done = this.#run();
  }

  forgetGap(): void {
    this.#gapMs = 0;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  /** Reads all keys through a node, and returns those with an unexpected value. */
  async findLost(node: string): Promise<readonly string[]> {
    const lost: string[] = [];
    for (const [key, values] of this.#expected) {
      const { status, body } = await call(`${node}/v1/kv/${key}`);
      const value = status === 404 ? '' : body;
      if ((status !== 200 && status !== 404) || !values.includes(value)) {
        lost.push(`${key}: ${status} ${body.slice(0, 100)}, expected ${values.join(' or ')}`);
      }
    }
    return lost;
  }

  async #run(): Promise<void> {
    for (let number = 0; !this.#isStopped; number += 1) {
      const isWritten = await this.#write(`${this.#prefix}-${number % KEYS}`, `value ${number}`);
      await pause(isWritten ? PACE_MS : RETRY_MS);
    }
  }

  async #write(key: string, value: string): Promise<boolean> {
    // An absent key reads as the empty string here.
    this.#expected.set(key, [...(this.#expected.get(key) ?? ['']), value]);
    const failure = await this.#send(key, value);
    if (failure !== '') {
      this.#failures.push(failure);
      return false;
    }
    const now = performance.now();
    this.#gapMs = Math.max(this.#gapMs, now - this.#lastSuccessAt);
    this.#lastSuccessAt = now;
    this.#acknowledged += 1;
    this.#expected.set(key, [value]);
    return true;
  }

  /** Returns '' if the write was acknowledged, or else the failure. */
  async #send(key: string, value: string): Promise<string> {
    try {
      const { status, body } = await call(`${this.#node}/set`, {
        method: 'POST',
        body: JSON.stringify({ key, value }),
        headers: { 'Content-Type': 'application/json' },
      });
      return status === 200 ? '' : `${status} ${body}`;
    } catch (error) {
      return String(error);
    }
  }
}
