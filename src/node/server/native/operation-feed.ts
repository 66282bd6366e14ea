// Turns the frames of one client stream into slices of operations, and yields to the event loop
// between them. The link is paused while frames wait here, so the client feels the backpressure
// and only the few frames that were already on their way are queued.

import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import {
  decodeOperationSlice,
  type OperationSlice,
  SLICE_COST,
} from '../../../lib/wire/protobuf/operation-slices.ts';
import type { Link } from '../../../lib/wire/streams/link.ts';

export interface OperationFeedOptions {
  readonly clock: Clock;
  readonly link: Omit<Link<never>, 'write'>;
  readonly take: (slice: OperationSlice) => void;
}

export class OperationFeed {
  readonly #options: OperationFeedOptions;
  /** Encoded frames. The first one can be the remainder of a frame. */
  #frames: Uint8Array[] = [];
  /** The cost since the last yield. It spans frames, as many small ones can arrive in a tick. */
  #cost = 0;
  #isYielding = false;
  #isPaused = false;
  #isLinkPaused = false;
  #isEnding = false;
  #isClosed = false;

  constructor(options: OperationFeedOptions) {
    this.#options = options;
  }

  push(frame: Uint8Array): void {
    if (this.#isClosed) return;
    this.#frames.push(frame);
    this.#run();
  }

  /** Ends the link after the last queued frame. */
  end(): void {
    this.#isEnding = true;
    this.#run();
  }

  /** Stops after the current slice. */
  pause(): void {
    this.#isPaused = true;
    this.#updateLink();
  }

  resume(): void {
    this.#isPaused = false;
    this.#yield();
  }

  close(): void {
    this.#isClosed = true;
    this.#frames = [];
  }

  #run(): void {
    while (!this.#isPaused && !this.#isYielding) {
      const frame = this.#frames.shift();
      if (frame === undefined) break;
      this.#takeSlice(frame);
      if (this.#cost >= SLICE_COST) this.#yield();
    }
    this.#updateLink();
    if (this.#isEnding && this.#frames.length === 0 && !this.#isPaused && !this.#isClosed) {
      this.close();
      this.#options.link.end();
    }
  }

  #takeSlice(frame: Uint8Array): void {
    let slice: OperationSlice;
    try {
      slice = decodeOperationSlice(frame);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      this.close();
      this.#options.link.destroy(new MatrixError('UNAVAILABLE', error.text));
      return;
    }
    if (slice.rest.length > 0) this.#frames.unshift(slice.rest);
    // An empty frame also has a cost.
    this.#cost += slice.cost + 1;
    this.#options.take(slice);
  }

  #yield(): void {
    if (this.#isYielding) return;
    this.#isYielding = true;
    this.#options.clock.soon(() => {
      this.#isYielding = false;
      this.#cost = 0;
      this.#run();
    });
  }

  #updateLink(): void {
    const shouldPause = this.#isPaused || this.#frames.length > 0;
    if (shouldPause === this.#isLinkPaused) return;
    this.#isLinkPaused = shouldPause;
    if (shouldPause) this.#options.link.pause();
    else this.#options.link.resume();
  }
}
