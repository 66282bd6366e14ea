// Validates the keys and range bounds in the requests that a node receives.

import type { KeyRange } from '../../kernel/bytes.ts';
import { invalid, MatrixError } from '../../kernel/errors.ts';
import { KEY_BYTES_MAX } from './kv-limits.ts';

export function checkKey(key: Uint8Array, what = 'Key'): void {
  if (key.length === 0) throw invalid(`${what} is empty, but must have at least 1 byte`);
  if (key.length > KEY_BYTES_MAX) throw tooLarge(what, key.length, KEY_BYTES_MAX);
}

/**
 * A range bound may be empty, or one byte longer than a key so that it can follow any key directly.
 */
export function checkBound(bound: Uint8Array): void {
  if (bound.length > KEY_BYTES_MAX + 1) throw tooLarge('Bound', bound.length, KEY_BYTES_MAX + 1);
}

export function checkedRange<Range extends KeyRange>(range: Range): Range {
  checkBound(range.start);
  checkBound(range.end);
  return range;
}

export function tooLarge(what: string, bytes: number, bytesMax: number): MatrixError {
  return new MatrixError(
    'TOO_LARGE',
    `${what} has ${bytes} bytes, at most ${bytesMax} are allowed`,
  );
}
