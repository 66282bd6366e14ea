// Where an adapter stores its keys. It reads, writes and clears nothing outside of this prefix.

import { invalid } from '../lib/kernel/errors.ts';

/** The name is escaped and terminated, so that `user` contains neither `users` nor `user:old`. */
export function keyPrefix({ prefix, name }: { prefix: string; name: string }): string {
  return `${prefix}${encodeURIComponent(name)}:`;
}

/** Throws INVALID_ARGUMENT for an empty string, which an unset variable easily produces. */
export function checkNotEmpty(values: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(values)) {
    if (typeof value !== 'string' || value === '') {
      throw invalid(`The ${name} must be a string that is not empty`);
    }
  }
}
