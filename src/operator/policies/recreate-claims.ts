// Deletes a PVC that never got a volume, once the resource asks for other storage. Its class and
// size are immutable, and it holds no data. The StatefulSet creates a new one with the next pod.

import type { Component } from '../cluster/custom-resource.ts';
import { COMPONENTS, LABELS } from '../cluster/names.ts';
import { isSameQuantity } from '../cluster/quantity.ts';
import type { VolumeClaim } from '../kube/objects.ts';
import type { Action } from '../model/actions.ts';
import { claimOf, isClassMissing, podsOf, setOf, type World } from '../model/world.ts';
import {
  claimTemplateOf,
  hasClaimTemplateFor,
  recordsClass,
  storageOf,
} from '../objects/claim-template.ts';

export function recreateClaims(world: World): readonly Action[] {
  return COMPONENTS.flatMap((component) => {
    if (!hasClaimTemplateFor(setOf(world, component), world.spec[component].storage)) return [];
    return podsOf(world, component).flatMap((pod): Action[] => {
      const claim = claimOf(world, pod);
      if (claim === undefined || pod.spec?.nodeName !== undefined) return [];
      const isWrong = isEmpty(claim) && isOutdated(world, claim, component);
      return isWrong ? [{ type: 'recreate-claim', claim, pod }] : [];
    });
  });
}

/** Only an unbound PVC from the template is empty. Any other may await a volume with data. */
function isEmpty({ metadata, spec = {}, status }: VolumeClaim): boolean {
  const source = spec.volumeName || (spec.dataSource ?? spec.dataSourceRef ?? spec.selector);
  const isFromTemplate = metadata.labels?.[LABELS.clusterId] !== undefined;
  return (
    status?.phase === 'Pending' &&
    !metadata.deletionTimestamp &&
    source === undefined &&
    isFromTemplate
  );
}

function isOutdated(world: World, claim: VolumeClaim, component: Component): boolean {
  const [wanted, asked] = [world.spec[component].storage, storageOf(claim)];
  if (!isSameQuantity(wanted.size, asked.size)) return true;
  if (wanted.storageClassName === asked.storageClassName) return false;
  // The PVC of an earlier release does not record whether its class was the default.
  const isChanged =
    wanted.storageClassName !== undefined && recordsClass(claimTemplateOf(setOf(world, component)));
  return recordsClass(claim) || isChanged || isClassMissing(world, asked.storageClassName);
}
