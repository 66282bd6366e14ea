// How long keys that were asked for could not be had: from the moment of asking, or from the last
// success if others were still asking then, to the next success, at whichever node. What the
// clients themselves wait for, such as a node that stands still, is part of it.

export interface Gap {
  readonly slot: number;
  readonly fromMs: number;
  readonly toMs: number;
}

interface Wanted {
  pending: number;
  /** Undefined while nobody waits: a key that nobody wants is not missed. */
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

  /** After a failure the key is still wanted. */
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

  /** The end of the run: what nobody got until now. */
  close(nowMs: number): void {
    for (const [slot, { since }] of this.#slots) {
      if (since !== undefined) this.#onGap({ slot, fromMs: since, toMs: nowMs });
    }
    this.#slots.clear();
  }
}
