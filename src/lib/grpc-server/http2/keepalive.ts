// Pings the client, and expects each ping back in time. That detects more than a dead host: a
// client cannot respond while it reads nothing, or is in the middle of a frame or a header block.

import { type Clock, every, type Timer } from '../../kernel/clock.ts';

export interface KeepaliveOptions {
  readonly clock: Clock;
  sendPing(payload: Buffer): void;
  onTick(): void;
  onTimeout(): void;
}

/** A ping follows two ticks, and times out after two more. A stalled event loop is one tick. */
export const TICK_MS = 2500;
const PING_TICKS = 2;
const TIMEOUT_TICKS = 4;

export class Keepalive {
  readonly #options: KeepaliveOptions;
  readonly #timer: Timer;
  /** The ticks since the last acknowledgement. */
  #ticks = 0;
  #pending: { readonly payload: Buffer; readonly onAck: (() => void) | undefined } | undefined;

  constructor(options: KeepaliveOptions) {
    this.#options = options;
    this.#timer = every(options.clock, TICK_MS, () => this.#tick());
  }

  /** Replaces the pending ping. `onAck` runs once the client has read all earlier frames. */
  ping(onAck?: () => void): void {
    // The payload is the exact time, so a client cannot acknowledge a ping without reading it.
    const payload = Buffer.alloc(8);
    payload.writeDoubleBE(this.#options.clock.now());
    this.#pending = { payload, onAck };
    this.#ticks = PING_TICKS;
    this.#options.sendPing(payload);
  }

  onAck(payload: Buffer): void {
    const pending = this.#pending;
    if (pending?.payload.equals(payload) !== true) return;
    this.#pending = undefined;
    this.#ticks = 0;
    pending.onAck?.();
  }

  stop(): void {
    this.#timer.cancel();
  }

  #tick(): void {
    this.#options.onTick();
    this.#ticks += 1;
    if (this.#ticks >= TIMEOUT_TICKS) this.#options.onTimeout();
    else if (this.#ticks === PING_TICKS && this.#pending === undefined) this.ping();
  }
}
