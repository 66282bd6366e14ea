// Builds the URL paths of the Kubernetes API.

import { must } from '../../lib/kernel/assert.ts';
import { KINDS, type Kind, type ObjectKey } from './kube-client.ts';
import type { KubeObject } from './objects.ts';

export function pathOf(kind: Kind, { namespace, name }: ObjectKey): string {
  return `${collectionPathOf(kind, namespace)}/${encodeURIComponent(name)}`;
}

export function collectionPathOf(kind: Kind, namespace: string | undefined): string {
  const root = kind.apiVersion.includes('/') ? '/apis' : '/api';
  const inside = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return `${root}/${kind.apiVersion}${kind.isNamespaced ? inside : ''}/${kind.plural}`;
}

/** Omits parameters that have no value. */
export function queryOf(parameters: Readonly<Record<string, string | undefined>>): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (value !== undefined && value !== '') query.set(name, value);
  }
  return `?${query}`;
}

export function kindOf({ apiVersion, kind }: KubeObject): Kind {
  const found = Object.values(KINDS).find(
    (known) => known.kind === kind && known.apiVersion === apiVersion,
  );
  return must(found, `Unknown kind ${apiVersion} ${kind}`);
}
