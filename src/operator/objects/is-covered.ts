// Checks whether a live object matches the desired one. The API server adds defaults and metadata,
// so the live object must contain every desired field and may contain others.

import { isObject } from '../../lib/kernel/json-reader.ts';
import { isSameQuantity } from '../cluster/quantity.ts';
import type { KubeObject } from '../kube/objects.ts';
import { hashOf } from './hash.ts';

/** Returns false if the kinds or names differ. */
export function isCovered(wanted: KubeObject, live: KubeObject): boolean {
  const isSame = wanted.kind === live.kind && wanted.metadata.name === live.metadata.name;
  return isSame && covers(live, wanted);
}

export function covers(live: unknown, wanted: unknown): boolean {
  // An apply leaves such a field to others, such as a webhook.
  if (wanted === undefined) return true;
  // The API server omits empty values.
  if (live === undefined) return isEmpty(wanted);
  if (Array.isArray(wanted)) {
    return (
      Array.isArray(live) &&
      live.length === wanted.length &&
      wanted.every((item, index) => covers(live[index], item))
    );
  }
  if (isObject(wanted)) {
    if (!isObject(live)) return false;
    return Object.entries(wanted).every(([name, value]) => covers(live[name], value));
  }
  if (live === wanted) return true;
  return typeof live === 'string' && isSameQuantity(live, String(wanted));
}

/** A hash that records that applying `desired` yields `live`. It ignores the status of `live`. */
export function admissionOf(objects: {
  readonly desired: KubeObject;
  readonly live: KubeObject & { readonly status?: unknown };
}): string {
  const { desired, live } = objects;
  const { metadata, status: _, ...content } = live;
  // Controllers add their own entries after each write, such as the revision of a Deployment.
  const entries = (['labels', 'annotations'] as const).map((map) =>
    Object.keys(desired.metadata[map] ?? {}).map((name) => metadata[map]?.[name]),
  );
  return hashOf([desired, content, metadata.uid, entries, metadata.ownerReferences]);
}

function isEmpty(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  if (isObject(value)) return Object.values(value).every(isEmpty);
  return !value;
}
