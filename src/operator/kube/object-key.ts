// Formats object keys as `namespace/name`, for queues and logs. Neither part can contain a slash.

import type { ObjectKey } from './kube-client.ts';
import type { KubeObject } from './objects.ts';

export function keyOf({ metadata }: KubeObject): ObjectKey {
  return { namespace: metadata.namespace, name: metadata.name };
}

export function formatKey({ namespace, name }: ObjectKey): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

export function parseKey(text: string): ObjectKey {
  const slash = text.indexOf('/');
  if (slash === -1) return { namespace: undefined, name: text };
  return { namespace: text.slice(0, slash), name: text.slice(slash + 1) };
}
