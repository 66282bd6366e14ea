// Checks the keys with a TTL or a lease. They have no unconditional deletes, so a value may vanish
// only when its own lifetime permits it.

import { formatLeaseId, type LeaseId } from '../../../src/lib/api/kv/lease-id.ts';
import type { Operation } from '../../../src/lib/verify/history.ts';
import { DRIFT_PPM_MAX } from '../faults/fault-plan.ts';
import { violated } from '../invariants/violation.ts';
import { type Change, type KnownChanges, mayHaveWritten, shorten } from './known-changes.ts';

/** What the clients know about the end of a TTL or a lease, in global simulated time. */
export class Term {
  readonly name: string;
  readonly ttlMs: number;
  readonly lease: LeaseId | undefined;
  #trustedUntilMs = Number.NEGATIVE_INFINITY;
  /** When a client first asked to end it. */
  #releasedMs = Number.POSITIVE_INFINITY;
  /** When the first revoke returned. */
  revokedMs = Number.POSITIVE_INFINITY;
  /** When a client first learned that the lease had ended. */
  endedMs = Number.POSITIVE_INFINITY;
  /** When it ends without faults. Infinite while the outcome of a call is unknown. */
  dueMs = Number.NEGATIVE_INFINITY;

  /** A key without a lifetime has an infinite TTL. */
  constructor(ttlMs: number, lease?: LeaseId) {
    this.ttlMs = ttlMs;
    this.lease = lease;
    this.name = lease === undefined ? `TTL of ${ttlMs} ms` : `lease ${formatLeaseId(lease)}`;
  }

  /** The earliest time at which it may end. */
  get mayEndMs(): number {
    return Math.min(this.#trustedUntilMs, this.#releasedMs);
  }

  mayHaveExpired(nowMs: number): boolean {
    return nowMs >= this.#trustedUntilMs;
  }

  get isReleased(): boolean {
    return Number.isFinite(this.#releasedMs);
  }

  /** Called when a put with this TTL is sent, or when a grant or renewal has succeeded. */
  extend(sentMs: number): void {
    const shortestMs = this.ttlMs / (1 + DRIFT_PPM_MAX / 1_000_000);
    this.#trustedUntilMs = Math.max(this.#trustedUntilMs, sentMs + shortestMs);
  }

  release(nowMs: number): void {
    this.#releasedMs = Math.min(this.#releasedMs, nowMs);
  }

  /** Called when a node has accepted a renewal of the lease, or a put under it. */
  accepted(sentMs: number): void {
    if (sentMs > this.endedMs) violated(`A node accepts the ${this.name} after its end`);
  }

  /** Called when a node has reported that the lease has ended. */
  ended(nowMs: number): void {
    if (nowMs < this.mayEndMs) violated(`The ${this.name} ends ${this.early(nowMs)}`);
    this.endedMs = Math.min(this.endedMs, nowMs);
  }

  early(nowMs: number): string {
    return `${(this.mayEndMs - nowMs).toFixed(1)} ms early, by ${nowMs.toFixed(1)} ms`;
  }
}

interface Put {
  readonly value: string;
  readonly version: number | undefined;
  readonly startMs: number;
}

export class Lifetimes {
  /** By value. */
  readonly #terms = new Map<string, Term | undefined>();
  /** When a client first asked to delete the value. */
  readonly #deletedMs = new Map<string, number>();
  /** When a watch first reported that the value was deleted. */
  readonly #goneMs = new Map<string, number>();

  add(value: string, term: Term): void {
    this.#terms.set(value, term);
  }

  termOf(value: string): Term | undefined {
    return this.#terms.get(value);
  }

  /** While the outcome of a touch is unknown, the value may have either term. */
  forget(value: string): void {
    this.#terms.set(value, undefined);
  }

  has(value: string): boolean {
    return this.#terms.has(value);
  }

  /** Checks what a watch reports as the cause of a delete. */
  checkCause({ value = '' }: Change, report: { isExpired: boolean; nowMs: number }): void {
    const term = this.#terms.get(value);
    if (term === undefined) return;
    const reports = `A watch reports the value ${shorten(value)} with the ${term.name} as`;
    if (report.isExpired) {
      if (!term.mayHaveExpired(report.nowMs)) violated(`${reports} expired before its end`);
    } else if (!term.isReleased && !this.#deletedMs.has(value)) {
      violated(`${reports} deleted, but no client has deleted it`);
    }
  }

  deleting(value: string, nowMs: number): void {
    if (!this.#deletedMs.has(value)) this.#deletedMs.set(value, nowMs);
  }

  /** Called when a watch reports that this put was deleted. */
  gone({ value = '' }: Change, nowMs: number): void {
    if (!this.#terms.has(value) || this.#goneMs.has(value)) return;
    this.#goneMs.set(value, nowMs);
    this.#requireMayEnd([value], nowMs);
  }

  /** Checks everything again at the end, when all renewals and most versions are known. */
  check(operations: readonly Operation[], known: KnownChanges): void {
    for (const [value, goneMs] of this.#goneMs) this.#requireMayEnd([value], goneMs);
    for (const [key, calls] of Map.groupBy(operations, (operation) => operation.key)) {
      const puts = calls.filter(mayHaveWritten).flatMap(({ action, startMs }): Put[] => {
        if (action.type !== 'put') return [];
        return [{ value: action.value, version: known.versionOf(key, action.value), startMs }];
      });
      for (const call of calls.filter(findsNothing)) {
        const floor = Math.max(0, ...calls.map((earlier) => versionSeenBefore(earlier, call)));
        const { endMs = 0, action } = call;
        const candidates = puts.filter(({ value, version = floor, startMs }) => {
          const isOwn = action.type === 'put' && action.value === value;
          return !isOwn && version >= floor && startMs <= endMs;
        });
        const values = candidates.map(({ value }) => value);
        if (floor > 0) this.#requireMayEnd(values, endMs);
      }
    }
  }

  /** One of these values has vanished by this time. */
  #requireMayEnd(values: readonly string[], byMs: number): void {
    const mayEnd = (value: string): boolean =>
      byMs >= (this.#terms.get(value)?.mayEndMs ?? 0) ||
      byMs >= (this.#deletedMs.get(value) ?? Number.POSITIVE_INFINITY);
    if (values.some(mayEnd)) return;
    const [value = ''] = values;
    const term = this.#terms.get(value);
    if (term === undefined || !Number.isFinite(term.ttlMs)) {
      violated(`The value ${value}, which has no lifetime, is gone by ${byMs.toFixed(1)} ms`);
    }
    violated(`The value ${value} with the ${term.name} is gone ${term.early(byMs)}`);
  }
}

function findsNothing({ ending }: Operation): boolean {
  if (ending.type !== 'ok' || ending.result.type === 'found') return false;
  return ending.result.type === 'absent' || ending.result.existed === false;
}

/** The version of a value that `earlier` wrote or read, if it ended before `call` began, or 0. */
function versionSeenBefore(earlier: Operation, call: Operation): number {
  const { ending, action, end = Number.POSITIVE_INFINITY } = earlier;
  if (end > call.start || ending.type !== 'ok' || ending.result.type === 'absent') return 0;
  const { result } = ending;
  return result.type === 'found' || (result.applied && action.type === 'put') ? result.version : 0;
}
