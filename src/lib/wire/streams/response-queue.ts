// The queue of responses for one link. They count against the memory budget until the link has sent
// them, which it signals by accepting more.

import type { ResponseCounter } from '../../kernel/budget.ts';
import { FrameQueue, type FrameQueueOptions } from './frame-queue.ts';

export interface ResponseQueueOptions<Item> extends Omit<FrameQueueOptions<Item>, 'bytesMax'> {
  readonly counter: ResponseCounter | undefined;
}

export class ResponseQueue<Item> {
  readonly #queue: FrameQueue<Item>;
  readonly #counter: ResponseCounter | undefined;
  /** Bytes in the queue or buffered in the link. */
  #unsentBytes = 0;

  constructor({ counter, clock, frameBytes, write }: ResponseQueueOptions<Item>) {
    this.#counter = counter;
    this.#queue = new FrameQueue({
      clock,
      frameBytes,
      // A response is never dropped: the owner stops accepting requests instead.
      bytesMax: Number.MAX_SAFE_INTEGER,
      write: (items) => {
        const isFree = write(items);
        if (isFree) this.#countSent();
        return isFree;
      },
    });
  }

  /** Bytes not yet written to the link. */
  get bytes(): number {
    return this.#queue.bytes;
  }

  get isHeld(): boolean {
    return this.#queue.isHeld;
  }

  push(item: Item, bytes: number): void {
    this.#queue.push(item, bytes);
    this.#unsentBytes += bytes;
    this.#counter?.queued(bytes);
  }

  pause(): void {
    this.#queue.pause();
  }

  /** The link has drained. */
  resume(): void {
    this.#countSent();
    this.#queue.resume();
  }

  clear(): void {
    this.#queue.clear();
    this.#countSent();
  }

  #countSent(): void {
    const bytes = this.#unsentBytes - this.#queue.bytes;
    this.#unsentBytes -= bytes;
    if (bytes > 0) this.#counter?.sent(bytes);
  }
}
