// Options of the node program that the operator sets itself: in `config` of a resource they would
// part a node from its cluster.

import type { ClusterSpec } from '../cluster/custom-resource.ts';

/** Each with the field of the resource that stands for it, if there is one. */
const RESERVED: Readonly<Record<string, string>> = {
  name: '',
  'data-dir': '',
  'cluster-id': 'spec.clusterID',
  roles: '',
  listen: '',
  advertise: '',
  http: '',
  'http-advertise': '',
  'initial-prophet': '',
  join: '',
  'max-replicas': 'spec.replication',
  'store-down-after': 'spec.failover.downAfter',
  labels: '',
  'exit-with-parent': '',
};

/** A sentence for the user; empty when all is well. */
export function objectionToSpec(spec: ClusterSpec): string {
  for (const component of ['prophet', 'data'] as const) {
    for (const name of Object.keys(spec[component].config)) {
      const field = RESERVED[name];
      if (field === undefined) continue;
      const instead = field === '' ? 'the operator sets it' : `set ${field} instead`;
      return `spec.${component}.config.${name} cannot be set: ${instead}`;
    }
  }
  return '';
}
