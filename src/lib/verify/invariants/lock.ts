// The lock workload: clients increment a counter under a lock in another shard. The write has no
// condition on the counter, so only the lock and its fencing token prevent lost updates.

import { must } from '../../kernel/assert.ts';
import { chance, type Random } from '../../kernel/random.ts';
import type { CheckedLock } from './checked-store.ts';
import { type Acquisition, type Counter, checkLock } from './lock-check.ts';
import {
  type Caller,
  type Effect,
  effectOf,
  type Round,
  type RoundResult,
  verdictOf,
} from './round.ts';

/** Shorter than many faults, so that holders lose the lock. */
const TTL_MS = 2_000;
const STALE_PERCENT = 10;

export class LockRound implements Round {
  readonly keys: readonly [lock: string, counter: string];
  readonly #caller: Caller;
  readonly #acquisitions: Acquisition[] = [];

  constructor(caller: Caller, prefixes: readonly string[]) {
    this.#caller = caller;
    this.keys = [`${prefixes[0]}lock`, `${must(prefixes.at(-1), 'There is a prefix')}counter`];
  }

  prepare(): Promise<void> {
    return Promise.resolve();
  }

  async step(random: Random): Promise<void> {
    const [key] = this.keys;
    const taken = await this.#caller.read((kv, call) => kv.lock(key, { ...call, ttlMs: TTL_MS }));
    if (taken.outcome !== 'ok') return;
    const { value: lock, startMs: requestedMs, endMs: acquiredMs } = taken;
    const read = await this.#read();
    // Acts like a holder that was paused until it had lost the lock.
    const isStale = chance(random, STALE_PERCENT, 100) && (await this.#release(lock));
    const effect = read === undefined ? 'rejected' : await this.#increment(read, lock);
    this.#acquisitions.push({
      token: lock.fencingToken,
      requestedMs,
      acquiredMs,
      read,
      effect,
      isStale,
    });
    if (!isStale) await this.#release(lock);
  }

  async finish(): Promise<RoundResult> {
    const caller = this.#caller;
    const final = await caller.persist(() => this.#read());
    const history = { holds: this.#acquisitions, final };
    return {
      verdict: verdictOf(checkLock(history), final === undefined ? caller.obstacle : undefined),
      acknowledged: this.#acquisitions.filter(({ effect }) => effect === 'applied').length,
      history,
    };
  }

  async #read(): Promise<Counter | undefined> {
    const read = await this.#caller.read((kv, call) => kv.get(this.keys[1], call));
    if (read.outcome !== 'ok') return undefined;
    const [count = 0, token = 0] = read.value?.text.split(' ').map(Number) ?? [];
    return { count, token };
  }

  async #increment({ count }: Counter, { check, fencingToken }: CheckedLock): Promise<Effect> {
    const put = { type: 'put', key: this.keys[1], value: `${count + 1} ${fencingToken}` } as const;
    return effectOf(await this.#caller.write((kv, call) => kv.batch([check, put], call)));
  }

  /** After a failure, the lock is released when its lease expires. */
  async #release(lock: CheckedLock): Promise<boolean> {
    return (await this.#caller.write((_, call) => lock.release(call))).outcome === 'ok';
  }
}
