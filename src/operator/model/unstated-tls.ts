// What a resource without `spec.tls` means (ADR 0080). A new cluster is protected. A running one
// keeps its mode, because either change would break clients or expose data. If that mode is
// unprotected, the cluster also keeps its version, so that its owner has to decide.

import { type ClusterSpec, readSpec } from '../cluster/custom-resource.ts';
import { COMPONENTS } from '../cluster/names.ts';
import { readTlsSpec, type TlsMode } from '../cluster/tls-spec.ts';
import { nodeIn } from '../objects/data-location.ts';
import { imageOf, nodeOfTemplate, tagOf } from '../objects/pod-template.ts';
import { hasServed } from './history.ts';
import { modesInUse, wantedMode } from './tls-mode.ts';
import { ownPods, setOf, type World } from './world.ts';

type Objects = Pick<World, 'cluster' | 'owned' | 'pods'>;

/** Like `readSpec`, but a running cluster without `spec.tls` keeps its mode. */
export function specInEffect(objects: Objects): ClusterSpec {
  const spec = readSpec(objects.cluster);
  const mode = spec.statesTlsMode ? undefined : runningMode(objects);
  if (mode === undefined || mode === 'Require') return spec;
  return { ...spec, tls: mode === 'Off' ? undefined : readTlsSpec({ mode }) };
}

/**
 * The image that the nodes keep while the spec asks for a new version and states no mode. A version
 * that is in use is not new, so a rollout that has begun can be finished or reverted.
 */
export function heldImageOf(world: World): string | undefined {
  const { cluster, spec, imageRepository } = world;
  if (spec.statesTlsMode || wantedMode(world) === 'Require') return undefined;
  const templates = COMPONENTS.flatMap((of) => setOf(world, of)?.spec?.template ?? []);
  const images = [...templates, ...ownPods(world)].flatMap((one) => nodeIn(one.spec)?.image ?? []);
  const version = cluster.status?.version;
  if (version !== undefined) images.push(imageOf({ ...spec, version }, imageRepository));
  const isInUse = COMPONENTS.every((of) => {
    const pinned = nodeOfTemplate(spec[of].template)?.['image'];
    const wanted = typeof pinned === 'string' ? pinned : imageOf(spec, imageRepository);
    return images.some((image) => (tagOf(image) ?? image) === (tagOf(wanted) ?? wanted));
  });
  return isInUse ? undefined : images[0];
}

/**
 * Undefined for a new cluster. The strongest mode counts, so no removal of `spec.tls` weakens a
 * pod. Retained PVCs do not count, because they may be those of a protected cluster.
 */
function runningMode(objects: Objects): TlsMode | undefined {
  const recorded = objects.cluster.status?.tls?.mode ?? 'Off';
  return modesInUse(objects).at(-1) ?? (hasServed(objects) ? recorded : undefined);
}
