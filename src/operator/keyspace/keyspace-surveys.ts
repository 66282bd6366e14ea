// Keeps the last survey of each cluster's keyspaces, and finds the resources that it contradicts.
// A survey is one request, and only reads, so it wakes no keyspace from hibernation (ADR 0064).

import { type KeyspaceUsage, usageOf } from '../../lib/api/admin/activity.ts';
import { readKeyspaceSurvey } from '../../lib/api/keyspace/keyspace-codec.ts';
import { type SurveyedKeyspace, stateOf, surveyed } from '../../lib/api/keyspace/keyspace-state.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import { clusterKeyOf } from '../cluster/spec-fields.ts';
import type { DatabaseClient } from '../database/database-client.ts';
import type { NodeEndpoint } from '../database/database-view.ts';
import type { ObjectKey } from '../kube/kube-client.ts';
import { formatKey } from '../kube/object-key.ts';
import { conditionOf } from '../model/world.ts';
import { isFullOutdated } from './full-condition.ts';
import type { MatrixKVKeyspace } from './resource.ts';
import { isProvided } from './shown-state.ts';
import { isUsageOutdated, usageAt } from './shown-usage.ts';
import { storedNameOf } from './stored-name.ts';

export interface KeyspaceSurveysOptions {
  readonly clock: Clock;
  readonly database: DatabaseClient;
}

export interface Sighting {
  readonly keyspace: SurveyedKeyspace;
  readonly requestsPerSecond: number;
}

const SURVEY = { method: 'GET', path: '/v1/keyspaces', query: { partial: 'true' } } as const;
/** A cluster that changes is reconciled many times a second. Longer than a request can take. */
const INTERVAL_MS_MIN = 4_000;

export class KeyspaceSurveys {
  readonly #options: KeyspaceSurveysOptions;
  readonly #startedAt = new Map<string, number>();
  /** By cluster, and then by keyspace. */
  readonly #sightings = new Map<string, ReadonlyMap<string, Sighting>>();

  constructor(options: KeyspaceSurveysOptions) {
    this.#options = options;
  }

  /** Returns false if the last survey is too recent, or if this one fails. Never rejects. */
  async refresh(
    cluster: ObjectKey,
    { node, usage }: { readonly node: NodeEndpoint; readonly usage: readonly KeyspaceUsage[] },
  ): Promise<boolean> {
    const { clock, database } = this.#options;
    const id = formatKey(cluster);
    if (clock.now() - (this.#startedAt.get(id) ?? -Infinity) < INTERVAL_MS_MIN) return false;
    this.#startedAt.set(id, clock.now());
    const survey = await database
      .request(node, SURVEY)
      .then(readKeyspaceSurvey)
      // The cluster's next reconcile tries again, and reports a node that does not respond.
      .catch(() => undefined);
    if (survey === undefined || !this.#startedAt.has(id)) return false;
    const sightings = surveyed(survey).map((keyspace) => {
      const { requestsPerSecond } = usageOf(keyspace.name, usage);
      return [keyspace.name, { keyspace, requestsPerSecond }] as const;
    });
    this.#sightings.set(id, new Map(sightings));
    return true;
  }

  sightingOf(resource: MatrixKVKeyspace): Sighting | undefined {
    return this.#sightings.get(formatKey(clusterKeyOf(resource)))?.get(storedNameOf(resource));
  }

  /** False for a resource that is not provided yet, because that is reconciled often anyway. */
  contradicts(resource: MatrixKVKeyspace): boolean {
    if (!isProvided(conditionOf(resource, 'Ready'))) return false;
    const { keyspace, requestsPerSecond = 0 } = this.sightingOf(resource) ?? {};
    if (keyspace === undefined || keyspace.phase === 'unavailable') return true;
    const usage = usageAt(keyspace, { requestsPerSecond, now: this.#options.clock.wallNow() });
    return (
      resource.status?.state !== stateOf(keyspace).state ||
      isFullOutdated(resource, keyspace.full ?? []) ||
      isUsageOutdated(resource.status.usage, usage)
    );
  }

  forget(cluster: ObjectKey): void {
    this.#startedAt.delete(formatKey(cluster));
    this.#sightings.delete(formatKey(cluster));
  }
}
