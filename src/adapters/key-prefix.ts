// Where an adapter stores its keys. It reads, writes and clears nothing outside of this prefix.

import { invalid } from '../lib/kernel/errors.ts';

/** The name is escaped and terminated, so that `user` contains neither `users` nor `user:old`. */
export function keyPrefix({ prefix, name }: { prefix: string; name: string }): string {
  // `encodeURIComponent` throws for a lone surrogate, and never writes `%u`.
  const escaped = Array.from(String(name), (character) =>
    character.isWellFormed()
      ? encodeURIComponent(character)
      : `%u${character.charCodeAt(0).toString(16)}`,
  );
  return `${prefix}${escaped.join('')}:`;
}

/** A prefix is not escaped, so UTF-8 must be able to represent it. */
export function checkPrefix(prefix: string): void {
  checkNotEmpty({ prefix });
  if (!prefix.isWellFormed()) throw invalid('The prefix has a lone surrogate');
}

/** Throws INVALID_ARGUMENT for an empty string, which an unset variable easily produces. */
export function checkNotEmpty(values: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(values)) {
    if (typeof value !== 'string' || value === '') {
      throw invalid(`The ${name} must be a string that is not empty`);
    }
  }
}
