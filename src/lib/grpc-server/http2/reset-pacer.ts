// Bounds the CPU time that a connection can use with calls that it cancels, by reading it more
// slowly. The connection stays open, because an honest client looks the same as a flood: after a
// stall of the server, thousands of expired calls arrive together with their resets.

import type { Socket } from 'node:net';
import type { Clock } from '../../kernel/clock.ts';

/**
 * The share of the thread. With a smaller one, or a fixed rate, a busy client could not catch up:
 * its new calls would expire behind the old ones.
 */
const SHARE = 0.5;
/** A connection can save up its share for this long. */
const BURST_MS = 2000;
/** A chunk that takes longer has met a stall of this process, for which the client must not pay. */
const CHUNK_MS_MAX = 250;
/**
 * After this many resets, the event loop gets a turn. Cancelled calls free their slots only then,
 * and would otherwise get the live calls behind them rejected.
 */
const RESETS_PER_TURN = 500;

export class ResetPacer {
  readonly #socket: Socket;
  readonly #clock: Clock;
  /** In the current chunk. */
  #streams = 0;
  #resets = 0;
  #resetsSinceTurn = 0;
  /** When the connection's share covers all the time that it has used. */
  #paidAt = Number.NEGATIVE_INFINITY;

  constructor(socket: Socket, clock: Clock) {
    this.#socket = socket;
    this.#clock = clock;
  }

  noteStream(): void {
    this.#streams += 1;
  }

  noteReset(): void {
    this.#resets += 1;
  }

  /** Charges the time of a chunk, in the proportion of its resets to its new streams. */
  endChunk(startedAt: number): void {
    if (this.#resets > 0) this.#charge(startedAt, Math.min(1, this.#resets / this.#streams));
    this.#streams = 0;
    this.#resets = 0;
  }

  #charge(startedAt: number, fraction: number): void {
    const now = this.#clock.now();
    const costMs = Math.min(now - startedAt, CHUNK_MS_MAX) * fraction;
    this.#paidAt = Math.max(this.#paidAt, startedAt - BURST_MS) + costMs / SHARE;
    this.#resetsSinceTurn += this.#resets;
    if (this.#paidAt <= now && this.#resetsSinceTurn < RESETS_PER_TURN) return;
    this.#resetsSinceTurn = 0;
    this.#socket.pause();
    const resume = (): void => void this.#socket.resume();
    if (this.#paidAt > now) this.#clock.after(this.#paidAt - now, resume);
    else this.#clock.soon(resume);
  }
}
