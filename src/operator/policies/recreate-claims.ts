// Deletes a PVC that never got a volume, once the resource asks for other storage. Its class and
// size are immutable, and it holds no data. The StatefulSet then creates a new one.

import type { Component } from '../cluster/custom-resource.ts';
import { CLAIM_TEMPLATE, COMPONENTS, LABELS } from '../cluster/names.ts';
import { isSameQuantity } from '../cluster/quantity.ts';
import type { VolumeClaim } from '../kube/objects.ts';
import type { Action } from '../model/actions.ts';
import { claimsOf, isClassMissing, podNamed, setOf, type World } from '../model/world.ts';
import {
  hasClaimTemplateFor,
  recordsStorage,
  SIZE_ANNOTATION,
  storageOf,
} from '../objects/claim-template.ts';

export function recreateClaims(world: World): readonly Action[] {
  return COMPONENTS.flatMap((component) => {
    if (!hasClaimTemplateFor(setOf(world, component), world.spec[component].storage)) return [];
    return claimsOf(world, component).flatMap((claim): Action[] => {
      const pod = claim.metadata.name.slice(CLAIM_TEMPLATE.length + 1);
      const isUnused = isEmpty(claim) && podNamed(world, pod)?.spec?.nodeName === undefined;
      if (!isUnused || !isOutdated(world, claim, component)) return [];
      const reason = 'it was never bound, and the resource now asks for other storage';
      return [{ type: 'delete-claim', claim, pod, reason }];
    });
  });
}

/** A PVC that a user or a restore created may be waiting for a volume with data. */
function isEmpty({ metadata, spec = {}, status }: VolumeClaim): boolean {
  const source = spec.volumeName || (spec.dataSource ?? spec.dataSourceRef ?? spec.selector);
  const isFromTemplate = metadata.labels?.[LABELS.clusterId] !== undefined;
  return status?.phase === 'Pending' && source === undefined && isFromTemplate;
}

function isOutdated(world: World, claim: VolumeClaim, component: Component): boolean {
  const [wanted, asked] = [world.spec[component].storage, storageOf(claim)];
  if (!isSameQuantity(wanted.size, asked.size)) return true;
  if (wanted.storageClassName === asked.storageClassName) return false;
  // The PVC of an earlier release does not record whether its class was the default.
  const isRecorded = claim.metadata.annotations?.[SIZE_ANNOTATION] !== undefined;
  const isChanged =
    wanted.storageClassName !== undefined && recordsStorage(setOf(world, component));
  return isRecorded || isChanged || isClassMissing(world, asked.storageClassName);
}
