// One waiter's access to the queue of a lock. The queue is a range of tickets: empty keys under the
// leases of their waiters, which sort by arrival. They start with the lock's name, so a permission
// for that name covers them.

import { createHash } from 'node:crypto';
import { concatBytes, keyAfter, prefixEnd, utf8 } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { KEY_BYTES_MAX } from '../../kernel/kv/kv-limits.ts';
import type { Item } from '../item.ts';
import type { LockPorts } from './ports.ts';

export interface Position {
  /** The result of a draw. */
  readonly number: number;
  /** Orders the waiters of one client that share a number. */
  readonly tie: number;
}

/** Sorts before letters, digits and slashes, so a split rarely separates a lock from its queue. */
export const QUEUE_MARK = '#queue/';

const NUMBER_DIGITS = 16;
const TIE_DIGITS = 8;
const POSITION_BYTES = NUMBER_DIGITS + 1 + TIE_DIGITS;
const NAME_BYTES_MAX = KEY_BYTES_MAX - QUEUE_MARK.length - POSITION_BYTES;
const HASH_DIGITS = 32;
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
    this.#prefix = concatBytes(shortened(key), utf8(QUEUE_MARK));
    this.#signal = signal;
  }

  /**
   * A permission for a shortened name may not cover the queue, which then appears empty. If the
   * user may not use the lock either, the calls on its key report that.
   */
  get isDenied(): boolean {
    return this.#isDenied;
  }

  /**
   * Returns a number above all earlier ones. The versions of one key grow through splits and
   * merges, unlike those of different tickets, and a delete has one without storing anything.
   */
  async draw(): Promise<number> {
    // The condition protects a key that an application has stored under this name.
    const options = { onlyIf: { type: 'absent' }, signal: this.#signal } as const;
    const deleting = this.#kv.delete(this.#prefix, options);
    return (await this.#unlessDenied(deleting))?.version ?? 0;
  }

  ticketAt({ number, tie }: Position): Uint8Array {
    const digits = (value: number, length: number): string => String(value).padStart(length, '0');
    const position = `${digits(number, NUMBER_DIGITS)}.${digits(tie, TIE_DIGITS)}`;
    return concatBytes(this.#prefix, utf8(position));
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
        // An import stores tickets without their leases, so they would never go.
        const isTicket = item.isLeased && item.key.length === start.length + POSITION_BYTES;
        if (isTicket && tickets.push(item) === 2) return tickets;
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

/** Replaces the end of a name that leaves no space for a position with a hash of the name. */
function shortened(name: Uint8Array): Uint8Array {
  if (name.length <= NAME_BYTES_MAX) return name;
  const hash = createHash('sha256').update(name).digest('hex').slice(0, HASH_DIGITS);
  return concatBytes(name.subarray(0, NAME_BYTES_MAX - HASH_DIGITS), utf8(hash));
}
