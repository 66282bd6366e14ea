// Reads the options that an application passes as text, as bytes, or as a function that returns one
// of them. JavaScript callers can pass anything.

import { types } from 'node:util';
import { messageOf } from '../lib/kernel/error-text.ts';
import { MatrixError } from '../lib/kernel/errors.ts';

/** Calls the option if it is a function. Rejects with UNAVAILABLE if that fails. */
export async function resolveOption(name: string, option: unknown): Promise<unknown> {
  try {
    return typeof option === 'function' ? await option() : option;
  } catch (cause) {
    throw new MatrixError('UNAVAILABLE', `The ${name} function failed: ${messageOf(cause)}`, {
      cause,
    });
  }
}

/** Returns an empty string unless the value is text or bytes. */
export function textOf(value: unknown): string {
  if (types.isUint8Array(value)) return Buffer.from(value).toString();
  return typeof value === 'string' ? value : '';
}
