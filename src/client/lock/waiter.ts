// One call that waits for a lock. It watches the ticket before its own, or the lock's key if there
// is none, so a release wakes one waiter. Each round reads the queue again, because the waiter
// ahead may have left without ever holding the lock.

import { describeKey } from '../../lib/api/kv/batches.ts';
import type { WriteResult } from '../../lib/api/kv/kv-types.ts';
import { equalBytes } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { unlessAborted } from '../../lib/kernel/promised.ts';
import { TICKET_VALUE_BYTES_MAX } from '../../lib/wire/lock-tickets.ts';
import type { CallOptions } from '../item.ts';
import type { Lease } from '../lease.ts';
import type { Lock } from '../lock.ts';
import type { Task } from '../task.ts';
import type { Watch } from '../watch.ts';
import { discard, isTransient } from './failures.ts';
import { HeldLock } from './held-lock.ts';
import type { Line, Member } from './line.ts';
import type { LockPorts } from './ports.ts';
import { Queue } from './queue.ts';

interface Claim {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly ttlMs: number;
  readonly mayWait: boolean;
}

interface WaiterOptions {
  readonly claim: Claim;
  readonly task: Task;
  readonly line: Line;
}

export class Waiter {
  readonly #ports: LockPorts;
  readonly #claim: Claim;
  readonly #task: Task;
  readonly #line: Line;
  readonly #member: Member;
  readonly #queue: Queue;
  #number: number | undefined;
  /** The ticket's key. It is reused under a new lease, so a lost lease does not cost the place. */
  #ticket: Uint8Array | undefined;
  /** Set once the ticket was put under the current lease. */
  #isQueued = false;
  /** Whether another client has taken the lock although it was this waiter's turn. */
  #wasPassed = false;
  #lease: Lease | undefined;
  #watch: Watch | undefined;
  /** Undefined only if the last attempt found the lock taken. */
  #lastError: MatrixError | undefined = new MatrixError(
    'UNAVAILABLE',
    'The cluster has not responded',
  );

  constructor(ports: LockPorts, { claim, task, line }: WaiterOptions) {
    this.#ports = ports;
    this.#claim = claim;
    this.#task = task;
    this.#line = line;
    this.#member = line.join();
    this.#queue = new Queue(ports.kv, { key: claim.key, signal: task.signal });
  }

  async acquire(): Promise<Lock> {
    for (let failures = 0; this.#task.reason === undefined;) {
      try {
        if (!this.#member.admission.isOpen) await this.#awaitAdmission();
        const lock = await (this.#claim.mayWait ? this.#round() : this.#tryOnce());
        if (lock !== undefined) return lock;
        failures = 0;
      } catch (error) {
        if (this.#task.reason !== undefined) break;
        this.#lastError = MatrixError.from(error);
        if (!this.#claim.mayWait || !isTransient(this.#lastError)) throw error;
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

  /** Leaves the line at once, and resolves when the removal of the ticket has started. */
  async leave(): Promise<void> {
    this.#watch?.close();
    const leaving = this.#line.leave(this.#member);
    if (this.#isQueued) await leaving;
    this.dropLease();
  }

  /** Revoking the lease also undoes a put with an unknown outcome, or keeps it from applying. */
  dropLease(options: CallOptions = {}): void {
    if (this.#lease !== undefined) discard(this.#lease, options);
    this.#lease = undefined;
    this.#isQueued = false;
  }

  async #awaitAdmission(): Promise<void> {
    this.#number ??= await this.#queue.draw();
    this.#lastError = undefined;
    await this.#task.unlessEnded(this.#member.admission.opened);
  }

  async #tryOnce(): Promise<Lock> {
    const { lease, watch, found } = await this.#begin(() => this.#queue.lastTwo(undefined));
    const lock = found.length === 0 ? await this.#take(lease, watch) : undefined;
    if (lock !== undefined) return lock;
    const text = `Lock ${describeKey(this.#claim.key)} is held`;
    throw new MatrixError('PRECONDITION_FAILED', found.length === 0 ? text : `${text} or awaited`);
  }

  /** Returns undefined if the queue must be read again. */
  async #round(): Promise<Lock | undefined> {
    const { lease, watch, isHeld, found } = await this.#begin(() => this.#readQueue());
    const { ticket, ahead, hasTicket } = found;
    const isFree = !isHeld && ahead === undefined;
    if (!isFree) this.#lastError = undefined;
    // A lock that nobody else wants needs no ticket.
    const needsTicket = !isFree || this.#line.after(this.#member) !== undefined;
    if (needsTicket && !(hasTicket && this.#isQueued) && !this.#queue.isDenied) {
      const value = this.#claim.value.subarray(0, TICKET_VALUE_BYTES_MAX);
      await this.#undoIfFailed(this.#ports.kv.put(ticket, value, this.#under(lease)));
      this.#isQueued = true;
    }
    if (needsTicket) this.#member.ticket.open();
    if (ahead !== undefined) {
      const next = this.#watchKey(ahead);
      if (await this.#during(lease, exists(next))) await this.#during(lease, untilDeleted(next));
      return undefined;
    }
    if (isHeld) {
      if (this.#isQueued) void this.#line.admitAfter(this.#member);
      await this.#during(lease, untilDeleted(watch));
      // Read the queue again, because an earlier waiter may have returned. Once passed, skip that
      // read: a client that ignores the queue would otherwise win every time.
      if (!this.#wasPassed) return undefined;
    }
    if (this.#isQueued) await this.#during(lease, this.#line.admitAfter(this.#member));
    const lock = await this.#take(lease, watch);
    this.#wasPassed = this.#isQueued;
    return lock;
  }

  /** Gets a lease, a watch of the key and the result of `read` concurrently. */
  async #begin<Found>(
    read: () => Promise<Found>,
  ): Promise<{ lease: Lease; watch: Watch; isHeld: boolean; found: Found }> {
    const watch = this.#watchKey(this.#claim.key);
    const [lease, isHeld, found] = [this.#liveLease(), exists(watch), read()];
    // Wait for all three even if one fails, so that this round cannot overlap with the next.
    await this.#task.unlessEnded(Promise.allSettled([lease, isHeld, found]));
    return { lease: await lease, watch, isHeld: await isHeld, found: await found };
  }

  async #readQueue(): Promise<{
    ticket: Uint8Array;
    hasTicket: boolean;
    ahead: Uint8Array | undefined;
  }> {
    this.#number ??= await this.#queue.draw();
    this.#ticket ??= this.#queue.ticketAt(this.#line.positionOf(this.#number));
    const ticket = this.#ticket;
    const [last, before] = await this.#queue.lastTwo(ticket);
    const hasTicket = last !== undefined && equalBytes(last.key, ticket);
    return { ticket, hasTicket, ahead: (hasTicket ? before : last)?.key };
  }

  /** Returns undefined if the lock is held. */
  async #take(lease: Lease, watch: Watch): Promise<Lock | undefined> {
    const { kv } = this.#ports;
    const { key, value } = this.#claim;
    const options = { ...this.#under(lease), onlyIf: { type: 'absent' } } as const;
    const { applied, version } = await this.#undoIfFailed(kv.put(key, value, options));
    this.#lastError = undefined;
    if (this.#task.reason !== undefined) throw this.#task.reason;
    if (!applied) return undefined;
    if (lease.signal.aborted) throw lease.signal.reason;
    const lock = new HeldLock(this.#ports, { key, version, lease, watch });
    this.#watch = undefined;
    this.#lease = undefined;
    void lock.monitor();
    // Delete the ticket, so the next waiter watches the lock. On failure, `release` deletes it.
    if (this.#isQueued && this.#ticket) kv.delete(this.#ticket, {}).catch(() => {});
    return lock;
  }

  async #liveLease(): Promise<Lease> {
    if (this.#lease?.signal.aborted === false) return this.#lease;
    // The cluster may still keep the old lease, and a key that was put under it.
    this.dropLease();
    const { key, ttlMs } = this.#claim;
    // The grant takes no signal, because only its response names the lease to revoke.
    const lease = await this.#ports.kv.grant(key, { ttlMs });
    if (this.#task.reason === undefined) this.#lease = lease;
    else discard(lease);
    return lease;
  }

  #watchKey(key: Uint8Array): Watch {
    this.#watch?.close();
    this.#watch = this.#ports.kv.watch({ key, initial: true });
    return this.#watch;
  }

  #under(lease: Lease): { readonly lease: Lease; readonly signal: AbortSignal } {
    return { lease, signal: this.#task.signal };
  }

  async #undoIfFailed(put: Promise<WriteResult>): Promise<WriteResult> {
    try {
      return await put;
    } catch (error) {
      this.dropLease();
      throw error;
    }
  }

  /** Awaits `result`, but rejects when the wait ends, or the lease and with it the ticket. */
  #during<Value>({ signal }: Lease, result: Promise<Value>): Promise<Value> {
    return unlessAborted(this.#task.unlessEnded(result), signal, () => signal.reason);
  }
}

/** Reads the state with which an `initial` watch of one key begins. */
async function exists(watch: Watch): Promise<boolean> {
  // A `for await` loop would close the watch.
  const batches = watch.batches();
  for (let next = await batches.next(); next.done !== true; next = await batches.next()) {
    const { events, isListing } = next.value;
    if (events.length > 0 || !isListing) return events.at(-1)?.type === 'put';
  }
  return false;
}

/** Ignores a delete if the same batch shows that the key was put again. */
async function untilDeleted(watch: Watch): Promise<void> {
  const batches = watch.batches();
  for (let next = await batches.next(); next.done !== true; next = await batches.next()) {
    if (next.value.events.at(-1)?.type === 'delete') return;
  }
}
