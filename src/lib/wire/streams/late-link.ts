// A link that buffers frames until its transport is chosen. Nothing is sent before that, so the
// chosen transport receives all of them.

import type { MatrixError } from '../../kernel/errors.ts';
import type { Link, LinkEvents } from './link.ts';
import { OneClose } from './one-close.ts';

export interface LateLinkOptions {
  readonly events: Pick<LinkEvents<never>, 'onDrain' | 'onClose'>;
  /** Called if the owner destroys the link before it has a transport. */
  readonly giveUp: () => void;
}

export class LateLink<Sent> implements Link<Sent> {
  readonly #options: LateLinkOptions;
  /** Used only until there is a transport. */
  readonly #close: OneClose;
  #carrier: Link<Sent> | undefined;
  #frames: Sent[] = [];
  #hasEnded = false;
  #isPaused = false;

  constructor(options: LateLinkOptions) {
    this.#options = options;
    this.#close = new OneClose((error) => options.events.onClose(error));
  }

  write(frame: Sent): boolean {
    if (this.#carrier !== undefined) return this.#carrier.write(frame);
    if (!this.#hasEnded) this.#frames.push(frame);
    return false;
  }

  end(): void {
    this.#hasEnded = true;
    this.#carrier?.end();
  }

  destroy(error: MatrixError): void {
    if (this.#carrier !== undefined) this.#carrier.destroy(error);
    else if (this.#close.soon(error)) this.#options.giveUp();
  }

  pause(): void {
    this.#isPaused = true;
    this.#carrier?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#carrier?.resume();
  }

  /** Closes the link because no transport could be opened. */
  fail(error: MatrixError): void {
    this.#close.now(error);
  }

  /** Opens the transport, unless the link is already closed. */
  carryBy(open: () => Link<Sent>): void {
    if (this.#close.isClosed) return;
    const carrier = open();
    this.#carrier = carrier;
    let isFree = true;
    for (const frame of this.#frames) isFree = carrier.write(frame);
    this.#frames = [];
    if (this.#hasEnded) carrier.end();
    if (this.#isPaused) carrier.pause();
    if (isFree) this.#options.events.onDrain();
  }
}
