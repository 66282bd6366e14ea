// Reads `spec.allowedNamespaces`. It does not use `readSpec`, whose errors a namespace that is not
// allowed must not see.

import { isObject } from '../../lib/kernel/json-reader.ts';
import type { MatrixKVCluster } from './custom-resource.ts';
import { quantityOf } from './quantity.ts';
import { list, quantity, text } from './spec-fields.ts';

export interface AllowedNamespace {
  readonly name: string;
  /** The highest quota of each keyspace of the namespace. Infinity if there is no cap. */
  readonly quotaBytesMax: number;
}

export function allowedNamespacesOf({ spec = {} }: MatrixKVCluster): readonly AllowedNamespace[] {
  return list(spec, 'allowedNamespaces')
    .filter(isObject)
    .map((entry) => {
      const cap = quantity(entry, 'maxQuota');
      const quotaBytesMax = cap === undefined ? Infinity : Math.round(quantityOf(cap));
      return { name: text(entry, 'name') ?? '', quotaBytesMax };
    });
}

export function findAllowed(
  cluster: MatrixKVCluster,
  namespace: string | undefined,
): AllowedNamespace | undefined {
  return allowedNamespacesOf(cluster).find(({ name }) => name === namespace);
}
