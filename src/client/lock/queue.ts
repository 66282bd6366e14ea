// One waiter's access to the queue of a lock, whose format is in `wire/lock-tickets.ts`.

import { keyAfter, prefixEnd } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { isTicket, type Position, queuePrefix, ticketKey } from '../../lib/wire/lock-tickets.ts';
import type { Item } from '../item.ts';
import type { LockPorts } from './ports.ts';

/** The page size if the range has keys that are not tickets. */
const SKIP_PAGE = 1000;

interface QueueOptions {
  readonly key: Uint8Array;
  readonly signal: AbortSignal;
}

export class Queue {
  readonly #kv: LockPorts['kv'];
  readonly #prefix: Uint8Array;
  readonly #signal: AbortSignal;
  #isDenied = false;

  constructor(kv: LockPorts['kv'], { key, signal }: QueueOptions) {
    this.#kv = kv;
    this.#prefix = queuePrefix(key);
    this.#signal = signal;
  }

  /**
   * Whether access to the queue was denied, so that it appears empty. A permission for a long name
   * may not cover its shortened queue. If the lock is denied too, the calls on its key report that.
   */
  get isDenied(): boolean {
    return this.#isDenied;
  }

  /**
   * Returns a queue number above all earlier ones: the version of a delete, which stores nothing.
   * It uses one fixed key, because only one key's versions grow through splits and merges.
   */
  async draw(): Promise<number> {
    // The condition protects a key that an application has stored under this name.
    const options = { onlyIf: { type: 'absent' }, signal: this.#signal } as const;
    const deleting = this.#kv.delete(this.#prefix, options);
    return (await this.#unlessDenied(deleting))?.version ?? 0;
  }

  ticketAt(position: Position): Uint8Array {
    return ticketKey(this.#prefix, position);
  }

  /** The last two tickets up to and including this one, or of the whole queue, last first. */
  async lastTwo(ticket: Uint8Array | undefined): Promise<readonly Item[]> {
    const end = ticket === undefined ? prefixEnd(this.#prefix) : keyAfter(ticket);
    return (await this.#unlessDenied(this.#lastTwoBefore(end))) ?? [];
  }

  async #lastTwoBefore(last: Uint8Array): Promise<readonly Item[]> {
    const start = this.#prefix;
    const tickets: Item[] = [];
    for (let end = last, limit = 2; ; limit = SKIP_PAGE) {
      let count = 0;
      const scan = { start, end, limit, reverse: true, signal: this.#signal };
      for await (const item of this.#kv.scan(scan)) {
        if (isTicket(start, item) && tickets.push(item) === 2) return tickets;
        end = item.key;
        count += 1;
      }
      if (count < limit) return tickets;
    }
  }

  async #unlessDenied<Value>(call: Promise<Value>): Promise<Value | undefined> {
    try {
      return await call;
    } catch (error) {
      if (MatrixError.from(error).code !== 'PERMISSION_DENIED') throw error;
      this.#isDenied = true;
      return undefined;
    }
  }
}
