// Formats numbers and times for display.

const COUNT = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const LIST = new Intl.ListFormat('en-GB');
const CLOCK = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });

export function formatCount(count: number): string {
  return COUNT.format(count);
}

/** `1 shard`, `5,000 shards`. */
export function countOf(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;
}

/** `0.5`, `1,250`, `25.4K`. */
export function formatRate(perSecond: number): string {
  if (perSecond < 10) return String(Number(perSecond.toFixed(1)));
  return (perSecond < 10_000 ? COUNT : COMPACT).format(perSecond);
}

/** Two significant digits, because a histogram has no more. */
export function formatLatency(seconds: number): string {
  if (seconds >= 0.995) return `${Number(seconds.toPrecision(2))} s`;
  return `${Number((seconds * 1_000).toPrecision(2))} ms`;
}

/** The local time of day. */
export function formatClock(timeMs: number): string {
  return CLOCK.format(timeMs);
}

/** `a, b and c`. */
export function formatList(items: readonly string[]): string {
  return LIST.format(items);
}
