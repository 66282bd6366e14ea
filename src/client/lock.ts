// A lock is a key that is put, if absent, under a lease of the same name. Revoking the lease
// releases it, which deletes the key only at the holder's version. One watch of the key first wakes
// the waiter, and then tells the holder if the key changes. It is established before the put, so
// it misses nothing that happens after the put.

import { describeKey } from '../kernel/batches.ts';
import type { Clock } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import type { Precondition, WriteResult } from '../kernel/kv-types.ts';
import {
  type Bytes,
  type CallOptions,
  type Check,
  type Item,
  type LifetimeOptions,
  ownCopy,
  toBytes,
  toNumber,
} from './item.ts';
import type { GrantOptions, Lease } from './lease.ts';
import { TIMER_MS_MAX } from './limits.ts';
import type { Task } from './task.ts';
import type { Watch, WatchedRange } from './watch.ts';

export interface LockOptions {
  /** How long the lock outlives a holder that has crashed. Default: 10,000. */
  readonly ttlMs?: number | undefined;
  /** The value of the key while the lock is held, such as the holder's name. Default: empty. */
  readonly value?: Bytes | undefined;
  /** Ends the wait with CANCELLED. It has no effect on a lock that is held. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Ends the wait with TIMEOUT. Default: no limit. With 0, the call tries once, and rejects with
   * PRECONDITION_FAILED if the lock is held.
   */
  readonly timeoutMs?: number | undefined;
}

/** A lock protects nothing outside the store unless its fencing token is checked there. */
export interface Lock extends AsyncDisposable {
  /** The version of the key, which is higher for each later holder. */
  readonly fencingToken: number;
  /** A batch with this entry is applied only while the lock is held. */
  readonly check: Check;
  /**
   * Aborted when the lock may be lost: its lease may have ended, its key was deleted or
   * overwritten, it is being released, or the client was closed.
   */
  readonly signal: AbortSignal;
  /** Deletes the key, unless it belongs to another holder by now. Idempotent. */
  release(options?: CallOptions): Promise<void>;
}

/** @internal */
export interface LockPorts {
  readonly clock: Clock;
  readonly startTask: () => Task;
  readonly kv: {
    get(key: Bytes, options: CallOptions): Promise<Item | undefined>;
    put(
      key: Bytes,
      value: Bytes,
      options: CallOptions & LifetimeOptions & { readonly onlyIf: Precondition },
    ): Promise<WriteResult>;
    grant(name: Bytes, options: GrantOptions): Promise<Lease>;
    watch(range: WatchedRange): Watch;
  };
}

interface Claim {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly ttlMs: number;
  readonly mayWait: boolean;
}

interface Holding {
  readonly key: Uint8Array;
  readonly version: number;
  readonly lease: Lease;
  readonly watch: Watch;
}

const TTL_MS_DEFAULT = 10_000;

/** @internal */
export async function acquireLock(
  ports: LockPorts,
  options: LockOptions & { readonly key: Bytes },
): Promise<Lock> {
  const { ttlMs = TTL_MS_DEFAULT, value = '', timeoutMs = Number.POSITIVE_INFINITY } = options;
  const mayWait = toNumber('timeoutMs', timeoutMs) > 0;
  const claim = { key: toBytes(options.key), value: toBytes(value), ttlMs, mayWait };
  const task = ports.startTask();
  const waiter = new Waiter(ports, { claim, task });
  const hasTimeout = mayWait && timeoutMs <= TIMER_MS_MAX;
  const timer = hasTimeout ? ports.clock.after(timeoutMs, () => waiter.timeOut()) : undefined;
  try {
    task.endOnAbort(options.signal);
    return await waiter.acquire();
  } finally {
    timer?.cancel();
    task.end(new MatrixError('CANCELLED', 'The wait for the lock has ended'));
    waiter.reset();
  }
}

class Waiter {
  readonly #ports: LockPorts;
  readonly #claim: Claim;
  readonly #task: Task;
  #lease: Lease | undefined;
  #watch: Watch | undefined;
  /** Undefined only if the last attempt found the lock held. */
  #lastError: MatrixError | undefined = new MatrixError(
    'UNAVAILABLE',
    'The cluster has not responded',
  );

  constructor(ports: LockPorts, { claim, task }: { readonly claim: Claim; readonly task: Task }) {
    this.#ports = ports;
    this.#claim = claim;
    this.#task = task;
  }

  async acquire(): Promise<Lock> {
    for (let failures = 0; this.#task.reason === undefined; ) {
      try {
        const lock = await this.#try();
        if (lock !== undefined) return lock;
        failures = 0;
      } catch (error) {
        if (this.#task.reason !== undefined) break;
        this.#lastError = MatrixError.from(error);
        if (!this.#claim.mayWait || !isTransient(this.#lastError)) throw error;
        this.reset();
        await this.#task.backOff(failures);
        failures += 1;
      }
    }
    throw this.#task.reason;
  }

  timeOut(): void {
    const cause = this.#lastError;
    const reason = cause === undefined ? '' : `: ${cause.text}`;
    const text = `Lock ${describeKey(this.#claim.key)} was not acquired in time${reason}`;
    this.#task.end(new MatrixError('TIMEOUT', text, { outcome: 'not-applied', cause }));
  }

  /** Revoking the lease also undoes a put with an unknown outcome, or keeps it from applying. */
  reset(): void {
    this.#watch?.close();
    if (this.#lease !== undefined) discard(this.#lease);
    this.#watch = undefined;
    this.#lease = undefined;
  }

  /** Returns undefined after it has waited for the holder to go. */
  async #try(): Promise<Lock | undefined> {
    const { kv } = this.#ports;
    const { key, value, mayWait } = this.#claim;
    const task = this.#task;
    this.#watch ??= kv.watch({ key });
    const watch = this.#watch;
    const [lease] = await task.unlessEnded(Promise.all([this.#liveLease(), watch.ready]));
    const options = { lease, onlyIf: { type: 'absent' }, signal: task.signal } as const;
    const { applied, version } = await kv.put(key, value, options);
    this.#lastError = undefined;
    if (task.reason !== undefined) throw task.reason;
    if (applied) {
      if (lease.signal.aborted) throw lease.signal.reason;
      const lock = new HeldLock(this.#ports, { key, version, lease, watch });
      this.#watch = undefined;
      this.#lease = undefined;
      void lock.monitor();
      return lock;
    }
    if (!mayWait) throw new MatrixError('PRECONDITION_FAILED', `Lock ${describeKey(key)} is held`);
    await task.unlessEnded(untilDeleted(watch, version));
    return undefined;
  }

  async #liveLease(): Promise<Lease> {
    if (this.#lease?.signal.aborted === false) return this.#lease;
    const { key, ttlMs } = this.#claim;
    const watch = this.#watch;
    // The grant takes no signal, because only its response names the lease to revoke.
    const lease = await this.#ports.kv.grant(key, { ttlMs });
    const wasReset = this.#watch !== watch;
    if (wasReset) discard(lease);
    else this.#lease = lease;
    return lease;
  }
}

class HeldLock implements Lock {
  readonly fencingToken: number;
  readonly check: Check;
  readonly #ports: LockPorts;
  readonly #key: Uint8Array;
  readonly #lease: Lease;
  readonly #task: Task;
  #watch: Watch;

  constructor(ports: LockPorts, { key, version, lease, watch }: Holding) {
    this.fencingToken = version;
    this.check = { type: 'check', key: ownCopy(key), onlyIf: { type: 'version', version } };
    this.#ports = ports;
    this.#key = key;
    this.#lease = lease;
    this.#watch = watch;
    this.#task = ports.startTask();
    this.#task.signal.addEventListener('abort', () => this.#watch.close());
    const { signal } = lease;
    if (signal.aborted) this.#task.end(signal.reason);
    signal.addEventListener('abort', () => this.#task.end(signal.reason));
  }

  get signal(): AbortSignal {
    // Reading the lease's signal checks the time.
    void this.#lease.signal;
    return this.#task.signal;
  }

  release(options: CallOptions = {}): Promise<void> {
    this.#task.end(new MatrixError('CANCELLED', 'The lock was released'));
    return this.#lease.revoke(options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  /** Aborts the signal when the key changes, or when a change could go unnoticed. */
  async monitor(): Promise<void> {
    for (let failures = 0; this.#task.reason === undefined; failures += 1) {
      try {
        const hasChanged = (failures > 0 && (await this.#watchAgain())) || (await this.#change());
        if (!hasChanged) return;
        const text = `The key of lock ${describeKey(this.#key)} was deleted or overwritten`;
        this.#task.end(new MatrixError('PRECONDITION_FAILED', text));
        discard(this.#lease);
      } catch (failure) {
        const error = MatrixError.from(failure);
        if (isTransient(error)) await this.#task.backOff(failures);
        // The holder may need time to stop, so the lease stays until `release`.
        else this.#task.end(error);
      }
    }
  }

  /** Resolves with false if the watch is closed first. */
  async #change(): Promise<boolean> {
    for await (const { version } of this.#watch) if (version > this.fencingToken) return true;
    return false;
  }

  /** Resolves with whether the key has changed before the new watch. */
  async #watchAgain(): Promise<boolean> {
    const { kv } = this.#ports;
    this.#watch.close();
    this.#watch = kv.watch({ key: this.#key });
    await this.#watch.ready;
    const item = await kv.get(this.#key, { signal: this.#task.signal });
    return item?.version !== this.fencingToken;
  }
}

/** Ignores a delete if the same batch shows that another waiter was faster. */
async function untilDeleted(watch: Watch, version: number): Promise<void> {
  // A `for await` loop would close the watch.
  const batches = watch.batches();
  for (let next = await batches.next(); next.done !== true; next = await batches.next()) {
    const last = next.value.events.at(-1);
    if (last?.type === 'delete' && last.version > version) return;
  }
}

/** Whether a new lease and a new watch may succeed. */
function isTransient({ code, retry, cause }: MatrixError): boolean {
  if (code === 'OUTCOME_UNKNOWN' && cause instanceof MatrixError) return isTransient(cause);
  return retry !== 'no' || code === 'NOT_FOUND' || code === 'HISTORY_GONE';
}

function discard(lease: Lease): void {
  // If this fails, the lease expires, because its renewals have stopped.
  lease.revoke().catch(() => {});
}
