// The times at which a CronJob fires. Kubernetes and croner read some expressions differently, such
// as the day of the week `1/2`. So each field is expanded to a list by the rules of Kubernetes
// (github.com/robfig/cron), and croner does the calendar and the time zones.

import { Cron } from 'croner';
import { formatTime } from '../../lib/kernel/clock.ts';
import { fail } from '../cluster/spec-fields.ts';

interface Field {
  readonly min: number;
  readonly max: number;
  /** The names of the values from `min` on. */
  readonly names?: readonly string[];
}

const FIELDS: readonly Field[] = [
  { min: 0, max: 59 },
  { min: 0, max: 23 },
  { min: 1, max: 31 },
  { min: 1, max: 12, names: 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ') },
  { min: 0, max: 6, names: 'sun mon tue wed thu fri sat'.split(' ') },
];

/** Enough to leave a daylight saving gap, even with a schedule that fires every minute. */
const SKIPS_MAX = 200;

export class Schedule {
  readonly expression: string;
  readonly timeZone: string;
  readonly #cron: Cron;

  /** Throws an Error for the mistakes that the CRD cannot detect. */
  constructor({ expression, timeZone }: Pick<Schedule, 'expression' | 'timeZone'>) {
    this.expression = expression;
    this.timeZone = timeZone;
    const parts = expression.toLowerCase().split(' ');
    const pattern = expression.startsWith('@')
      ? expression
      : FIELDS.map((field, index) => expand(parts[index] ?? '', field)).join(' ');
    // Without a callback, croner starts no timer.
    this.#cron = new Cron(pattern, { timezone: timeZone });
    if (this.#cron.nextRun(formatTime(0)) === null) fail(`The schedule ${expression} never fires`);
  }

  /** The first time after `wallMs`. */
  next(wallMs: number): number {
    let time = this.#cron.nextRun(formatTime(wallMs));
    // croner moves a time that daylight saving skips, but Kubernetes omits it.
    for (let skips = 0; time !== null && !this.#cron.match(time) && skips < SKIPS_MAX; skips++) {
      time = this.#cron.nextRun(time);
    }
    return time?.getTime() ?? Number.POSITIVE_INFINITY;
  }
}

/** Keeps `*`, because cron ORs the day of the month and of the week unless one of them is `*`. */
function expand(text: string, field: Field): string {
  const items = text.split(',');
  const values = items.flatMap((item) => valuesOf(item, field));
  return items.some((item) => item === '*' || item === '*/1') ? '*' : values.join(',');
}

function valuesOf(item: string, { min, max, names = [] }: Field): readonly number[] {
  const [range = '', stepText] = item.split('/');
  const numberOf = (text: string): number =>
    names.includes(text) ? min + names.indexOf(text) : Number(text);
  const [first = min, end] = range === '*' ? [min, max] : range.split('-').map(numberOf);
  const last = end ?? (stepText === undefined ? first : max);
  const step = Number(stepText ?? 1);
  if (!(min <= first && first <= last && last <= max && step >= 1)) {
    fail(`The schedule has the invalid range ${item}: it must ascend, from ${min} to ${max}`);
  }
  const length = Math.floor((last - first) / step) + 1;
  return Array.from({ length }, (_, index) => first + index * step);
}
