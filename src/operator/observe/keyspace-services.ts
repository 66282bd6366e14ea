// Finds the Services of a cluster's keyspaces, whose names the node certificate needs.

import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { LABELS } from '../cluster/names.ts';
import { part } from '../cluster/spec-fields.ts';
import {
  KEYSPACE_APPLICATION,
  KEYSPACE_SERVICES_MAX,
  KEYSPACES_ANNOTATION,
  MOVING_TO_ANNOTATION,
} from '../cluster/tls-names.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';

/** Returns the oldest ones, so that a new keyspace cannot take the place of another. */
export async function readKeyspaceServices(
  { metadata: { name, namespace, annotations } }: MatrixKVCluster,
  kube: Pick<KubeClient, 'list'>,
): Promise<readonly string[]> {
  if (annotations?.[KEYSPACES_ANNOTATION] === undefined) return [];
  const labelSelector = `${LABELS.name}=${KEYSPACE_APPLICATION}`;
  const { items } = await kube.list(KINDS.service, { namespace, labelSelector });
  const order = ({ metadata }: KubeObject): string =>
    `${metadata.creationTimestamp} ${metadata.name}`;
  const isServed = (service: KubeObject): boolean =>
    part(part({ ...service }, 'spec'), 'selector')[LABELS.instance] === name ||
    service.metadata.annotations?.[MOVING_TO_ANNOTATION] === name;
  return items
    .filter(isServed)
    .toSorted((a, b) => (order(a) < order(b) ? -1 : 1))
    .slice(0, KEYSPACE_SERVICES_MAX)
    .map(({ metadata }) => metadata.name);
}
