// The storage of the fake API server, without HTTP. Tests use it to act as users, controllers and
// kubelets. It models the behaviour that the operator relies on:
//
// - A global version increases with every change to any object. A no-op write is not a change.
// - `generation` increases when the spec changes, but not with the status, labels or annotations.
// - If an object has a status subresource, a write to the object keeps the status, and a write to
//   the status keeps the rest.
// - A deletion with a different uid is a conflict. A scheduled pod is only marked as terminating
//   until its kubelet finishes. There are no finalizers, so other objects are deleted immediately.
// - Most fields of a StatefulSet's spec are immutable.
// - Timestamps of Leases and events have six fractional digits.

import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { isObject, type JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { KINDS, type Kind, type ObjectKey } from '../../../src/operator/kube/kube-client.ts';
import { formatKey, keyOf } from '../../../src/operator/kube/object-key.ts';
import type { KubeObject } from '../../../src/operator/kube/objects.ts';
import { applyFields, fieldsOf } from './applied-fields.ts';

export interface StoredChange {
  readonly kind: Kind;
  readonly version: number;
  readonly before: KubeObject | undefined;
  /** For a deletion, the last state with the version of the deletion. */
  readonly after: KubeObject;
  readonly isGone: boolean;
}

export class ApiError extends Error {
  readonly status: number;
  readonly reason: string;

  constructor(status: number, reason: string, message: string) {
    super(message);
    this.status = status;
    this.reason = reason;
  }
}

const WITH_STATUS: readonly string[] = [
  'MatrixKVCluster',
  'StatefulSet',
  'PodDisruptionBudget',
  'Pod',
];
const WITH_GENERATION: readonly string[] = [
  'MatrixKVCluster',
  'StatefulSet',
  'PodDisruptionBudget',
];
const STATEFUL_SET_MAY_CHANGE: readonly string[] = [
  'minReadySeconds',
  'ordinals',
  'persistentVolumeClaimRetentionPolicy',
  'replicas',
  'revisionHistoryLimit',
  'template',
  'updateStrategy',
];

export class ObjectStore {
  readonly #objects = new Map<string, KubeObject>();
  /** The applied fields, by object and manager. */
  readonly #named = new Map<string, Map<string, readonly string[]>>();
  readonly #watchers = new Set<(change: StoredChange) => void>();
  #changes: StoredChange[] = [];
  #version = 1000;
  #forgottenVersion = 1000;

  get version(): number {
    return this.#version;
  }

  get(kind: Kind, key: ObjectKey): KubeObject | undefined {
    return this.#objects.get(placeOf(kind, key));
  }

  /** Sorted by name, like the real API server's lists. */
  list(kind: Kind, namespace?: string): readonly KubeObject[] {
    const prefix = `${kind.plural} ${namespace === undefined ? '' : `${namespace}/`}`;
    const places = [...this.#objects.keys()].filter((place) => place.startsWith(prefix));
    return places.sort().flatMap((place) => this.#objects.get(place) ?? []);
  }

  /** Creates or overwrites an object, including its status, as another client. */
  put(object: KubeObject): KubeObject {
    const kind = kindOf(object);
    return this.#write(kind, { object, isWhole: true });
  }

  /** Changes an existing object as another client. */
  change(kind: Kind, key: ObjectKey, change: (object: KubeObject) => KubeObject): KubeObject {
    return this.#write(kind, { object: change(this.#mustGet(kind, key)), isWhole: true });
  }

  create(kind: Kind, object: KubeObject): KubeObject {
    if (this.get(kind, keyOf(object)) !== undefined) {
      throw new ApiError(409, 'AlreadyExists', `${describe(kind, keyOf(object))} already exists`);
    }
    return this.#write(kind, { object });
  }

  replace(kind: Kind, object: KubeObject): KubeObject {
    this.#mustGet(kind, keyOf(object));
    return this.#write(kind, { object });
  }

  patch(kind: Kind, key: ObjectKey, mergePatch: JsonObject): KubeObject {
    const live = this.#mustGet(kind, key);
    // A patch that is an object yields an object.
    const object = merged(live, mergePatch) as KubeObject;
    const isCurrent = object.metadata.resourceVersion === live.metadata.resourceVersion;
    if (isCurrent && object.metadata.uid !== live.metadata.uid) {
      throw new ApiError(422, 'Invalid', 'metadata.uid: Invalid value: field is immutable');
    }
    return this.#write(kind, { object });
  }

  apply(
    kind: Kind,
    object: KubeObject,
    { manager, isStatus }: { readonly manager: string; readonly isStatus: boolean },
  ): KubeObject {
    const place = placeOf(kind, keyOf(object));
    const live = isStatus ? this.#mustGet(kind, keyOf(object)) : this.#objects.get(place);
    const { resourceVersion, ...metadata } = object.metadata;
    if (live !== undefined && ![undefined, live.metadata.uid].includes(metadata.uid)) {
      throw new ApiError(422, 'Invalid', 'metadata.uid: Invalid value: field is immutable');
    }
    checkVersion(kind, { live, object });
    const applied = isStatus
      ? { status: statusOf(object) }
      : { ...object, metadata, status: undefined };
    if (!isStatus) delete applied.status;
    const managers = this.#named.get(place) ?? new Map<string, readonly string[]>();
    const name = `${manager}${isStatus ? ' status' : ''}`;
    const foreign = [...managers].filter(([other]) => other !== name).flatMap(([, all]) => all);
    const result = applyFields({
      live: { ...(live ?? { metadata }) },
      applied: applied as JsonObject,
      named: managers.get(name) ?? [],
      foreign: new Set(foreign),
    });
    // The result is still an object: its kind and metadata come from the applied or the live
    // object.
    const written = this.#write(kind, { object: result as unknown as KubeObject, isStatus });
    this.#named.set(place, managers.set(name, fieldsOf(applied)));
    return written;
  }

  /** Handles a DELETE. Returns the terminating object, or the last state of the deleted one. */
  askToDelete(kind: Kind, key: ObjectKey, uid: string | undefined): KubeObject {
    const object = this.#mustGet(kind, key);
    checkUid(object, uid);
    if (kind.kind !== 'Pod' || specOf(object)['nodeName'] === undefined) {
      this.delete(kind, key);
      return object;
    }
    if (object.metadata.deletionTimestamp !== undefined) return object;
    const deletionTimestamp = new Date().toISOString();
    return this.change(kind, key, (pod) => withMetadata(pod, { deletionTimestamp }));
  }

  /**
   * Removes the object immediately, like a kubelet that has stopped a pod. False if it did not
   * exist.
   */
  delete(kind: Kind, key: ObjectKey, uid?: string): boolean {
    const object = this.get(kind, key);
    if (object === undefined) return false;
    checkUid(object, uid);
    this.#objects.delete(placeOf(kind, key));
    this.#named.delete(placeOf(kind, key));
    this.#version += 1;
    const after = withMetadata(object, { resourceVersion: `${this.#version}` });
    this.#notify({ kind, version: this.#version, before: object, after, isGone: true });
    return true;
  }

  /** Subscribes to changes after `version`. Fails with 410 if they were compacted. */
  watch(version: number, watcher: (change: StoredChange) => void): () => void {
    if (version < this.#forgottenVersion) {
      const text = `too old resource version: ${version} (${this.#forgottenVersion})`;
      throw new ApiError(410, 'Expired', text);
    }
    for (const change of this.#changes.filter((each) => each.version > version)) watcher(change);
    this.#watchers.add(watcher);
    return () => {
      this.#watchers.delete(watcher);
    };
  }

  /**
   * Compacts the history, as the real server does after a few minutes. Clients that are behind must
   * relist.
   */
  forgetChanges(): void {
    this.#version += 1;
    this.#changes = [];
    this.#forgottenVersion = this.#version;
  }

  #mustGet(kind: Kind, key: ObjectKey): KubeObject {
    const object = this.get(kind, key);
    if (object !== undefined) return object;
    throw new ApiError(404, 'NotFound', `${describe(kind, key)} not found`);
  }

  #write(
    kind: Kind,
    { object, isStatus, isWhole }: { object: KubeObject; isStatus?: boolean; isWhole?: boolean },
  ): KubeObject {
    const key = keyOf(object);
    const before = this.get(kind, key);
    checkVersion(kind, { live: before, object });
    const hasStatus = WITH_STATUS.includes(kind.kind);
    const status = hasStatus && !isStatus && !isWhole ? statusOf(before) : statusOf(object);
    const { status: _, ...rest } = { status, ...(isStatus && before ? before : object) };
    const next = (status === undefined ? rest : { ...rest, status }) as KubeObject;
    const isSame = before !== undefined && isDeepStrictEqual(comparable(next), comparable(before));
    if (isSame) return before;
    checkFields(kind, { before, next });
    this.#version += 1;
    const after = withMetadata(
      { ...next, apiVersion: kind.apiVersion, kind: kind.kind },
      {
        uid: before?.metadata.uid ?? randomUUID(),
        creationTimestamp: before?.metadata.creationTimestamp ?? new Date().toISOString(),
        resourceVersion: `${this.#version}`,
        ...(WITH_GENERATION.includes(kind.kind)
          ? { generation: generationOf({ before, next }) }
          : {}),
      },
    );
    this.#objects.set(placeOf(kind, key), after);
    this.#notify({ kind, version: this.#version, before, after, isGone: false });
    return after;
  }

  #notify(change: StoredChange): void {
    this.#changes.push(change);
    for (const watcher of this.#watchers) watcher(change);
  }
}

export function kindOf(object: KubeObject): Kind {
  const kind = Object.values(KINDS).find(
    (known) => known.kind === object.kind && known.apiVersion === object.apiVersion,
  );
  if (kind !== undefined) return kind;
  throw new ApiError(404, 'NotFound', 'the server could not find the requested resource');
}

/** JSON merge patch, RFC 7386. */
function merged(target: unknown, patch: unknown): unknown {
  if (!isObject(patch)) return patch;
  const result: Record<string, unknown> = isObject(target) ? { ...target } : {};
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete result[name];
    else result[name] = merged(result[name], value);
  }
  return result;
}

function checkVersion(
  kind: Kind,
  { live, object }: { readonly live: KubeObject | undefined; readonly object: KubeObject },
): void {
  const { resourceVersion, uid } = object.metadata;
  const isStale =
    resourceVersion !== undefined && resourceVersion !== live?.metadata.resourceVersion;
  const isOther = uid !== undefined && uid !== live?.metadata.uid;
  if (!isStale && !isOther) return;
  const text = 'the object has been modified; please apply your changes to the latest version';
  throw new ApiError(
    409,
    'Conflict',
    `Operation cannot be fulfilled on ${describe(kind, keyOf(object))}: ${text}`,
  );
}

function checkUid({ metadata }: KubeObject, uid: string | undefined): void {
  if (uid === undefined || uid === metadata.uid) return;
  const text = `the UID in the precondition (${uid}) does not match the UID in record`;
  throw new ApiError(409, 'Conflict', `${text} (${metadata.uid})`);
}

function checkFields(
  kind: Kind,
  { before, next }: { readonly before: KubeObject | undefined; readonly next: KubeObject },
): void {
  const times = Object.entries(specOf(next)).concat([['eventTime', fieldsIn(next)['eventTime']]]);
  for (const [name, time] of times) {
    const isTime = ['acquireTime', 'renewTime', 'eventTime'].includes(name) && time !== undefined;
    if (!isTime || /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/.test(String(time))) continue;
    throw new ApiError(400, 'BadRequest', `parsing time "${time}": cannot parse as a MicroTime`);
  }
  if (kind.kind !== 'StatefulSet' || before === undefined) return;
  const names = new Set([...Object.keys(specOf(before)), ...Object.keys(specOf(next))]);
  for (const name of names) {
    if (STATEFUL_SET_MAY_CHANGE.includes(name)) continue;
    if (isDeepStrictEqual(specOf(before)[name], specOf(next)[name])) continue;
    const text = `spec: Forbidden: updates to statefulset spec for fields other than`;
    throw new ApiError(
      422,
      'Invalid',
      `${text} ${STATEFUL_SET_MAY_CHANGE.join(', ')} are forbidden`,
    );
  }
}

function generationOf(change: { before: KubeObject | undefined; next: KubeObject }): number {
  const { before, next } = change;
  if (before === undefined) return 1;
  const generation = before.metadata.generation ?? 1;
  return isDeepStrictEqual(specOf(before), specOf(next)) ? generation : generation + 1;
}

/** Excludes the fields that the server sets. */
function comparable({ metadata, ...rest }: KubeObject): JsonObject {
  const {
    uid: _,
    resourceVersion: __,
    generation: ___,
    creationTimestamp: ____,
    ...named
  } = metadata;
  return { ...rest, metadata: named };
}

function withMetadata(object: KubeObject, metadata: Partial<KubeObject['metadata']>): KubeObject {
  return { ...object, metadata: { ...object.metadata, ...metadata } };
}

function fieldsIn(object: KubeObject | undefined): JsonObject {
  return { ...object };
}

function specOf(object: KubeObject): JsonObject {
  const spec = fieldsIn(object)['spec'];
  return isObject(spec) ? spec : {};
}

function statusOf(object: KubeObject | undefined): unknown {
  return fieldsIn(object)['status'];
}

function placeOf(kind: Kind, key: ObjectKey): string {
  return `${kind.plural} ${formatKey(key)}`;
}

function describe(kind: Kind, { name }: ObjectKey): string {
  const group = kind.apiVersion.includes('/') ? `.${kind.apiVersion.replace(/\/.*/, '')}` : '';
  return `${kind.plural}${group} "${name}"`;
}
