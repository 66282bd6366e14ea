// The send queue of one link. Items queued in one event-loop tick are sent in one frame, and more
// accumulate while the link is blocked. Batches therefore grow with the load, without a timer.

import type { Clock } from '../../kernel/clock.ts';
import { EncodedList } from '../protobuf/encoded-list.ts';

export interface FrameQueueOptions<Item> {
  readonly clock: Clock;
  /** The limit on queued bytes. `push` rejects items beyond it. */
  readonly bytesMax: number;
  /** The target size of a frame. A single item may exceed it. */
  readonly frameBytes: number;
  /** Sends one frame. Returns false on backpressure, which holds the queue until `resume`. */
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
  #isPaused = false;
  #isFlushComing = false;
  #isEarlyFlushComing = false;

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

  /** True while sending is suspended. */
  get isHeld(): boolean {
    return this.#isPaused;
  }

  /** Returns false if the queue is full. An empty queue accepts one item of any size. */
  push(item: Item, bytes: number): boolean {
    if (this.#bytes + bytes > this.#options.bytesMax && !this.isEmpty) return false;
    this.#waiting.push({ item, bytes });
    this.#bytes += bytes;
    this.#flushSoon();
    return true;
  }

  /** Sends one frame immediately, unless the link is blocked. */
  flush(): void {
    if (this.#isPaused || this.isEmpty) return;
    if (!this.#options.write(this.#takeFrame())) this.#isPaused = true;
    this.#flushSoon();
  }

  /** Sends a frame as soon as the caller has finished, with all that it queues until then. */
  flushEarly(): void {
    if (this.#isEarlyFlushComing) return;
    this.#isEarlyFlushComing = true;
    queueMicrotask(() => {
      this.#isEarlyFlushComing = false;
      this.flush();
    });
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#flushSoon();
  }

  clear(): Item[] {
    const items = this.#waiting.map(({ item }) => item);
    this.#waiting = [];
    this.#bytes = 0;
    return items;
  }

  #flushSoon(): void {
    if (this.#isFlushComing || this.#isPaused || this.isEmpty) return;
    this.#isFlushComing = true;
    this.#options.clock.soon(() => {
      this.#isFlushComing = false;
      this.flush();
    });
  }

  /** Removes the oldest items that fit in one frame, and at least one. */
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
 * Estimates the encoded size of a message, because encoding it twice would be too expensive. Only
 * byte strings and strings vary much in size.
 */
export function messageBytes(value: unknown): number {
  if (typeof value === 'string') return FIELD_BYTES + value.length;
  if (value instanceof Uint8Array) return FIELD_BYTES + value.length;
  if (typeof value !== 'object' || value === null) return FIELD_BYTES;
  if (value instanceof EncodedList) return FIELD_BYTES + value.bytes;
  let sum = FIELD_BYTES;
  if (Array.isArray(value)) {
    for (const part of value) sum += messageBytes(part);
    return sum;
  }
  // Messages have no inherited fields, and `for...in` avoids allocating an array of values.
  const fields = value as Readonly<Record<string, unknown>>;
  for (const name in fields) sum += messageBytes(fields[name]);
  return sum;
}
