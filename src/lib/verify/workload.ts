// The checking workload: concurrent clients that read, write, delete, compare-and-set and scan a
// few keys through all nodes, and record every request and response. Each call goes to a random
// node, so that a stale node is soon compared with the others.
//
// A workload ends when its time is up, when it is stopped, or when its history is full. This bounds
// memory. The caller continues with a new workload on new keys.

import { sleep } from '../kernel/clock.ts';
import { between, fork, type Random } from '../kernel/random.ts';
import type { Availability, Outcome } from './availability.ts';
import { History, type Operation } from './history.ts';
import { type ClientOptions, WorkloadClient } from './workload-client.ts';

export interface WorkloadOptions extends ClientOptions {
  readonly availability: Availability;
  readonly clients: number;
  /** The upper bound of the random pause between two calls of a client. */
  readonly pauseMsMax: number;
  /** The clock time at which the run started. Times in the history are relative to it. */
  readonly startedMs: number;
  readonly untilMs: number;
  readonly operationsMax: number;
  /** Limits writes with unknown outcome, because too many make the history undecidable. */
  readonly unknownMax: number;
  readonly isStopped: () => boolean;
}

/** The backoff after a failed call, because an outage usually lasts a while. */
const RETRY_MS = 50;
const LAST_READ_ATTEMPTS = 3;

export class Workload {
  readonly #options: WorkloadOptions;
  readonly #history: History;
  #isEnded = false;
  #unknown = 0;
  #unknownUntilMs = 0;

  constructor(options: WorkloadOptions) {
    this.#options = options;
    const { clock, startedMs } = options;
    this.#history = new History(() => clock.now() - startedMs);
  }

  /** Resolves when every client has finished. Rejects only on a bug, never on a node's error. */
  async run(): Promise<void> {
    const { availability, clients, random } = this.#options;
    availability.resume(this.#now());
    try {
      await Promise.all(Array.from({ length: clients }, () => this.#drive(fork(random))));
    } finally {
      this.#isEnded = true; // If one client throws, the others stop too.
    }
    await this.#readAll(fork(random));
    availability.pause(this.#now());
  }

  operations(): readonly Operation[] {
    return this.#history.operations();
  }

  /** The clock time after which no node still executes a call with unknown outcome. */
  unknownUntilMs(): number {
    return this.#unknownUntilMs;
  }

  async #drive(random: Random): Promise<void> {
    const { clock, pauseMsMax } = this.#options;
    const client = this.#client(random);
    while (!this.#isOver()) {
      const outcome = await client.callOnce();
      this.#count(outcome);
      if (outcome === 'unknown') {
        this.#unknown += 1;
        this.#unknownUntilMs = Math.max(this.#unknownUntilMs, client.deadlineMs);
      }
      await sleep(clock, outcome === 'ok' ? between(random, 0, pauseMsMax) : RETRY_MS);
    }
  }

  /** Reads every key at the end, because only a read reveals a lost write. */
  async #readAll(random: Random): Promise<void> {
    const client = this.#client(random);
    for (const key of this.#options.keys) {
      if (!(await this.#finalRead(client, key))) return; // No node is responding.
    }
  }

  async #finalRead(client: WorkloadClient, key: string): Promise<boolean> {
    for (let attempt = 1; attempt <= LAST_READ_ATTEMPTS; attempt += 1) {
      const outcome = await client.readOnce(key);
      this.#count(outcome);
      if (outcome === 'ok') return true;
      await sleep(this.#options.clock, RETRY_MS);
    }
    return false;
  }

  #client(random: Random): WorkloadClient {
    return new WorkloadClient({ ...this.#options, random, history: this.#history });
  }

  #count(outcome: Outcome | undefined): void {
    if (outcome !== undefined) this.#options.availability.count(outcome, this.#now());
  }

  #isOver(): boolean {
    const { clock, untilMs, operationsMax, unknownMax, isStopped } = this.#options;
    return (
      this.#isEnded ||
      isStopped() ||
      clock.now() >= untilMs ||
      this.#history.operations().length >= operationsMax ||
      this.#unknown >= unknownMax
    );
  }

  #now(): number {
    return this.#options.clock.now() - this.#options.startedMs;
  }
}
