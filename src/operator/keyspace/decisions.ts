// The annotations of a cluster by which its administrator decides on one retained keyspace. Each
// names a uid and counts once, so it cannot apply to a later tenant with the same name.

import { isKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import { keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';

/** `adopt` names the resource that may adopt the keyspace, and `delete` its last owner. */
export type Decision = 'adopt' | 'delete';

export function annotationOf(decision: Decision, keyspace: string): string {
  return `${decision}.matrixkv.io/${keyspace}`;
}

export function decisionOn(
  cluster: KubeObject,
  decision: Decision,
  keyspace: string,
): string | undefined {
  return cluster.metadata.annotations?.[annotationOf(decision, keyspace)];
}

/** The keyspaces whose deletion is requested, whether or not they exist. */
export function requestedDeletions({ metadata }: KubeObject): readonly string[] {
  const prefix = annotationOf('delete', '');
  const names = Object.keys(metadata.annotations ?? {}).filter((name) => name.startsWith(prefix));
  return names.map((name) => name.slice(prefix.length)).filter(isKeyspaceName);
}

export async function withdrawDecision(
  kube: KubeClient,
  {
    cluster,
    decision,
    keyspace,
  }: { readonly cluster: KubeObject; readonly decision: Decision; readonly keyspace: string },
): Promise<void> {
  const annotations = { [annotationOf(decision, keyspace)]: null };
  await kube.patch(KINDS.cluster, keyOf(cluster), { metadata: { annotations } });
}
