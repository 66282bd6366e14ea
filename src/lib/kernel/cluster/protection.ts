// The record that all nodes of a cluster have run with `--auth` (ADR 0081). It is a counter, which
// is odd while the record is set, so that nodes can merge their copies by taking the maximum.

import { MatrixError } from '../errors.ts';

/** A node rejects a client because of the record. Every protocol passes the reason on. */
export class LockedOutError extends MatrixError {
  constructor(text: string) {
    super('UNAVAILABLE', text);
  }
}

export function isProtected(protection = 0): boolean {
  return protection % 2 === 1;
}

/** The next value of the counter that has this meaning. */
export function nextProtection(protection: number, wanted: 'set' | 'cleared'): number {
  return protection + (isProtected(protection) === (wanted === 'set') ? 2 : 1);
}
