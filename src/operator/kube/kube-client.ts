// The API server as a port: the few calls that the operator makes of it. `api-server.ts` is the
// real one. Whoever calls gets an answer or a KubeError within the time limit of one request, never
// a call that hangs.

import type { JsonObject } from '../../kernel/json-reader.ts';
import type { KubeObject } from './objects.ts';

/** How a kind is found below the API server's address. */
export interface Kind {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly isNamespaced: boolean;
}

export const KINDS = {
  cluster: kind('matrixkv.io/v1alpha1', 'MatrixKVCluster', 'matrixkvclusters'),
  pod: kind('v1', 'Pod', 'pods'),
  volumeClaim: kind('v1', 'PersistentVolumeClaim', 'persistentvolumeclaims'),
  service: kind('v1', 'Service', 'services'),
  configMap: kind('v1', 'ConfigMap', 'configmaps'),
  serviceAccount: kind('v1', 'ServiceAccount', 'serviceaccounts'),
  statefulSet: kind('apps/v1', 'StatefulSet', 'statefulsets'),
  disruptionBudget: kind('policy/v1', 'PodDisruptionBudget', 'poddisruptionbudgets'),
  node: { ...kind('v1', 'Node', 'nodes'), isNamespaced: false },
  volume: { ...kind('v1', 'PersistentVolume', 'persistentvolumes'), isNamespaced: false },
  lease: kind('coordination.k8s.io/v1', 'Lease', 'leases'),
  event: kind('events.k8s.io/v1', 'Event', 'events'),
} as const satisfies Readonly<Record<string, Kind>>;

export interface ObjectKey {
  /** Undefined for what lies in no namespace. */
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface Where {
  /** Undefined: all namespaces. */
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
}

/** Returns a smaller copy of an object. It must keep the name, namespace, uid and version. */
export type Prune = (object: KubeObject) => KubeObject;

export interface ListOptions extends Where {
  /** Applied page by page, so that a long list is never held in full. */
  readonly prune?: Prune | undefined;
}

export interface ReadOptions {
  /** Keeps `metadata.managedFields`, which is otherwise removed from every object. */
  readonly withManagedFields?: boolean;
}

export interface KubeClient {
  /** As the API server has it now, past every cache. Undefined when it is not there. */
  get(kind: Kind, key: ObjectKey, options?: ReadOptions): Promise<KubeObject | undefined>;

  /** Everything of a kind, in one namespace or, without one, in all. */
  list(
    kind: Kind,
    options: ListOptions,
  ): Promise<{ readonly items: readonly KubeObject[]; readonly resourceVersion: string }>;

  /**
   * Server-side apply as the field manager `matrixkv-operator`, by force: the object is made, or
   * its named fields are set, and fields that this manager named before and does not any more are
   * dropped. An object that is already so is left untouched. An unknown field is an error, never
   * dropped in silence.
   */
  apply(object: KubeObject, options?: { readonly subresource?: 'status' }): Promise<KubeObject>;

  /** Fails with the reason `AlreadyExists` when an object of this name exists. */
  create(object: KubeObject): Promise<KubeObject>;

  /**
   * JSON merge patch (RFC 7386): `null` removes a field, and a list is replaced as a whole. A
   * `metadata.resourceVersion` in the patch is a precondition, which fails with `Conflict`. Fails
   * with `NotFound` when the object does not exist.
   */
  patch(kind: Kind, key: ObjectKey, mergePatch: JsonObject): Promise<KubeObject>;

  /**
   * Deletes the very object that was seen. False: it is gone already, or another one has its name.
   * Whoever deletes without a uid could hit a successor.
   */
  delete(kind: Kind, key: ObjectKey, options: { readonly uid: string }): Promise<boolean>;
}

/** What the API server refused, or that it did not answer (`status` is 0). */
export class KubeError extends Error {
  readonly status: number;
  /** The API's own word, such as `Conflict`, `Expired`, `Forbidden`; empty when there is none. */
  readonly reason: string;
  /** How long the server asks to be left alone. */
  readonly retryAfterMs: number | undefined;

  constructor(
    text: string,
    details: {
      readonly status: number;
      readonly reason?: string;
      readonly retryAfterMs?: number | undefined;
      readonly cause?: unknown;
    },
  ) {
    super(text, { cause: details.cause });
    this.name = 'KubeError';
    this.status = details.status;
    this.reason = details.reason ?? '';
    this.retryAfterMs = details.retryAfterMs;
  }
}

function kind(apiVersion: string, name: string, plural: string): Kind {
  return { apiVersion, kind: name, plural, isNamespaced: true };
}
