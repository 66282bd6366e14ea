// The figures in the status of a MatrixKVKeyspace, and when they are rewritten. They change with
// every request, which no API server should see for each tenant. Pure.

import type { KeyspaceStatus } from '../../lib/api/keyspace/keyspace-service.ts';
import { formatTime, parseTime } from '../../lib/kernel/clock.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { quantityOf } from '../cluster/quantity.ts';
import { MINUTE_MS } from '../cluster/spec-fields.ts';
import type { Usage } from './resource.ts';

/** The shortest time between two writes of the figures, unless the quota changes. */
const REWRITE_MS_MIN = MINUTE_MS;
/** A reconcile rewrites a figure that has changed by this factor. */
const NOTABLE = 1.1;
/** A figure that has changed by this factor does not wait for the periodic reconcile. */
const DRASTIC = 2;
/** Nor does a size that has changed by this part of the quota. */
const QUOTA_PART = 0.1;
/** Rates are sampled over seconds, so a quiet keyspace's rate often doubles by chance. */
const RATE_NOISE = 20;

export function usageAt(
  { sizeBytes, quotaBytes, keys }: Pick<KeyspaceStatus, 'sizeBytes' | 'quotaBytes' | 'keys'>,
  { requestsPerSecond, now }: { readonly requestsPerSecond: number; readonly now: number },
): Usage {
  return {
    size: toQuantity(sizeBytes),
    quota: toQuantity(quotaBytes),
    keys,
    requestsPerSecond: Math.round(requestsPerSecond),
    observedAt: formatTime(now),
  };
}

/** What the status is to show. */
export function settleUsage(shown: Usage | undefined, current: Usage): Usage {
  if (shown === undefined || isUsageOutdated(shown, current)) return current;
  return mayRewrite(shown, current) && differs(shown, current, NOTABLE, 1) ? current : shown;
}

/** Whether the figures are worth a reconcile of their own. */
export function isUsageOutdated(shown: Usage | undefined, current: Usage): boolean {
  if (shown?.quota !== current.quota) return true;
  const movedBytes = Math.abs(quantityOf(shown.size) - quantityOf(current.size));
  const isFar =
    movedBytes >= QUOTA_PART * quantityOf(current.quota) ||
    differs(shown, current, DRASTIC, RATE_NOISE);
  return isFar && mayRewrite(shown, current);
}

function mayRewrite(shown: Usage, current: Usage): boolean {
  const [before = 0, now = 0] = [shown, current].map(({ observedAt }) => parseTime(observedAt));
  return Math.abs(now - before) >= REWRITE_MS_MIN;
}

function differs(a: Usage, b: Usage, factor: number, rateNoise: number): boolean {
  const isApart = (x: number, y: number, noise = 0): boolean =>
    Math.max(x, y) > factor * Math.min(x, y) && Math.abs(x - y) >= noise;
  return (
    isApart(quantityOf(a.size), quantityOf(b.size)) ||
    isApart(a.keys, b.keys) ||
    isApart(a.requestsPerSecond, b.requestsPerSecond, rateNoise)
  );
}

/** Such as `1.5Gi`. A column with a space would confuse scripts. */
function toQuantity(bytes: number): string {
  return formatSize(bytes).replace(/[ B]/g, '');
}
