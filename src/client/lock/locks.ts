// The calls of one client that wait for locks, from their options to the removal of their tickets.

import { LEASE_TTL_MS_MAX, LEASE_TTL_MS_MIN } from '../../lib/api/kv/kv-limits.ts';
import { toMapKey } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { type Bytes, toBytes, toNumber, toTtl, toValueBytes } from '../item.ts';
import { TIMER_MS_MAX } from '../limits.ts';
import type { Lock, LockOptions } from '../lock.ts';
import { Line } from './line.ts';
import type { LockPorts } from './ports.ts';
import { Waiter } from './waiter.ts';

const TTL_MS_DEFAULT = 10_000;
/** How long closing a client waits for the cluster to remove its tickets. */
const CLOSE_MS = 2000;

export class Locks {
  readonly #ports: LockPorts;
  /** This client's waiters, by the key of their lock. No line is empty. */
  readonly #lines = new Map<string, Line>();
  /** All waiters, including those whose call has ended, until they drop their lease. */
  readonly #waiters = new Set<Waiter>();

  constructor(ports: LockPorts) {
    this.#ports = ports;
  }

  async acquire(name: Bytes, options: LockOptions): Promise<Lock> {
    const { ttlMs = TTL_MS_DEFAULT, value = '', timeoutMs = Number.POSITIVE_INFINITY } = options;
    const claim = {
      key: toBytes(name),
      value: toValueBytes(value),
      ttlMs: toTtl(ttlMs, { min: LEASE_TTL_MS_MIN, max: LEASE_TTL_MS_MAX }),
      mayWait: toNumber('timeoutMs', timeoutMs) > 0,
    };
    const task = this.#ports.startTask();
    const id = toMapKey(claim.key);
    // A single try does not wait for the other calls of this client.
    const line = (claim.mayWait ? this.#lines.get(id) : undefined) ?? new Line();
    if (claim.mayWait) this.#lines.set(id, line);
    const waiter = new Waiter(this.#ports, { claim, task, line });
    this.#waiters.add(waiter);
    const hasTimeout = claim.mayWait && timeoutMs <= TIMER_MS_MAX;
    const timer = hasTimeout
      ? this.#ports.clock.after(timeoutMs, () => waiter.timeOut())
      : undefined;
    try {
      task.endOnAbort(options.signal);
      return await waiter.acquire();
    } finally {
      timer?.cancel();
      task.end(new MatrixError('CANCELLED', 'The wait for the lock has ended'));
      void waiter.leave().then(() => this.#waiters.delete(waiter));
      if (claim.mayWait && line.isEmpty) this.#lines.delete(id);
    }
  }

  /** Revokes the waiters' leases, so that no ticket stays. Call while the client accepts calls. */
  close(): void {
    for (const waiter of this.#waiters) waiter.dropLease({ timeoutMs: CLOSE_MS });
  }
}
