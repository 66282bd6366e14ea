// Ends a connection that has been idle for hours and ignores a ping, or whose headers never end.
// Any input and any sent response is a sign of life, because a ping waits behind the data of a slow
// link. The listener's TCP keepalive detects a dead host.

import { type Clock, every, type Timer } from '../../kernel/clock.ts';

export interface KeepaliveOptions {
  readonly clock: Clock;
  sendPing(): void;
  /** The id of the stream whose headers are incomplete, or 0 before the first SETTINGS frame. */
  awaitedHeaders(): number | undefined;
  onTick(): void;
  onTimeout(): void;
}

/** Time is counted in ticks, so a stall of this process is one tick however long it lasts. */
export const TICK_MS = 2500;
/** The defaults of etcd's `--grpc-keepalive-interval` and `--grpc-keepalive-timeout`. */
const IDLE_MS = 2 * 3_600_000;
const PING_TIMEOUT_MS = 20_000;
/** Incomplete headers hold memory that no budget counts. */
const HEADERS_TIMEOUT_MS = 60_000;

export class Keepalive {
  readonly #options: KeepaliveOptions;
  readonly #timer: Timer;
  #hasProgress = true;
  #idleMs = 0;
  #awaitedId: number | undefined;
  #awaitedMs = 0;

  constructor(options: KeepaliveOptions) {
    this.#options = options;
    this.#timer = every(options.clock, TICK_MS, () => this.#tick());
  }

  noteProgress(): void {
    this.#hasProgress = true;
  }

  stop(): void {
    this.#timer.cancel();
  }

  #tick(): void {
    const { sendPing, awaitedHeaders, onTick, onTimeout } = this.#options;
    onTick();
    this.#idleMs = this.#hasProgress ? 0 : this.#idleMs + TICK_MS;
    this.#hasProgress = false;
    const id = awaitedHeaders();
    this.#awaitedMs = id !== undefined && id === this.#awaitedId ? this.#awaitedMs + TICK_MS : 0;
    this.#awaitedId = id;
    if (this.#idleMs === IDLE_MS) sendPing();
    if (this.#idleMs > IDLE_MS + PING_TIMEOUT_MS || this.#awaitedMs >= HEADERS_TIMEOUT_MS)
      onTimeout();
  }
}
