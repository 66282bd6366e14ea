// A lock after it was acquired. The watch of its key was established before the put, so it reports
// every later change.

import { describeKey } from '../../lib/api/kv/batches.ts';
import type { Precondition } from '../../lib/api/kv/kv-types.ts';
import { equalBytes, keyAfter } from '../../lib/kernel/bytes.ts';
import { MatrixError, type Outcome } from '../../lib/kernel/errors.ts';
import { unlessAborted } from '../../lib/kernel/promised.ts';
import { Semaphore } from '../../lib/kernel/semaphore.ts';
import { type Bytes, type CallOptions, type Check, ownCopy, toValueBytes } from '../item.ts';
import type { Lease } from '../lease.ts';
import { deadlineAfter } from '../limits.ts';
import type { Lock } from '../lock.ts';
import { scanRequest } from '../requests.ts';
import { abortedBy, type Task } from '../task.ts';
import type { Watch } from '../watch.ts';
import { checkOptions, WRITE_CALLS } from '../write-options.ts';
import { discard, isTransient } from './failures.ts';
import type { LockPorts } from './ports.ts';

interface Holding {
  readonly key: Uint8Array;
  readonly version: number;
  readonly lease: Lease;
  readonly watch: Watch;
}

export class HeldLock implements Lock {
  readonly check: Check;
  readonly #ports: LockPorts;
  readonly #key: Uint8Array;
  readonly #lease: Lease;
  readonly #task: Task;
  /** The version under which the lease lists the key. */
  readonly #boundVersion: number;
  /** The version of this holder's last known write. */
  #version: number;
  /** The values of conditional puts on `#version` with an unknown outcome. At most one applies. */
  readonly #proposals = new Set<Uint8Array>();
  readonly #turns: Semaphore;
  #watch: Watch;

  constructor(ports: LockPorts, { key, version, lease, watch }: Holding) {
    this.#boundVersion = version;
    this.#version = version;
    const current = (): Precondition => ({ type: 'version', version: this.#version });
    this.check = {
      type: 'check',
      key: ownCopy(key),
      // A getter, because the application may keep `check` while `proclaim` changes the version.
      get onlyIf(): Precondition {
        return current();
      },
    };
    this.#ports = ports;
    this.#turns = new Semaphore({ clock: ports.clock, callsMax: 1 });
    this.#key = key;
    this.#lease = lease;
    this.#watch = watch;
    this.#task = ports.startTask();
    this.#task.signal.addEventListener('abort', () => this.#watch.close());
    const { signal } = lease;
    if (signal.aborted) this.#task.end(signal.reason);
    signal.addEventListener('abort', () => this.#task.end(signal.reason));
  }

  get fencingToken(): number {
    return this.#version;
  }

  get signal(): AbortSignal {
    // The lease's getter aborts its signal if the TTL has passed, which ends this task too.
    void this.#lease.signal;
    return this.#task.signal;
  }

  async proclaim(value: Bytes, options: CallOptions = {}): Promise<void> {
    checkOptions(WRITE_CALLS.proclaim, [options]);
    const copy = ownCopy(toValueBytes(value));
    const { clock, limits } = this.#ports;
    const deadline = deadlineAfter(clock, options.timeoutMs ?? limits.timeoutMs);
    const { signal } = options;
    let outcome: Outcome = 'not-applied';
    const turn = (async (): Promise<void> => {
      await this.#turns.acquire(deadline);
      try {
        if (signal?.aborted !== true && !this.signal.aborted) outcome = 'unknown';
        await this.#put(copy, { ...options, timeoutMs: deadline - clock.now() });
      } finally {
        this.#turns.release();
      }
    })();
    const call = signal ? unlessAborted(turn, signal, () => abortedBy(signal, outcome)) : turn;
    await this.#task.unlessEnded(call).catch((error: unknown) => {
      // The error that reports the lost lock lacks the outcome of the put in flight, so add it.
      const isLost = error instanceof MatrixError && error === this.#task.reason;
      throw isLost ? new MatrixError(error.code, error.text, { retry: 'no', outcome }) : error;
    });
  }

  release(options: CallOptions = {}): Promise<void> {
    this.#task.end(new MatrixError('CANCELLED', 'The lock was released'));
    return this.#lease.revoke(options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  /** Aborts the signal when another writer changes the key, or when a change could go unnoticed. */
  async monitor(): Promise<void> {
    for (let failures = 0; this.#task.reason === undefined; failures += 1) {
      try {
        const hasChanged = (failures > 0 && (await this.#watchAgain())) || (await this.#change());
        if (hasChanged) this.#lose();
        return;
      } catch (failure) {
        const error = MatrixError.from(failure);
        if (isTransient(error)) await this.#task.backOff(failures);
        // The holder may need time to stop, so the lease stays until `release`.
        else this.#task.end(error);
      }
    }
  }

  /** Retries a failed condition if an earlier put of this holder, outcome unknown, caused it. */
  async #put(value: Uint8Array, options: CallOptions): Promise<void> {
    while (!this.signal.aborted) {
      const onlyIf = { type: 'version', version: this.#version } as const;
      this.#proposals.add(value);
      const { applied, version } = await this.#ports.kv
        .put(this.#key, value, { ...options, keepTtl: true, onlyIf })
        .catch((error: unknown) => {
          if (MatrixError.from(error).outcome === 'not-applied') this.#proposals.delete(value);
          throw error;
        });
      if (applied) return this.#advance(version);
      this.#proposals.delete(value);
      if (!(await this.#isStillHeld(options))) this.#lose();
    }
    throw this.signal.reason;
  }

  /** Resolves with true when another writer changes the key, or false if the watch closes. */
  async #change(): Promise<boolean> {
    for await (const { type, value, version } of this.#watch) {
      if (version <= this.#version) continue;
      if (type === 'delete' || !this.#isProposed(value)) return true;
      if (!(await this.#isStillHeld({ signal: this.#task.signal }))) return true;
    }
    return false;
  }

  /** Replaces the watch, and resolves with whether the lock was lost while none was running. */
  async #watchAgain(): Promise<boolean> {
    this.#watch.close();
    this.#watch = this.#ports.kv.watch({ key: this.#key });
    await this.#watch.ready;
    return !(await this.#isStillHeld({ signal: this.#task.signal }));
  }

  /** Reads the key, and adopts the version of a put whose response has not arrived. */
  async #isStillHeld(options: CallOptions): Promise<boolean> {
    const item = await this.#ports.kv.get(this.#key, options);
    if (item === undefined) return false;
    // The value alone proves nothing, because another holder may use the same.
    if (this.#isProposed(item.value) && (await this.#hasKeptLease(options)))
      this.#advance(item.version);
    return item.version <= this.#version;
  }

  /** Whether every write since the acquisition has kept the lease. Only a scan reports that. */
  async #hasKeptLease(options: CallOptions): Promise<boolean> {
    const range = { start: this.#key, end: keyAfter(this.#key) };
    const scan = scanRequest({ ...range, limit: 1, reverse: false, keysOnly: true });
    const { items } = await this.#ports.send(scan, options);
    return items[0]?.boundVersion === this.#boundVersion;
  }

  #isProposed(value: Uint8Array): boolean {
    return [...this.#proposals].some((proposal) => equalBytes(proposal, value));
  }

  #advance(version: number): void {
    if (version <= this.#version) return;
    this.#version = version;
    this.#proposals.clear();
  }

  #lose(): void {
    const text = `The key of lock ${describeKey(this.#key)} was deleted or overwritten`;
    this.#task.end(new MatrixError('PRECONDITION_FAILED', text));
    discard(this.#lease);
  }
}
