// What waits to be sent on one link. Everything of one turn of the event loop leaves in one frame,
// and while the link is blocked more gathers for the next: batches grow with the load, and nothing
// waits for a timer.

import type { Clock } from '../../kernel/clock.ts';

export interface FrameQueueOptions<Item> {
  readonly clock: Clock;
  /** Waiting bytes; beyond, `push` takes nothing. */
  readonly bytesMax: number;
  /** A frame is closed when it is this large; one item may be larger by itself. */
  readonly frameBytes: number;
  /** Sends one frame. False when the link asks to wait: `resume` says when to go on. */
  readonly write: (items: Item[]) => boolean;
}

interface Waiting<Item> {
  readonly item: Item;
  readonly bytes: number;
}

export class FrameQueue<Item> {
  readonly #options: FrameQueueOptions<Item>;
  #waiting: Waiting<Item>[] = [];
  #bytes = 0;
  #isHeld = false;
  #isFlushComing = false;

  constructor(options: FrameQueueOptions<Item>) {
    this.#options = options;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    return this.#waiting.length;
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** Nothing leaves at the moment. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** False when there is no room. An empty queue takes one item of any size. */
  push(item: Item, bytes: number): boolean {
    if (this.#bytes + bytes > this.#options.bytesMax && !this.isEmpty) return false;
    this.#waiting.push({ item, bytes });
    this.#bytes += bytes;
    this.#flushSoon();
    return true;
  }

  /** Sends a frame before the turn is over, unless the link is blocked. */
  flush(): void {
    if (this.#isHeld || this.isEmpty) return;
    if (!this.#options.write(this.#takeFrame())) this.#isHeld = true;
    this.#flushSoon();
  }

  hold(): void {
    this.#isHeld = true;
  }

  resume(): void {
    this.#isHeld = false;
    this.#flushSoon();
  }

  /** Empties it and hands out what was in it. */
  clear(): Item[] {
    const items = this.#waiting.map(({ item }) => item);
    this.#waiting = [];
    this.#bytes = 0;
    return items;
  }

  #flushSoon(): void {
    if (this.#isFlushComing || this.#isHeld || this.isEmpty) return;
    this.#isFlushComing = true;
    this.#options.clock.soon(() => {
      this.#isFlushComing = false;
      this.flush();
    });
  }

  /** The oldest items, at least one, together no larger than a frame should be. */
  #takeFrame(): Item[] {
    let count = 0;
    let bytes = 0;
    for (const waiting of this.#waiting) {
      if (count > 0 && bytes + waiting.bytes > this.#options.frameBytes) break;
      bytes += waiting.bytes;
      count += 1;
    }
    this.#bytes -= bytes;
    return this.#waiting.splice(0, count).map(({ item }) => item);
  }
}

const FIELD_BYTES = 8;

/**
 * How large a message will be on the wire, roughly: encoding it twice just to know would cost more
 * than the answer is worth. Only bytes and texts differ much in size.
 */
export function messageBytes(value: unknown): number {
  if (typeof value === 'string') return FIELD_BYTES + value.length;
  if (value instanceof Uint8Array) return FIELD_BYTES + value.length;
  if (typeof value !== 'object' || value === null) return FIELD_BYTES;
  let sum = FIELD_BYTES;
  if (Array.isArray(value)) {
    for (const part of value) sum += messageBytes(part);
    return sum;
  }
  // Messages inherit nothing, and this needs no list of their values.
  const fields = value as Readonly<Record<string, unknown>>;
  for (const name in fields) sum += messageBytes(fields[name]);
  return sum;
}
