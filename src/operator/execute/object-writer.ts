// Writes objects without ever overwriting a foreign object: a new object is created
// with POST, and an existing one is applied with its uid as a precondition.

import type { Clock } from '../../lib/kernel/clock.ts';
import { isObject } from '../../lib/kernel/json-reader.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { MANAGER } from '../cluster/names.ts';
import { isOwnObject } from '../cluster/ownership.ts';
import type { KubeClient } from '../kube/kube-client.ts';
import { formatKey, keyOf } from '../kube/object-key.ts';
import type { KubeObject, ManagedFieldsEntry } from '../kube/objects.ts';
import { kindOf } from '../kube/resource-paths.ts';
import { storableText } from '../kube/storable-text.ts';
import { hashOf } from '../objects/hash.ts';
import { admissionOf } from '../objects/is-covered.ts';
import { describeConflict } from '../observe/conflicts.ts';
import { recreateSet } from './recreate-set.ts';

/**
 * What the API server stored for each applied object of one resource, by kind and name. It may
 * round a value, and a mutating webhook may change one, so an object can differ from the desired
 * one forever. Such an object is up to date while it equals the response to the last apply. A
 * restarted operator has no responses, so it applies the object once more, which changes nothing.
 */
export type Admissions = Map<string, string>;

export class ObjectWriter {
  readonly #kube: KubeClient;
  readonly #clock: Clock;
  readonly #admissions = new Map<string, Admissions>();

  constructor({ kube, clock }: { readonly kube: KubeClient; readonly clock: Clock }) {
    this.#kube = kube;
    this.#clock = clock;
  }

  async write(desired: KubeObject, cluster: MatrixKVCluster): Promise<void> {
    if (await recreateSet(desired, { kube: this.#kube, clock: this.#clock, cluster })) return;
    await writeObject(desired, {
      kube: this.#kube,
      conflictOf: (live) => (isOwnObject(live, cluster) ? '' : describeConflict(live, cluster)),
      admissions: this.#admissions.getOrInsert(formatKey(keyOf(cluster)), new Map()),
    });
  }

  admissionsOf(clusterKey: string): ReadonlySet<string> {
    return new Set(this.#admissions.get(clusterKey)?.values());
  }

  forget(clusterKey: string): void {
    this.#admissions.delete(clusterKey);
  }
}

interface WriteOptions {
  readonly kube: KubeClient;
  /** Returns why an existing object is foreign, or '' if it is not. */
  readonly conflictOf: (live: KubeObject) => string;
  readonly admissions: Admissions;
}

/** The limit of a message in every CRD. */
const STATUS_TEXT_BYTES_MAX = 32_768;

/** Writes nothing if the object still is what the last apply of `desired` made of it. */
export async function writeObject(desired: KubeObject, options: WriteOptions): Promise<void> {
  const { kube, conflictOf, admissions } = options;
  const live = await kube.get(kindOf(desired), keyOf(desired), { withManagedFields: true });
  if (live === undefined) {
    await kube.create(desired);
    return;
  }
  const conflict = conflictOf(live);
  if (conflict !== '') throw new Error(conflict);
  const id = `${desired.kind}/${desired.metadata.name}`;
  if (admissions.get(id) === admissionOf({ desired, live })) return;
  await takeOverCreatedFields(live, kube);
  const { uid = '' } = live.metadata;
  const stored = await kube.apply({ ...desired, metadata: { ...desired.metadata, uid } });
  admissions.set(id, admissionOf({ desired, live: stored }));
}

/** Whether `applyStatus` would change nothing. */
export function hasStatus(of: KubeObject & { readonly status?: object }, status: object): boolean {
  return hashOf(storable(status)) === hashOf(of.status);
}

/** The resourceVersion precondition keeps this status off a new object with the same name. */
export async function applyStatus(kube: KubeClient, of: KubeObject, status: object): Promise<void> {
  const { apiVersion, kind } = of;
  const { name, namespace = 'default', resourceVersion = '' } = of.metadata;
  const metadata = { name, namespace, resourceVersion };
  const object = { apiVersion, kind, metadata, status: storable(status) };
  await kube.apply(object, { subresource: 'status' });
}

/** The uid precondition protects a new object with the same name. */
export async function deleteObject(kube: KubeClient, object: KubeObject): Promise<void> {
  await kube.delete(kindOf(object), keyOf(object), { uid: object.metadata.uid ?? '' });
}

/** A status quotes logs and errors, and one bad text must not keep all of it from being written. */
function storable(value: unknown): unknown {
  if (typeof value === 'string') return storableText(value, STATUS_TEXT_BYTES_MAX);
  if (Array.isArray(value)) return value.map(storable);
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, storable(field)]));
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
