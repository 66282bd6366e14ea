// The memory of one read. Reserving the largest possible value would throttle small gets, so a read
// reserves what recent results on its connection needed. A larger result that does not fit is
// dropped, and the read runs again once that much memory is reserved. Only reads are repeated.

import type { ReadBudget, WaitLimit } from '../../../lib/kernel/budget.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Share, Waiter } from './response-pool.ts';

/** Assumed for concurrent reads of a connection that has had no result yet. */
const UNKNOWN_BYTES = 1024 * 1024;

/**
 * Never escapes from `run`. The retry advice `no` stops the router from retrying the read itself.
 */
const DEFERRED = new MatrixError('OVERLOADED', 'No memory for the response', { retry: 'no' });

/** Thrown by `run` for a large result whose response cannot be sent yet: run again after `turn`. */
export const NOT_YET = new MatrixError('OVERLOADED', 'Earlier responses have not been sent');

export interface ReservationHost {
  readonly clock: Clock;
  readonly share: Share;
  /** Called before a read starts to wait. Throws OVERLOADED if too many reads are waiting. */
  beforeWait(): void;
}

export class Reservation implements ReadBudget {
  readonly #host: ReservationHost;
  /** The maximum number of response bytes per byte of the result. */
  expansion = 1;
  pieceBytes: number | undefined;
  /** Bytes taken from the share. */
  #held = 0;
  /** Bytes that the current attempt has claimed. */
  #claimed = 0;
  /** The size of the result that was dropped. */
  #needed = 0;
  #hasStarted = false;
  #isReleased = false;
  #turn: Promise<void> | undefined;
  /** Reads of the connection that were granted memory during the last wait. */
  #grantsWhileWaiting = 0;
  #cancelWait: (() => void) | undefined;

  constructor(host: ReservationHost) {
    this.#host = host;
  }

  /**
   * The response cannot be sent before `turn` resolves. Until then it stays small, because it would
   * hold memory that the responses ahead of it wait for.
   */
  sendAfter(turn: Promise<void>): void {
    this.#turn = turn.then(() => {
      this.#turn = undefined;
    });
  }

  get turn(): Promise<void> | undefined {
    return this.#turn;
  }

  /** True if other reads were served while the last `run` waited, so a retry may well succeed. */
  get wasQueueMoving(): boolean {
    return this.#grantsWhileWaiting > 0;
  }

  run<Result>(read: () => Promise<Result>, limit: WaitLimit): Promise<Result> {
    const { share } = this.#host;
    if (this.#hasStarted) this.#giveBack();
    else share.reads += 1;
    this.#hasStarted = true;
    this.#grantsWhileWaiting = 0;
    this.pieceBytes = share.pieceBytes;
    const bytes = this.#expected();
    const isNext = share.waiters === 0 || share.isGuaranteed(bytes);
    if (!isNext || !this.#fits(bytes)) return this.#runLater(read, limit);
    this.#hold(bytes);
    return read().catch((error: unknown) => {
      if (error !== DEFERRED) throw error;
      return this.#runLater(read, limit);
    });
  }

  check(): void {
    const missing = (this.#host.share.estimate ?? 0) - this.#held;
    if (this.#needed === 0 && missing > 0 && !this.#fits(missing)) throw DEFERRED;
  }

  claim(bytes: number): void {
    if (this.#isReleased) return;
    const { share } = this.#host;
    const total = this.#claimed + bytes * this.expansion;
    share.estimate = Math.max(total, Math.floor((share.estimate ?? 0) / 2));
    const missing = total - this.#held;
    if (missing > 0 && !this.#fits(missing)) {
      this.#needed = total;
      throw DEFERRED;
    }
    this.#claimed = total;
    if (missing > 0) this.#hold(missing);
  }

  unreserve(): void {
    const unclaimed = this.#held - this.#claimed;
    if (unclaimed === 0) return;
    this.#held = this.#claimed;
    this.#host.share.giveBack(unclaimed);
  }

  release(): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    if (!this.#hasStarted) return;
    this.#host.share.reads -= 1;
    this.#host.share.estimate ??= 0;
    this.#cancelWait?.();
    this.#giveBack();
  }

  async #runLater<Result>(read: () => Promise<Result>, limit: WaitLimit): Promise<Result> {
    for (;;) {
      this.#giveBack();
      if (this.#turn !== undefined) throw NOT_YET;
      await this.#reserve(limit);
      this.pieceBytes = this.#host.share.pieceBytes;
      try {
        return await read();
      } catch (error) {
        if (error !== DEFERRED) throw error;
      }
    }
  }

  #reserve({ deadline, signal }: WaitLimit): Promise<void> {
    const { clock, share } = this.#host;
    const leftMs = deadline - clock.now();
    if (this.#isReleased || signal?.aborted === true || leftMs <= 0) throw noMemory();
    this.#host.beforeWait();
    const { grants } = share;
    return new Promise((resolve, reject) => {
      const end = (): void => {
        timer.cancel();
        signal?.removeEventListener('abort', cancel);
        this.#cancelWait = undefined;
        this.#grantsWhileWaiting = share.grants - grants;
      };
      const cancel = (): void => {
        end();
        share.stopWaiting(waiter);
        reject(noMemory());
      };
      const waiter: Waiter = {
        cancel,
        bytes: () => this.#expected(),
        grant: (bytes) => {
          end();
          this.#held += bytes;
          resolve();
        },
      };
      const timer = clock.after(leftMs, cancel);
      signal?.addEventListener('abort', cancel);
      this.#cancelWait = cancel;
      share.wait(waiter);
    });
  }

  #expected(): number {
    const { estimate, reads } = this.#host.share;
    return this.#needed || (estimate ?? (reads > 1 ? UNKNOWN_BYTES : 0));
  }

  #fits(bytes: number): boolean {
    const { share } = this.#host;
    if (this.#isReleased) return false;
    if (this.#turn !== undefined) return share.isGuaranteed(bytes);
    // An attempt that began before the shortage is repeated, so that it keeps to a piece.
    return this.pieceBytes === undefined ? share.fitsWithoutAllowance(bytes) : share.fits(bytes);
  }

  #hold(bytes: number): void {
    this.#held += bytes;
    this.#host.share.take(bytes);
  }

  #giveBack(): void {
    const held = this.#held;
    this.#held = 0;
    this.#claimed = 0;
    this.#host.share.giveBack(held);
  }
}

function noMemory(): MatrixError {
  const text = 'This node is busy: no memory became available for the response';
  return new MatrixError('OVERLOADED', text);
}
