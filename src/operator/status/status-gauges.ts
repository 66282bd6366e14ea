// Exports the conditions and certificate expiries of all clusters as gauges for alerting, and
// removes the gauges that a status no longer has.

import { parseTime } from '../../lib/kernel/clock.ts';
import type { Metrics } from '../../lib/kernel/observer.ts';
import type { ClusterStatus } from '../cluster/custom-resource.ts';
import type { ObjectKey } from '../kube/kube-client.ts';
import { formatKey } from '../kube/object-key.ts';
import { CERTIFICATE_EXPIRY, CLUSTER_CONDITION } from '../metrics.ts';

export const CONDITION_VALUES = { True: 1, False: 0, Unknown: -1 } as const;

export interface Gauge {
  readonly metric: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export class StatusGauges {
  readonly #metrics: Metrics;
  readonly #exported = new Map<string, readonly Gauge[]>();

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  /** An undefined status means that the cluster was deleted. */
  update(key: ObjectKey, status: ClusterStatus | undefined): void {
    this.replace(formatKey(key), status === undefined ? [] : gaugesOf(key, status));
  }

  /** Replaces all gauges of the object that `id` identifies. */
  replace(id: string, gauges: readonly Gauge[]): void {
    const metrics = this.#metrics;
    for (const { metric, labels } of this.#exported.get(id) ?? []) metrics.forget(metric, labels);
    this.#exported.delete(id);
    for (const { metric, labels, value } of gauges) metrics.gauge(metric, value, labels);
    if (gauges.length > 0) this.#exported.set(id, gauges);
  }
}

function gaugesOf({ namespace = '', name }: ObjectKey, status: ClusterStatus): readonly Gauge[] {
  const { conditions = [], tls } = status;
  const gauges: Gauge[] = conditions.map(({ type, status: value }) => ({
    metric: CLUSTER_CONDITION,
    labels: { namespace, name, type },
    value: CONDITION_VALUES[value],
  }));
  const inUse = tls?.authorities.filter(({ unusedSince }) => unusedSince === undefined) ?? [];
  const [authority] = inUse.map(({ expiresAt }) => expiresAt).sort();
  for (const [certificate, expiresAt] of Object.entries({ leaf: tls?.expiresAt, authority })) {
    const expiry = parseTime(expiresAt ?? '');
    if (expiry === undefined) continue;
    const labels = { namespace, name, certificate };
    gauges.push({ metric: CERTIFICATE_EXPIRY, labels, value: expiry / 1000 });
  }
  return gauges;
}
