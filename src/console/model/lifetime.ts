// When a key is deleted automatically, and what the editor does about it.

import { parseDuration } from '../../lib/kernel/quantity.ts';

/** At most one field is set. */
export interface Lifetime {
  /** The approximate expiry time, on the browser's clock. */
  readonly expiresAtMs?: number;
  readonly isLeased?: true;
}

export interface LifetimeDraft {
  readonly mode: 'Keep TTL' | 'Keep lease' | 'Set TTL' | 'No expiry';
  /** The duration for `Set TTL`. */
  readonly text: string;
}

const UNITS = [
  ['d', 86_400],
  ['h', 3_600],
  ['min', 60],
  ['s', 1],
] as const;

export function isPermanent({ expiresAtMs, isLeased }: Lifetime): boolean {
  return expiresAtMs === undefined && !isLeased;
}

/** The first mode is the default. */
export function modesFor({
  expiresAtMs,
  isLeased,
}: Lifetime): readonly [LifetimeDraft['mode'], ...LifetimeDraft['mode'][]] {
  if (isLeased) return ['Keep lease', 'No expiry', 'Set TTL'];
  return expiresAtMs === undefined
    ? ['No expiry', 'Set TTL']
    : ['Keep TTL', 'No expiry', 'Set TTL'];
}

/** The user's choice, or the default if there is none that applies to the stored key. */
export function lifetimeDraftOf(
  stored: Lifetime,
  chosen: LifetimeDraft | undefined,
): LifetimeDraft {
  const modes = modesFor(stored);
  return chosen && modes.includes(chosen.mode)
    ? chosen
    : { mode: modes[0], text: chosen?.text ?? '' };
}

/** The TTL of a write that is sent now without `keepTtl`. */
export function ttlOfDraft(
  { mode, text }: LifetimeDraft,
  { expiresAtMs = 0 }: Lifetime,
): number | undefined {
  if (mode === 'No expiry' || mode === 'Keep lease') return undefined;
  if (mode === 'Keep TTL') {
    const remainingMs = expiresAtMs - Date.now();
    if (remainingMs > 0) return remainingMs;
    throw new Error('The TTL has run out. Set a new TTL, or choose No expiry');
  }
  const ttlMs = parseTtl(text);
  if (!ttlMs) throw new SyntaxError('Enter a TTL such as 30 s, 15 min, 12 h or 7 d');
  return ttlMs;
}

/** Accepts the output of `formatTtl`, and the durations of `mkv`. NaN for any other text. */
function parseTtl(text: string): number {
  const parts = text
    .trim()
    .toLowerCase()
    .split(/(?<=[a-z])\s*(?=\d)/);
  const durations = parts.map((part) =>
    part.endsWith('d')
      ? 24 * (parseDuration(part.replace(/d$/, 'h')) ?? NaN)
      : (parseDuration(part.replace(/min$/, 'm')) ?? NaN),
  );
  return durations.reduce((sum, one) => sum + one);
}

/** The two largest units, after rounding up to seconds: `45 s`, `4 min 59 s`, `3 d`. */
export function formatTtl(milliseconds: number): string {
  const seconds = Math.ceil(milliseconds / 1_000);
  const first = UNITS.findIndex(([, size]) => seconds >= size);
  const parts = UNITS.map(([unit, size], at) => {
    const count = Math.floor((seconds % (UNITS[at - 1]?.[1] ?? Infinity)) / size);
    return count > 0 && at <= first + 1 ? `${count} ${unit}` : '';
  });
  return parts.join(' ').trim();
}
