// Exports the conditions of all clusters as gauges for alerting, and removes the gauges of deleted
// clusters.

import type { ProgramObserver } from '../../telemetry/program-observer.ts';
import type { ClusterStatus } from '../cluster/custom-resource.ts';
import type { ObjectKey } from '../kube/kube-client.ts';
import { formatKey } from '../kube/object-key.ts';
import { CLUSTER_CONDITION } from '../metrics.ts';

const VALUES = { True: 1, False: 0, Unknown: -1 } as const;

export class ConditionGauges {
  readonly #program: Pick<ProgramObserver, 'observer' | 'forgetGauge'>;
  readonly #exported = new Map<string, readonly string[]>();

  constructor(program: Pick<ProgramObserver, 'observer' | 'forgetGauge'>) {
    this.#program = program;
  }

  /** An undefined status means that the cluster was deleted. */
  update(key: ObjectKey, status: ClusterStatus | undefined): void {
    const { observer, forgetGauge } = this.#program;
    const { namespace = '', name } = key;
    const id = formatKey(key);
    const conditions = status?.conditions ?? [];
    for (const condition of conditions) {
      const labels = { namespace, name, type: condition.type };
      observer.metrics.gauge(CLUSTER_CONDITION, VALUES[condition.status], labels);
    }
    if (status === undefined) {
      for (const type of this.#exported.get(id) ?? []) {
        forgetGauge(CLUSTER_CONDITION, { namespace, name, type });
      }
      this.#exported.delete(id);
    } else
      this.#exported.set(
        id,
        conditions.map(({ type }) => type),
      );
  }
}
