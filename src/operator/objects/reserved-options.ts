// Node options that the operator sets. Overriding one in `config` could disconnect a node from its
// cluster.

import type { ClusterSpec } from '../cluster/custom-resource.ts';

/** Maps each option to the spec field that replaces it, or to '' if there is none. */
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
  'ready-when-replicated': '',
  'require-volume': '',
  'max-replicas': 'spec.replication',
  'store-down-after': 'spec.failover.downAfter',
  labels: '',
  'exit-with-parent': '',
  'await-restore': 'spec.awaitRestore',
  tls: 'spec.tls',
  'tls-dir': 'spec.tls',
  auth: 'spec.tls',
  'service-account-keys': 'spec.tls',
  'service-account-issuer': 'spec.tls',
  'service-account-audience': 'spec.tls',
};

/** Returns an error message for the user, or '' if the spec is valid. */
export function checkReservedOptions(spec: ClusterSpec): string {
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
