// Writes objects without ever overwriting a foreign object: a new object is created
// with POST, and an existing one is applied with its uid as a precondition.

import { type Clock, sleep } from '../../kernel/clock.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { MANAGER } from '../cluster/names.ts';
import { isOwnObject } from '../cluster/ownership.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import { formatKey, keyOf } from '../kube/object-key.ts';
import type { KubeObject, ManagedFieldsEntry, StatefulSet } from '../kube/objects.ts';
import { kindOf } from '../kube/resource-paths.ts';
import { changesClaimTemplate } from '../objects/claim-template.ts';
import { describeConflict } from '../observe/conflicts.ts';
import { admissionOf } from '../plan/object-changes.ts';

/** The garbage collector releases the pods of a StatefulSet before it disappears. */
const DELETION_MS_MAX = 10_000;
const DELETION_POLL_MS = 100;

export class ObjectWriter {
  readonly #kube: KubeClient;
  readonly #clock: Clock;
  /** The result of the last apply, by cluster key and then by kind and name. */
  readonly #admissions = new Map<string, Map<string, string>>();

  constructor({ kube, clock }: { readonly kube: KubeClient; readonly clock: Clock }) {
    this.#kube = kube;
    this.#clock = clock;
  }

  async write(desired: KubeObject, cluster: MatrixKVCluster): Promise<void> {
    if (desired.kind === KINDS.statefulSet.kind) await this.#makeWayFor(desired, cluster);
    const response = await writeObject(desired, {
      kube: this.#kube,
      conflictOf: (live) => (isOwnObject(live, cluster) ? '' : describeConflict(live, cluster)),
    });
    if (response === undefined) return;
    const clusterKey = formatKey(keyOf(cluster));
    const admissions = this.#admissions.get(clusterKey) ?? new Map<string, string>();
    admissions.set(
      `${desired.kind}/${desired.metadata.name}`,
      admissionOf({ desired, live: response }),
    );
    this.#admissions.set(clusterKey, admissions);
  }

  admissionsOf(clusterKey: string): ReadonlySet<string> {
    return new Set(this.#admissions.get(clusterKey)?.values());
  }

  forget(clusterKey: string): void {
    this.#admissions.delete(clusterKey);
  }

  /** Deletes a StatefulSet whose claim template must change. Its successor adopts the pods. */
  async #makeWayFor(desired: StatefulSet, cluster: MatrixKVCluster): Promise<void> {
    const read = (): Promise<StatefulSet | undefined> =>
      this.#kube.get(KINDS.statefulSet, keyOf(desired));
    const live = await read();
    if (!live || !isOwnObject(live, cluster) || !changesClaimTemplate(live, desired)) return;
    const { uid = '', deletionTimestamp } = live.metadata;
    if (deletionTimestamp === undefined) {
      await this.#kube.delete(KINDS.statefulSet, keyOf(live), { uid, orphansDependents: true });
    }
    const deadline = this.#clock.now() + DELETION_MS_MAX;
    while ((await read()) !== undefined) {
      if (this.#clock.now() > deadline) throw new Error('its predecessor is still being deleted');
      await sleep(this.#clock, DELETION_POLL_MS);
    }
  }
}

/**
 * Returns the response to an apply, or undefined if it created the object. `conflictOf` returns why
 * an existing object is foreign, or '' if it is not.
 */
export async function writeObject(
  desired: KubeObject,
  {
    kube,
    conflictOf,
  }: { readonly kube: KubeClient; readonly conflictOf: (live: KubeObject) => string },
): Promise<KubeObject | undefined> {
  const live = await kube.get(kindOf(desired), keyOf(desired), { withManagedFields: true });
  if (live === undefined) {
    await kube.create(desired);
    return undefined;
  }
  const conflict = conflictOf(live);
  if (conflict !== '') throw new Error(conflict);
  await takeOverCreatedFields(live, kube);
  const { uid = '' } = live.metadata;
  return kube.apply({ ...desired, metadata: { ...desired.metadata, uid } });
}

/** The uid protects a successor with the same name. */
export async function deleteObject(kube: KubeClient, object: KubeObject): Promise<void> {
  await kube.delete(kindOf(object), keyOf(object), { uid: object.metadata.uid ?? '' });
}

/**
 * The API server treats our POST and our applies as two field managers, and an apply never
 * removes a field that another manager owns. So the POST is relabelled before the first apply.
 */
async function takeOverCreatedFields(live: KubeObject, kube: KubeClient): Promise<void> {
  const { uid, managedFields: entries = [] } = live.metadata;
  const isOurs = ({ manager }: ManagedFieldsEntry): boolean => manager === MANAGER;
  const ours = entries.filter(isOurs);
  if (ours.length === 0 || ours.some(({ operation }) => operation === 'Apply')) return;
  const managedFields = entries.map((entry) =>
    isOurs(entry) ? { ...entry, operation: 'Apply' } : entry,
  );
  await kube.patch(kindOf(live), keyOf(live), { metadata: { uid, managedFields } });
}
