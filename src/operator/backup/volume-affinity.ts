// Keeps the pods that mount one PVC on one Node, because a ReadWriteOnce volume attaches to no
// other.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { list, part } from '../cluster/spec-fields.ts';

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';
const WEIGHT_MAX = 100;

/**
 * The scheduler waives a required term for the first pod that has the labels itself. A backup or a
 * restore only prefers the Node, because it must not wait for the pod of an unreachable one.
 */
export function withVolumeAffinity(
  affinity: JsonObject,
  { volume, isRequired }: { readonly volume: JsonObject; readonly isRequired: boolean },
): JsonObject {
  const term = { labelSelector: { matchLabels: volume }, topologyKey: 'kubernetes.io/hostname' };
  const [field, added] = isRequired
    ? [REQUIRED, term]
    : [PREFERRED, { weight: WEIGHT_MAX, podAffinityTerm: term }];
  const own = part(affinity, 'podAffinity');
  return { ...affinity, podAffinity: { ...own, [field]: [...list(own, field), added] } };
}
