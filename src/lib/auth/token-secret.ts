// API tokens are 32 random bytes. Unlike a password, they cannot be guessed, so a fast hash
// protects them as well as a slow one.

import { createHash } from 'node:crypto';
import type { Random } from '../kernel/random.ts';
import { TOKEN_PREFIX } from './policy.ts';

const SECRET_BYTES = 32;

export function createTokenSecret(random: Random): string {
  const bytes = Buffer.from(Array.from({ length: SECRET_BYTES }, () => random.below(256)));
  // Hex, so that a double click selects the whole token.
  return `${TOKEN_PREFIX}${bytes.toString('hex')}`;
}

export function hashToken(secret: string): string {
  return createHash('sha256').update(secret).digest('hex');
}
