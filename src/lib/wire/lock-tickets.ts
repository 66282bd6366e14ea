// The queue of a lock is a range of tickets: keys under the leases of their waiters, which sort by
// arrival. They start with the lock's name, so a permission for that name covers them.

import { createHash } from 'node:crypto';
import { KEY_BYTES_MAX } from '../api/kv/kv-limits.ts';
import type { ScanItem } from '../api/kv/kv-types.ts';
import { concatBytes, utf8 } from '../kernel/bytes.ts';

export interface Position {
  /** The number that the waiter drew, which gives its place in the queue. */
  readonly number: number;
  /** Orders the waiters of one client that share a number. */
  readonly tie: number;
}

/** Sorts before letters, digits and slashes, so a split rarely separates a lock from its queue. */
export const QUEUE_MARK = '#queue/';
/** A ticket holds this much of its waiter's value, only to show who waits. */
export const TICKET_VALUE_BYTES_MAX = 256;

const NUMBER_DIGITS = 16;
const TIE_DIGITS = 8;
const POSITION_BYTES = NUMBER_DIGITS + 1 + TIE_DIGITS;
const NAME_BYTES_MAX = KEY_BYTES_MAX - QUEUE_MARK.length - POSITION_BYTES;
const HASH_DIGITS = 32;

export function queuePrefix(name: Uint8Array): Uint8Array {
  return concatBytes(shortened(name), utf8(QUEUE_MARK));
}

export function ticketKey(prefix: Uint8Array, { number, tie }: Position): Uint8Array {
  const digits = (value: number, length: number): string => String(value).padStart(length, '0');
  return concatBytes(prefix, utf8(`${digits(number, NUMBER_DIGITS)}.${digits(tie, TIE_DIGITS)}`));
}

/** Whether a key with `prefix` is a ticket. Imported ones never expire, so they do not count. */
export function isTicket(prefix: Uint8Array, item: Pick<ScanItem, 'key' | 'isLeased'>): boolean {
  return item.isLeased === true && item.key.length === prefix.length + POSITION_BYTES;
}

/** If a name leaves no room for the ticket's position, replaces its end with the name's hash. */
function shortened(name: Uint8Array): Uint8Array {
  if (name.length <= NAME_BYTES_MAX) return name;
  const hash = createHash('sha256').update(name).digest('hex').slice(0, HASH_DIGITS);
  return concatBytes(name.subarray(0, NAME_BYTES_MAX - HASH_DIGITS), utf8(hash));
}
