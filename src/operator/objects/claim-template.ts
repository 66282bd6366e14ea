// The volumeClaimTemplate of a StatefulSet, and the annotations of its PVCs.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { ComponentSpec } from '../cluster/custom-resource.ts';
import { CLAIM_TEMPLATE } from '../cluster/names.ts';
import { isSameQuantity } from '../cluster/quantity.ts';
import type { Annotations, ClaimTemplate, StatefulSet } from '../kube/objects.ts';

type Storage = ComponentSpec['storage'];

/**
 * Records the size that the spec requested for a PVC. The PVC's own fields are unreliable: webhooks
 * and volume autoscalers change them, and the operator must not keep undoing that.
 */
export const SIZE_ANNOTATION = 'matrixkv.io/storage-size';
const CLASS_ANNOTATION = 'matrixkv.io/storage-class';

const ARGO_SYNC_OPTIONS = 'argocd.argoproj.io/sync-options';

/**
 * With label tracking, Argo CD claims every object without an owner whose
 * `app.kubernetes.io/instance` is the name of an Application, and deletes it as not being in Git.
 */
export function pruneProtection(current: Annotations = {}): Annotations {
  const others = (current[ARGO_SYNC_OPTIONS] ?? '')
    .split(',')
    .filter((option) => !/^\s*(?:Prune=|Delete=|$)/.test(option));
  return {
    [ARGO_SYNC_OPTIONS]: [...others, 'Prune=false', 'Delete=false'].join(','),
    'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  };
}

/** Keeps an existing template that matches the spec, because a change recreates the StatefulSet. */
export function claimTemplateFor(
  storage: Storage,
  { set, labels }: { readonly set: StatefulSet | undefined; readonly labels: JsonObject },
): unknown {
  const { status: _, ...existing } = claimTemplateOf(set) ?? {};
  if (hasClaimTemplateFor(set, storage)) return existing;
  const { size, storageClassName } = storage;
  const isClassUntouched =
    set !== undefined &&
    !recordsClass(existing) &&
    storageOf(existing).storageClassName === storageClassName;
  const classRecord = isClassUntouched ? {} : { [CLASS_ANNOTATION]: storageClassName ?? '' };
  const requested = { [SIZE_ANNOTATION]: size, ...classRecord };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: CLAIM_TEMPLATE, labels, annotations: { ...requested, ...pruneProtection() } },
    spec: {
      accessModes: ['ReadWriteOnce'],
      volumeMode: 'Filesystem',
      ...(storageClassName === undefined ? {} : { storageClassName }),
      resources: { requests: { storage: size } },
    },
  };
}

export function hasClaimTemplateFor(set: StatefulSet | undefined, wanted: Storage): boolean {
  const template = claimTemplateOf(set);
  if (template === undefined || set?.metadata.deletionTimestamp !== undefined) return false;
  const { size, storageClassName } = storageOf(template);
  return isSameQuantity(size, wanted.size) && storageClassName === wanted.storageClassName;
}

/**
 * Whether the requested StorageClass is annotated. Objects of an earlier release lack that until
 * the class changes. A webhook or an administrator then chose any other class, and could again.
 */
export function recordsClass(claim: ClaimTemplate | undefined): boolean {
  return claim?.metadata?.annotations?.[CLASS_ANNOTATION] !== undefined;
}

/** Kubernetes rejects a change of the template, so such a StatefulSet must be recreated. */
export function changesClaimTemplate(live: StatefulSet, desired: StatefulSet): boolean {
  const template = claimTemplateOf(desired);
  return template !== undefined && !hasClaimTemplateFor(live, storageOf(template));
}

/** The storage that a PVC or template was requested with. */
export function storageOf({ metadata, spec }: ClaimTemplate): Storage {
  const { [SIZE_ANNOTATION]: size, [CLASS_ANNOTATION]: className } = metadata?.annotations ?? {};
  return {
    size: size ?? spec?.resources?.requests?.storage ?? '',
    storageClassName: (className ?? spec?.storageClassName) || undefined,
  };
}

export function claimTemplateOf(set: StatefulSet | undefined): ClaimTemplate | undefined {
  return set?.spec?.volumeClaimTemplates?.[0];
}
