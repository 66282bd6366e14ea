// Gives a StatefulSet another claim template, which Kubernetes allows only by recreating it. Its
// pods keep running, and the successor adopts them.

import { type Clock, sleep } from '../../lib/kernel/clock.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { isControlledBy, isOwnObject } from '../cluster/ownership.ts';
import { KINDS, type KubeClient, KubeError } from '../kube/kube-client.ts';
import { keyOf } from '../kube/object-key.ts';
import type { StatefulSet } from '../kube/objects.ts';
import { changesClaimTemplate, pruneProtection } from '../objects/claim-template.ts';
import { specHashOf } from '../objects/owned-object.ts';
import { ALL_CLUSTERS } from '../observe/cluster-objects.ts';

interface Options {
  readonly kube: KubeClient;
  readonly clock: Clock;
  readonly cluster: MatrixKVCluster;
}

/** How long the garbage collector may take to orphan the pods and remove the StatefulSet. */
const DELETION_MS_MAX = 30_000;
const DELETION_POLL_MS = 100;

/** Returns false, and does nothing, for an object that can be applied as usual. */
export async function recreateSet(desired: StatefulSet, options: Options): Promise<boolean> {
  const { kube, clock, cluster } = options;
  if (desired.kind !== KINDS.statefulSet.kind) return false;
  const read = (): Promise<StatefulSet | undefined> => kube.get(KINDS.statefulSet, keyOf(desired));
  const live = await read();
  if (!live || !isOwnObject(live, cluster) || !changesClaimTemplate(live, desired)) return false;
  // Reuse the live pod template: without the fields that others added, all pods would restart.
  const template = specHashOf(live) === specHashOf(desired) ? live.spec?.template : undefined;
  const successor = { ...desired, spec: { ...desired.spec, ...(template && { template }) } };
  // Validate before the deletion, because without a StatefulSet no lost pod would be recreated.
  await kube.create(successor, { isDryRun: true }).catch((error: unknown) => {
    if (!(error instanceof KubeError) || error.reason !== 'AlreadyExists') throw error;
  });
  await protectPods(live, kube);
  const { uid = '' } = live.metadata;
  await kube.delete(KINDS.statefulSet, keyOf(live), { uid, orphansDependents: true });
  const deadline = clock.now() + DELETION_MS_MAX;
  while ((await read()) !== undefined) {
    if (clock.now() > deadline) throw new Error('its predecessor is still being deleted');
    await sleep(clock, DELETION_POLL_MS);
  }
  await kube.create(successor);
  return true;
}

/** Annotates the pods so that Argo CD does not prune them while they briefly have no owner. */
async function protectPods(set: StatefulSet, kube: KubeClient): Promise<void> {
  const where = { namespace: set.metadata.namespace, labelSelector: ALL_CLUSTERS };
  const { items } = await kube.list(KINDS.pod, where);
  for (const pod of items.filter((one) => isControlledBy(one, set))) {
    const annotations = pruneProtection(pod.metadata.annotations);
    await kube.patch(KINDS.pod, keyOf(pod), { metadata: { annotations } });
  }
}
