// The metrics of authentication and authorization.

import { DENIAL_REASONS } from '../../../lib/auth/caller.ts';
import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';

export const AUTH_METRICS: MetricTable = {
  matrixkv_auth_denials_total: {
    type: 'counter',
    help: 'Denied requests: credentials were missing, invalid, expired or sent in plain text, a permission was lacking, or the node could not check them.',
    labels: { reason: DENIAL_REASONS },
  },
};
