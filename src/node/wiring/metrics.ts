// All metrics of a node, by area. The observer rejects a name or a label value that is not listed,
// and `npm run gen` writes docs/reference/metrics.md from these tables. A label is never a key, a
// client or a shard id, because their cardinality is unbounded.

import type { MetricTable } from '../../lib/telemetry/metric-table.ts';
import { AUTH_METRICS } from './metrics/auth.ts';
import { BACKUP_METRICS } from './metrics/backup.ts';
import { EXPIRY_METRICS } from './metrics/expiry.ts';
import { KEYSPACE_METRICS } from './metrics/keyspaces.ts';
import { POLICY_METRICS } from './metrics/policy.ts';
import { PROCESS_METRICS } from './metrics/process.ts';
import { PROPHET_METRICS } from './metrics/prophet.ts';
import { RAFT_METRICS } from './metrics/raft.ts';
import { REQUEST_METRICS } from './metrics/requests.ts';
import { STORAGE_METRICS } from './metrics/storage.ts';
import { STORE_METRICS } from './metrics/store.ts';
import { TLS_METRICS } from './metrics/tls.ts';
import { TRANSACTION_METRICS } from './metrics/transactions.ts';
import { WATCH_METRICS } from './metrics/watch.ts';

/** The metric tables, keyed by their heading in the reference. */
export const METRIC_AREAS: Readonly<Record<string, MetricTable>> = {
  Requests: REQUEST_METRICS,
  'Raft and shards': RAFT_METRICS,
  Transactions: TRANSACTION_METRICS,
  Expiry: EXPIRY_METRICS,
  Watches: WATCH_METRICS,
  Keyspaces: KEYSPACE_METRICS,
  Store: STORE_METRICS,
  Storage: STORAGE_METRICS,
  Prophet: PROPHET_METRICS,
  Backups: BACKUP_METRICS,
  TLS: TLS_METRICS,
  'Access policy': POLICY_METRICS,
  Authentication: AUTH_METRICS,
  Node: PROCESS_METRICS,
};

export const METRICS: MetricTable = Object.fromEntries(
  Object.values(METRIC_AREAS).flatMap((table) => Object.entries(table)),
);
