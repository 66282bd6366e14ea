// Parses the options and arguments that give a key, a lease or a token its lifetime.

import { InvalidArgumentError } from 'commander';
import { LEASE_TTL_MS_MAX, LEASE_TTL_MS_MIN, TTL_MS_MAX } from '../lib/api/kv/kv-limits.ts';
import { parseLeaseId } from '../lib/api/kv/lease-id.ts';
import { parseDuration } from '../lib/kernel/quantity.ts';

const DAY_MS = 86_400_000;

/** Like `parseDuration`, but also accepts whole days: `30d`. */
export function millisecondsIn(text: string): number | undefined {
  const days = /^(\d{1,5})d$/.exec(text)?.[1];
  return days === undefined ? parseDuration(text) : Number(days) * DAY_MS;
}

export function toKeyTtl(text: string): number {
  return durationBetween(text, { min: 1, max: TTL_MS_MAX, range: '1ms to 3650d' });
}

export function toLeaseTtl(text: string): number {
  return durationBetween(text, { min: LEASE_TTL_MS_MIN, max: LEASE_TTL_MS_MAX, range: '1s to 1d' });
}

export function toWait(text: string): number {
  return durationBetween(text, { min: 0, max: 7 * DAY_MS, range: '0 to 7d' });
}

export function toLeaseId(text: string): string {
  try {
    parseLeaseId(text);
    return text;
  } catch {
    throw new InvalidArgumentError('Use the id that `mkv lease grant` printed.');
  }
}

function durationBetween(
  text: string,
  { min, max, range }: { readonly min: number; readonly max: number; readonly range: string },
): number {
  const milliseconds = millisecondsIn(text);
  if (milliseconds !== undefined && milliseconds >= min && milliseconds <= max) return milliseconds;
  throw new InvalidArgumentError(`Use a number with ms, s, m, h or d, from ${range}, such as 30s.`);
}
