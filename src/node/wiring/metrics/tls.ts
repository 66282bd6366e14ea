// The metrics of TLS. The gauges do not list their label values, so that a node with `--tls off`
// exports no series: 0 would mean an expired certificate and no plain-text connections.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';
import { TLS_FAILURE_REASONS } from '../../server/tls/tls-failures.ts';

export const TLS_METRICS: MetricTable = {
  matrixkv_tls_certificate_expiry_timestamp_seconds: {
    type: 'gauge',
    help: 'Unix time at which the certificate that this node presents expires. Absent with --tls off.',
    labels: { certificate: 'always node' },
  },
  matrixkv_tls_certificate_lifetime_seconds: {
    type: 'gauge',
    help: 'Length of the validity period of the certificate that this node presents. Absent with --tls off.',
    labels: { certificate: 'always node' },
  },
  matrixkv_tls_authority_expiry_timestamp_seconds: {
    type: 'gauge',
    help: "Unix time at which the authority, or an intermediate, that signed this node's certificate expires. Absent with --tls off.",
    labels: { certificate: 'always authority' },
  },
  matrixkv_tls_connections: {
    type: 'gauge',
    help: 'Open connections on both ports and to other nodes. Absent with --tls off.',
    labels: { transport: 'tls or plaintext' },
  },
  matrixkv_tls_handshake_failures_total: {
    type: 'counter',
    help: 'Failed TLS handshakes, rejected peer certificates and rejected plain-text connections.',
    labels: { reason: TLS_FAILURE_REASONS },
  },
};
