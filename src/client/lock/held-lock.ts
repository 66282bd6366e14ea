// A lock after it was acquired. The watch of its key was established before the put, so it reports
// every later change.

import { MatrixError } from '../../kernel/errors.ts';
import { describeKey } from '../../kernel/kv/batches.ts';
import { type CallOptions, type Check, ownCopy } from '../item.ts';
import type { Lease } from '../lease.ts';
import type { Lock } from '../lock.ts';
import type { Task } from '../task.ts';
import type { Watch } from '../watch.ts';
import { discard, isTransient } from './failures.ts';
import type { LockPorts } from './ports.ts';

interface Holding {
  readonly key: Uint8Array;
  readonly version: number;
  readonly lease: Lease;
  readonly watch: Watch;
}

export class HeldLock implements Lock {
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
