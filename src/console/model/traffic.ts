// Turns the counters of `GET /v1/stats` into a history of rates and latency quantiles.

import type { NodeTotals, Stats } from '../../lib/api/admin/activity.ts';

export interface Traffic {
  readonly stats: Stats;
  /** Oldest first. */
  readonly samples: readonly Sample[];
}

export interface Sample {
  readonly timeMs: number;
  /** Undefined where nothing was measured, which a chart shows as a gap. */
  readonly reads?: Load;
  readonly writes?: Load;
}

export interface Load {
  /** The requests that were served. */
  readonly perSecond: number;
  /** The requests that the cluster failed to serve. */
  readonly errorsPerSecond: number;
  /** The requests that were invalid or not allowed. */
  readonly rejectedPerSecond: number;
  /** In seconds, and undefined without requests. */
  readonly p50: number | undefined;
  readonly p99: number | undefined;
}

const HISTORY_MS = 300_000;
const RECENT_SAMPLES = 5;
/** Longer intervals, as after a hidden tab, are skipped, because their average would hide peaks. */
const INTERVAL_SECONDS_MAX = 30;

export function recordTraffic(
  traffic: Traffic | undefined,
  { stats, timeMs }: { readonly stats: Stats; readonly timeMs: number },
): Traffic {
  if (traffic === undefined) return { stats, samples: [] };
  const intervals = stats.nodes.flatMap((after) => {
    const before = traffic.stats.nodes.find(({ name }) => name === after.name);
    if (before === undefined) return [];
    const seconds = after.uptimeSeconds - before.uptimeSeconds;
    const isComparable = seconds > 0 && seconds <= INTERVAL_SECONDS_MAX;
    // A restart resets the counters.
    const isReset = KINDS.some((kind) => after[kind].requests < before[kind].requests);
    return isComparable && !isReset ? [{ before, after, seconds }] : [];
  });
  const bounds = stats.latencyBucketsSeconds;
  const [reads, writes] = KINDS.map((kind) => loadOf(intervals, { kind, bounds }));
  const sample = reads && writes ? { timeMs, reads, writes } : { timeMs };
  const kept = traffic.samples.filter((old) => old.timeMs > timeMs - HISTORY_MS);
  return { stats, samples: [...kept, sample] };
}

/** The share of the requests in the last samples that the cluster failed, or 0 without requests. */
export function recentErrorShare({ samples }: Traffic): number {
  const loads = samples.slice(-RECENT_SAMPLES).flatMap(({ reads, writes }) => [reads, writes]);
  const sum = (field: 'perSecond' | 'errorsPerSecond' | 'rejectedPerSecond'): number =>
    loads.reduce((total, load) => total + (load?.[field] ?? 0), 0);
  const all = sum('perSecond') + sum('errorsPerSecond') + sum('rejectedPerSecond');
  return all === 0 ? 0 : sum('errorsPerSecond') / all;
}

/** Interpolates within the bucket, like `histogram_quantile` of Prometheus. */
export function quantile(
  share: number,
  { bounds, counts }: { readonly bounds: readonly number[]; readonly counts: readonly number[] },
): number | undefined {
  let rank = share * counts.reduce((sum, count) => sum + count, 0);
  for (const [bucket, count] of counts.entries()) {
    const lower = bounds[bucket - 1] ?? 0;
    const upper = bounds[bucket] ?? lower;
    if (count > 0 && rank <= count) return lower + ((upper - lower) * rank) / count;
    rank -= count;
  }
  return undefined;
}

const KINDS = ['reads', 'writes'] as const;

interface Interval {
  readonly before: NodeTotals;
  readonly after: NodeTotals;
  readonly seconds: number;
}

function loadOf(
  intervals: readonly Interval[],
  { kind, bounds }: { readonly kind: 'reads' | 'writes'; readonly bounds: readonly number[] },
): Load | undefined {
  if (intervals.length === 0) return undefined;
  const rateOf = (counter: (node: NodeTotals) => number): number =>
    intervals.reduce(
      (sum, { before, after, seconds }) => sum + (counter(after) - counter(before)) / seconds,
      0,
    );
  const counts = [...bounds, Infinity].map((_, at) =>
    rateOf((node) => node[kind].latency[at] ?? 0),
  );
  return {
    perSecond: rateOf(
      ({ [kind]: { requests, errors, rejected = 0 } }) => requests - errors - rejected,
    ),
    errorsPerSecond: rateOf((node) => node[kind].errors),
    rejectedPerSecond: rateOf((node) => node[kind].rejected ?? 0),
    p50: quantile(0.5, { bounds, counts }),
    p99: quantile(0.99, { bounds, counts }),
  };
}
