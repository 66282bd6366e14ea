// The period that a backup can restore, as the status of a backup or a keyspace shows it.

import type { KeyspaceCoverage } from '../../lib/api/follow-targets.ts';
import { formatTime, parseTime } from '../../lib/kernel/clock.ts';

export interface Period {
  readonly from: string;
  /** Every moment from this one to `until` can be restored. A schedule has no such moment. */
  readonly gaplessFrom?: string;
  readonly until: string;
}

export function toPeriod({
  from,
  gaplessFrom,
  until,
}: NonNullable<KeyspaceCoverage['period']>): Period {
  // Rounds inwards, so that each end can be restored.
  return {
    from: formatTime(Math.ceil(from)),
    gaplessFrom: formatTime(Math.ceil(gaplessFrom)),
    until: formatTime(Math.floor(until)),
  };
}

/** The part from `start` on, if there is any. */
export function startingAt(period: Period, start: number): Period | undefined {
  const { from, gaplessFrom, until } = period;
  if (start > (parseTime(until) ?? 0)) return undefined;
  const later = (time: string): string => formatTime(Math.max(parseTime(time) ?? 0, start));
  return { from: later(from), ...(gaplessFrom && { gaplessFrom: later(gaplessFrom) }), until };
}

/** A period advances all the time, so a status is rewritten only if this distance is large. */
export function distanceMs(a: Period | undefined, b: Period | undefined): number {
  const distances = (['from', 'gaplessFrom', 'until'] as const).map((field) => {
    const [first, second] = [parseTime(a?.[field] ?? ''), parseTime(b?.[field] ?? '')];
    if (first === second) return 0;
    return first === undefined || second === undefined ? Infinity : Math.abs(first - second);
  });
  return Math.max(...distances);
}
