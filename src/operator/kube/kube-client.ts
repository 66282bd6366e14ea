// The interface to the Kubernetes API server, limited to the calls that the operator needs.
// `api-server.ts` implements it. Every call returns a result or throws a KubeError within the
// request timeout.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { KubeObject } from './objects.ts';

/** Identifies a resource type and its URL path. */
export interface Kind {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly isNamespaced: boolean;
}

export const KINDS = {
  cluster: kind('matrixkv.io/v1alpha1', 'MatrixKVCluster', 'matrixkvclusters'),
  backup: kind('matrixkv.io/v1alpha1', 'MatrixKVBackup', 'matrixkvbackups'),
  restore: kind('matrixkv.io/v1alpha1', 'MatrixKVRestore', 'matrixkvrestores'),
  keyspace: kind('matrixkv.io/v1alpha1', 'MatrixKVKeyspace', 'matrixkvkeyspaces'),
  cronJob: kind('batch/v1', 'CronJob', 'cronjobs'),
  job: kind('batch/v1', 'Job', 'jobs'),
  pod: kind('v1', 'Pod', 'pods'),
  volumeClaim: kind('v1', 'PersistentVolumeClaim', 'persistentvolumeclaims'),
  service: kind('v1', 'Service', 'services'),
  configMap: kind('v1', 'ConfigMap', 'configmaps'),
  serviceAccount: kind('v1', 'ServiceAccount', 'serviceaccounts'),
  deployment: kind('apps/v1', 'Deployment', 'deployments'),
  statefulSet: kind('apps/v1', 'StatefulSet', 'statefulsets'),
  disruptionBudget: kind('policy/v1', 'PodDisruptionBudget', 'poddisruptionbudgets'),
  secret: kind('v1', 'Secret', 'secrets'),
  networkPolicy: kind('networking.k8s.io/v1', 'NetworkPolicy', 'networkpolicies'),
  podMonitor: kind('monitoring.coreos.com/v1', 'PodMonitor', 'podmonitors'),
  certificate: kind('cert-manager.io/v1', 'Certificate', 'certificates'),
  node: { ...kind('v1', 'Node', 'nodes'), isNamespaced: false },
  volume: { ...kind('v1', 'PersistentVolume', 'persistentvolumes'), isNamespaced: false },
  storageClass: {
    ...kind('storage.k8s.io/v1', 'StorageClass', 'storageclasses'),
    isNamespaced: false,
  },
  lease: kind('coordination.k8s.io/v1', 'Lease', 'leases'),
  event: kind('events.k8s.io/v1', 'Event', 'events'),
} as const satisfies Readonly<Record<string, Kind>>;

export interface ObjectKey {
  /** Undefined for a cluster-scoped object. */
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface Where {
  /** Undefined selects all namespaces. */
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

export interface DeleteOptions {
  readonly uid: string;
  readonly orphansDependents?: boolean;
}

export interface KubeClient {
  /** Reads the live object, bypassing the informer caches. Undefined if it does not exist. */
  get(kind: Kind, key: ObjectKey, options?: ReadOptions): Promise<KubeObject | undefined>;

  /** Reads a JSON document that is not an object, such as the list of a group's kinds. */
  getDocument(path: string): Promise<JsonObject>;

  /** The bearer token of its requests, or '' if it authenticates in another way. */
  ownToken(): Promise<string>;

  list(
    kind: Kind,
    options: ListOptions,
  ): Promise<{ readonly items: readonly KubeObject[]; readonly resourceVersion: string }>;

  /**
   * Forced server-side apply with the field manager `matrixkv-operator`. Creates the object or sets
   * the given fields, and removes fields that this manager applied earlier and now omits. An object
   * that already matches is not modified. An unknown field is an error.
   */
  apply(object: KubeObject, options?: { readonly subresource?: 'status' }): Promise<KubeObject>;

  /** Fails with the reason `AlreadyExists` if the object is valid but its name is taken. */
  create(object: KubeObject, options?: { readonly isDryRun: boolean }): Promise<KubeObject>;

  /**
   * JSON merge patch (RFC 7386): `null` removes a field, and a list is replaced as a whole. A
   * `metadata.resourceVersion` in the patch is a precondition, which fails with `Conflict`. Fails
   * with `NotFound` when the object does not exist.
   */
  patch(kind: Kind, key: ObjectKey, mergePatch: JsonObject): Promise<KubeObject>;

  /**
   * Deletes the object only if it has this uid, so that a successor with the same name is safe.
   * Garbage collection deletes its dependents, unless they are orphaned. Returns false if it is
   * gone or was replaced.
   */
  delete(kind: Kind, key: ObjectKey, options: DeleteOptions): Promise<boolean>;
}

/** An error response from the API server, or no valid response at all (`status` is 0). */
export class KubeError extends Error {
  readonly status: number;
  /** The API's reason, such as `Conflict`, `Expired` or `Forbidden`, or '' if there is none. */
  readonly reason: string;
  /** The delay that the server requested with Retry-After. */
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
