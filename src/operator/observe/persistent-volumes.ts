// Reads the PersistentVolumes of unschedulable pods, whose node affinity may explain why no Node
// fits. They are fetched on demand: a cache would hold every volume of the Kubernetes cluster.

import { KINDS, type KubeClient, KubeError } from '../kube/kube-client.ts';
import type { PersistentVolume } from '../kube/objects.ts';
import { claimOf, conditionOf, type World } from '../model/world.ts';

/** Undefined when a read fails, for example because the operator's role does not permit it. */
export async function readVolumes(
  kube: KubeClient,
  objects: Pick<World, 'pods' | 'claims'>,
): Promise<ReadonlyMap<string, PersistentVolume> | undefined> {
  const names = objects.pods
    .filter((pod) => conditionOf(pod, 'PodScheduled')?.status === 'False')
    .flatMap((pod) => claimOf(objects, pod)?.spec?.volumeName || []);
  try {
    const volumes = await Promise.all(
      names.map((name) => kube.get(KINDS.volume, { namespace: undefined, name })),
    );
    const found = volumes.filter((volume) => volume !== undefined);
    return new Map(found.map((volume) => [volume.metadata.name, volume]));
  } catch (error) {
    if (error instanceof KubeError) return undefined;
    throw error;
  }
}
