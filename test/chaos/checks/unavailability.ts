// Measures how long requested keys were unavailable. A gap starts with a request, or with the last
// success if other requests were still pending, and ends with the next success on any node. It
// includes the time that clients spend waiting, for example on a paused node.

export interface Gap {
  readonly slot: number;
  readonly fromMs: number;
  readonly toMs: number;
}

interface Wanted {
  pending: number;
  /** Undefined while no client waits, because a key that is not requested has no gap. */
  since: number | undefined;
}

export class Unavailability {
  readonly #slots = new Map<number, Wanted>();
  readonly #onGap: (gap: Gap) => void;

  constructor(onGap: (gap: Gap) => void) {
    this.#onGap = onGap;
  }

  asked(slot: number, nowMs: number): void {
    const wanted = this.#slots.get(slot) ?? { pending: 0, since: undefined };
    this.#slots.set(slot, wanted);
    wanted.pending += 1;
    wanted.since ??= nowMs;
  }

  /** After a failure, the gap stays open. */
  ended(
    slot: number,
    { nowMs, isSuccess }: { readonly nowMs: number; readonly isSuccess: boolean },
  ): void {
    const wanted = this.#slots.get(slot);
    if (wanted === undefined) return;
    wanted.pending -= 1;
    if (!isSuccess) return;
    if (wanted.since !== undefined) this.#onGap({ slot, fromMs: wanted.since, toMs: nowMs });
    wanted.since = wanted.pending > 0 ? nowMs : undefined;
  }

  /** Reports the gaps that are still open at the end of the run. */
  close(nowMs: number): void {
    for (const [slot, { since }] of this.#slots) {
      if (since !== undefined) this.#onGap({ slot, fromMs: since, toMs: nowMs });
    }
    this.#slots.clear();
  }
}
