// The metrics of a node's copy of the access policy. They have a label without listed values, so
// that a node without a copy exports no series: an age of 0 would mean a current policy.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';

export const POLICY_METRICS: MetricTable = {
  matrixkv_auth_policy_revision: {
    type: 'gauge',
    help: 'Revision of the access policy that this node uses. Absent without --auth, and before the first load.',
    labels: { source: 'always prophet' },
  },
  matrixkv_auth_policy_age_seconds: {
    type: 'gauge',
    help: "Time since Prophet last confirmed this node's access policy. At --auth-max-age, the node rejects requests from users. Absent without --auth, and before the first load.",
    labels: { source: 'always prophet' },
  },
};
