// Optimistic transactions. The client notes the version of each key that it reads, buffers the
// writes, and commits both as one batch. The nodes keep no state until then.

import type { BatchResult, Precondition } from '../lib/api/kv/kv-types.ts';
import { toMapKey } from '../lib/kernel/bytes.ts';
import { type Clock, sleep, type Timer } from '../lib/kernel/clock.ts';
import { invalid, MatrixError } from '../lib/kernel/errors.ts';
import { unlessAborted } from '../lib/kernel/promised.ts';
import type { Random } from '../lib/kernel/random.ts';
import { nextBackoffMs } from '../lib/retry/backoff.ts';
import {
  type Bytes,
  type CallOptions,
  type Check,
  Item,
  type LifetimeOptions,
  toBytes,
  toLifetime,
  type Write,
} from './item.ts';
import { deadlineAfter } from './limits.ts';
import { abortedBy } from './task.ts';
import { checkOptions, WRITE_CALLS } from './write-options.ts';

/** The reads and writes of one attempt of `Client.transaction`. It can name up to 1,024 keys. */
export interface Transaction {
  /**
   * Returns the value of a key, or undefined if the key does not exist. A repeated read gives the
   * same item. After a write of the key, it gives the written value with version 0.
   */
  get(key: Bytes): Promise<Item | undefined>;
  /** Sets the value of a key when the transaction commits. */
  put(key: Bytes, value: Bytes, options?: LifetimeOptions): void;
  /** Deletes a key when the transaction commits. */
  delete(key: Bytes): void;
}

/** @internal */
export interface TransactionPorts {
  readonly clock: Clock;
  readonly random: Random;
  /** The default timeout. */
  readonly timeoutMs: number;
  readonly kv: {
    get(key: Bytes, options: CallOptions): Promise<Item | undefined>;
    batch(writes: readonly (Write | Check)[], options: CallOptions): Promise<BatchResult>;
  };
}

interface KeyUse {
  readonly key: Uint8Array;
  read?: Promise<Item | undefined>;
  isReading?: boolean;
  /** Set when the read has returned. */
  onlyIf?: Precondition;
  /** `value` is undefined for a delete. */
  written?: { readonly value: Uint8Array | undefined } & LifetimeOptions;
}

const BACKOFF = { firstMs: 4, maxMs: 500 };

/** @internal */
export async function runTransaction<Value>(
  ports: TransactionPorts,
  work: (tx: Transaction) => Value | Promise<Value>,
  { timeoutMs = ports.timeoutMs, signal }: CallOptions,
): Promise<Value> {
  const { clock, random, kv } = ports;
  if (typeof work !== 'function')
    throw invalid('A transaction takes a function: async (tx) => ...');
  const deadline = deadlineAfter(clock, timeoutMs);
  const call = (): CallOptions => ({
    timeoutMs: deadline - clock.now(),
    ...(signal && { signal }),
  });
  for (let round = 0; ; round += 1) {
    const attempt = new Attempt(kv, call);
    const outcome = await attempt.run((tx) => inTime(() => work(tx), { clock, deadline, signal }));
    if (outcome !== undefined) return outcome.value;
    const delayMs = nextBackoffMs(random, { ...BACKOFF, round });
    if (clock.now() + delayMs >= deadline) {
      const text = `Other writes changed the keys of the transaction in each of its ${round + 1} attempts`;
      throw new MatrixError('TIMEOUT', text, { outcome: 'not-applied' });
    }
    await sleep(clock, delayMs, signal);
  }
}

/** Stops waiting for the application's function at the deadline, or when the signal is aborted. */
function inTime<Value>(
  work: () => Value | Promise<Value>,
  { clock, deadline, signal }: { clock: Clock; deadline: number; signal: AbortSignal | undefined },
): Promise<Value> {
  const outcome = 'not-applied';
  if (signal?.aborted === true) return Promise.reject(abortedBy(signal, outcome));
  let timer: Timer | undefined;
  const result = new Promise<Value>((resolve, reject) => {
    timer = clock.after(Math.max(0, deadline - clock.now()), () =>
      reject(new MatrixError('TIMEOUT', 'The transaction has not finished in time', { outcome })),
    );
    // The delay lets an unawaited read from the cache finish, with the writes that follow it.
    Promise.resolve(work()).then((value) => clock.soon(() => resolve(value)), reject);
  });
  const raced = signal ? unlessAborted(result, signal, () => abortedBy(signal, outcome)) : result;
  return raced.finally(() => timer?.cancel());
}

class Attempt {
  readonly #kv: TransactionPorts['kv'];
  readonly #call: () => CallOptions;
  readonly #uses = new Map<string, KeyUse>();
  #isOver = false;

  constructor(kv: TransactionPorts['kv'], call: () => CallOptions) {
    this.#kv = kv;
    this.#call = call;
  }

  /** Returns undefined after a conflict. */
  async run<Value>(
    work: (tx: Transaction) => Promise<Value>,
  ): Promise<{ readonly value: Value } | undefined> {
    let value: Value;
    try {
      value = await work({
        get: (key) => this.#get(key),
        put: (key, bytes, ...rest) => this.#write(key, toBytes(bytes), rest),
        delete: (key, ...rest) => this.#write(key, undefined, rest),
      });
    } catch (error) {
      this.#isOver = true;
      // Reads from different moments can break an invariant that always holds. That is a conflict.
      if (await this.#validateReads().catch(() => true)) throw error;
      return undefined;
    }
    this.#isOver = true;
    return (await this.#commit()) ? { value } : undefined;
  }

  async #get(key: Bytes): Promise<Item | undefined> {
    const use = this.#use(key);
    if (use.written !== undefined) {
      const { value, ttlMs, lease } = use.written;
      const lifetime = lease ? { isLeased: true as const } : ttlMs && { ttlMs };
      return value && new Item({ key: use.key, value, version: 0, ...lifetime });
    }
    use.read ??= this.#read(use);
    return await use.read;
  }

  async #read(use: KeyUse): Promise<Item | undefined> {
    use.isReading = true;
    try {
      const item = await this.#kv.get(use.key, this.#call());
      use.onlyIf =
        item === undefined ? { type: 'absent' } : { type: 'version', version: item.version };
      return item;
    } finally {
      use.isReading = false;
    }
  }

  #write(
    key: Bytes,
    value: Uint8Array | undefined,
    [given, ...surplus]: readonly (LifetimeOptions | undefined)[],
  ): void {
    // `keys.forEach(tx.delete)` passes an index.
    const options = typeof given === 'object' && given !== null ? given : {};
    const { ttlMs, lease, keepTtl, ...others } = options;
    const lifetime = toLifetime(options);
    // Ignoring an `onlyIf` would make the write unconditional.
    if (Object.keys(others).length > 0 || (value === undefined && lifetime !== undefined)) {
      throw invalid(
        'A write in a transaction takes no options but the ttlMs, lease or keepTtl of a put: ' +
          'read the key to make it a condition',
      );
    }
    checkOptions(value === undefined ? WRITE_CALLS.delete : WRITE_CALLS.put, [given, ...surplus]);
    const use = this.#use(key);
    // After an earlier write in this transaction, the lifetime to keep is that write's.
    use.written =
      keepTtl && use.written ? { ...use.written, value } : { value, ttlMs, lease, keepTtl };
  }

  /** Resolves with false if a key has changed since it was read. */
  async #commit(): Promise<boolean> {
    const uses = [...this.#uses.values()];
    // The writes that follow such a read would be missing.
    if (uses.some(({ isReading }) => isReading)) {
      throw invalid('The function of a transaction returned during a get: await all its calls');
    }
    if (uses.every(({ written }) => written === undefined)) return await this.#validateReads();
    const entries = uses.flatMap((use): readonly (Write | Check)[] => {
      const { key, onlyIf, written } = use;
      if (written === undefined) return checksOf(use);
      const { value } = written;
      if (value === undefined) return [{ type: 'delete', key, onlyIf }];
      return [{ ...written, type: 'put', key, value, onlyIf }];
    });
    return (await this.#kv.batch(entries, this.#call())).applied;
  }

  /** Whether all reads show one moment. A single read always does. */
  async #validateReads(): Promise<boolean> {
    const checks = [...this.#uses.values()].flatMap(checksOf);
    return checks.length < 2 || (await this.#kv.batch(checks, this.#call())).applied;
  }

  #use(given: Bytes): KeyUse {
    if (this.#isOver) {
      throw invalid('The transaction has ended: await its calls before its function returns');
    }
    const key = toBytes(given);
    const name = toMapKey(key);
    const use = this.#uses.get(name) ?? { key };
    this.#uses.set(name, use);
    return use;
  }
}

function checksOf({ key, onlyIf }: KeyUse): readonly Check[] {
  return onlyIf === undefined ? [] : [{ type: 'check', key, onlyIf }];
}
