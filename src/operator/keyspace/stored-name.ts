// The name of a MatrixKVKeyspace's keyspace in its cluster. No two resources share one (ADR 0077).

import { clusterKeyOf } from '../cluster/spec-fields.ts';
import type { ObjectKey } from '../kube/kube-client.ts';
import { keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';

export function isCrossNamespace(resource: KubeObject): boolean {
  return clusterKeyOf(resource).namespace !== resource.metadata.namespace;
}

/**
 * The length of the namespace tells `a-b/c` from `a/b-c`, and the name of a resource cannot start
 * with a digit. The result may be too long for a keyspace.
 */
export function storedNameOf(resource: KubeObject): string {
  return storedNameIn(clusterKeyOf(resource).namespace, keyOf(resource));
}

export function storedNameIn(
  clusterNamespace: string | undefined,
  { name, namespace }: ObjectKey,
): string {
  if (namespace === undefined || namespace === clusterNamespace) return name;
  return `${namespace.length}ns-${namespace}-${name}`;
}

/** The only resource that can have this keyspace, whether or not it exists. */
export function resourceKeyOf(clusterNamespace: string | undefined, keyspace: string): ObjectKey {
  return crossNamespaceKeyOf(keyspace) ?? { namespace: clusterNamespace, name: keyspace };
}

/** The resource in another namespace to which the keyspace belongs, whether or not it exists. */
export function crossNamespaceKeyOf(keyspace: string): ObjectKey | undefined {
  const [, digits, rest = ''] = /^([1-9]\d?)ns-(.+)$/.exec(keyspace) ?? [];
  const length = Number(digits);
  if (rest[length] !== '-') return undefined;
  return { namespace: rest.slice(0, length), name: rest.slice(length + 1) };
}
