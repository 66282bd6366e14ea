// A link that takes frames before it is known what will carry them. Nothing was sent of them when
// that is decided, so whatever it is gets all.

import type { MatrixError } from '../../kernel/errors.ts';
import type { Link, LinkEvents } from './link.ts';
import { OneClose } from './one-close.ts';

export interface LateLinkOptions {
  readonly events: Pick<LinkEvents<never>, 'onDrain' | 'onClose'>;
  /** The owner has broken the stream before there was one. */
  readonly giveUp: () => void;
}

export class LateLink<Sent> implements Link<Sent> {
  readonly #options: LateLinkOptions;
  /** For as long as nothing carries it. */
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

  /** There will be no carrier. */
  fail(error: MatrixError): void {
    this.#close.now(error);
  }

  /** Opens the carrier, unless the owner has given up. */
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
