// Writes objects without ever overwriting a foreign object: a new object is created
// with POST, and an existing one is applied with its uid as a precondition.

import type { Clock } from '../../lib/kernel/clock.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { MANAGER } from '../cluster/names.ts';
import { isOwnObject } from '../cluster/ownership.ts';
import type { KubeClient } from '../kube/kube-client.ts';
import { formatKey, keyOf } from '../kube/object-key.ts';
import type { KubeObject, ManagedFieldsEntry } from '../kube/objects.ts';
import { kindOf } from '../kube/resource-paths.ts';
import { describeConflict } from '../observe/conflicts.ts';
import { admissionOf } from '../plan/object-changes.ts';
import { recreateSet } from './recreate-set.ts';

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
    if (await recreateSet(desired, { kube: this.#kube, clock: this.#clock, cluster })) return;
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

/** The resourceVersion precondition keeps this status off a new object with the same name. */
export async function applyStatus(kube: KubeClient, of: KubeObject, status: object): Promise<void> {
  const { apiVersion, kind } = of;
  const { name, namespace = 'default', resourceVersion = '' } = of.metadata;
  const object = { apiVersion, kind, metadata: { name, namespace, resourceVersion }, status };
  await kube.apply(object, { subresource: 'status' });
}

/** The uid precondition protects a new object with the same name. */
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
