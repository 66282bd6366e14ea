// The waiters of one client for one lock, in the order of their calls. Only the first is active,
// with a lease, a ticket and a watch, so the others cost the cluster nothing while they wait. The
// next one is admitted before that ticket goes, so that no later waiter elsewhere can pass it.

import type { Position } from '../../lib/wire/lock-tickets.ts';

export class Member {
  readonly admission = new Latch();
  /** Opens when this waiter has a ticket. If it leaves before, the next waiter's ticket counts. */
  readonly ticket = new Latch();
}

export class Line {
  /** The admitted members come first. */
  readonly #members = new Set<Member>();
  #last: Position = { number: 0, tie: 0 };

  get isEmpty(): boolean {
    return this.#members.size === 0;
  }

  join(): Member {
    const member = new Member();
    if (this.isEmpty) member.admission.open();
    this.#members.add(member);
    return member;
  }

  /** Turns a drawn number into a position. Keeps call order even if draws finish out of order. */
  positionOf(number: number): Position {
    const last = this.#last;
    this.#last = number > last.number ? { number, tie: 0 } : { ...last, tie: last.tie + 1 };
    return this.#last;
  }

  after(member: Member): Member | undefined {
    let isNext = false;
    for (const other of this.#members) {
      if (isNext) return other;
      isNext = other === member;
    }
    return undefined;
  }

  /** Resolves when the member's ticket is no longer needed to keep the place of those behind. */
  async admitAfter(member: Member): Promise<void> {
    const next = this.after(member);
    next?.admission.open();
    await next?.ticket.opened;
  }

  /** Removes the member at once, and resolves like `admitAfter`. */
  async leave(member: Member): Promise<void> {
    const admitting = member.admission.isOpen ? this.admitAfter(member) : undefined;
    this.#members.delete(member);
    await admitting;
    member.ticket.open();
  }
}

class Latch {
  #resolve: (() => void) | undefined;
  readonly opened = new Promise<void>((resolve) => {
    this.#resolve = resolve;
  });

  get isOpen(): boolean {
    return this.#resolve === undefined;
  }

  open(): void {
    this.#resolve?.();
    this.#resolve = undefined;
  }
}
