// Reports a keyspace under etcd's metric names, for the monitors and alerts that expect them.

import { NO_ID } from '../../../../lib/kernel/ids.ts';
import { ETCD_VERSION } from '../api/cluster-calls.ts';
import type { KeyspaceView } from '../client/leader-monitor.ts';

type Sample = readonly [series: string, value: number | boolean, help: string];

/** Returns the metrics in the Prometheus text format. */
export function etcdMetricsOf(view: KeyspaceView): string {
  return [...serverSamples(view), ...dataSamples(view)]
    .map(([series, value, help]) => {
      const name = series.replace(/\{.*/, '');
      // Of the totals, etcd declares only this one as a counter.
      const type = name === 'etcd_server_leader_changes_seen_total' ? 'counter' : 'gauge';
      return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${series} ${Number(value)}\n`;
    })
    .join('');
}

function serverSamples({ header, value: { leaderStoreId } }: KeyspaceView): readonly Sample[] {
  const { server, cluster } = ETCD_VERSION;
  const minor = cluster.slice(0, cluster.lastIndexOf('.'));
  return [
    ['etcd_server_has_leader', leaderStoreId !== NO_ID, '1 if the keyspace has a leader'],
    ['etcd_server_is_leader', BigInt(leaderStoreId) === header.memberId, '1 if this node leads it'],
    [`etcd_server_id{server_id="${header.memberId.toString(16)}"}`, 1, 'The id of this member'],
    [`etcd_server_version{server_version="${server}"}`, 1, 'The compatible release of etcd'],
    [`etcd_cluster_version{cluster_version="${minor}"}`, 1, 'The compatible minor release'],
  ];
}

/** Unknown values are left out, because a 0 would look like lost data. */
function dataSamples({ header, value }: KeyspaceView): readonly Sample[] {
  const { state, sizeBytes, keys, appliedIndex } = value;
  if (state === undefined) return [];
  return [
    ['etcd_server_leader_changes_seen_total', header.raftTerm, 'The Raft term'],
    ['etcd_server_proposals_committed_total', appliedIndex, 'The index of the Raft log'],
    ['etcd_server_proposals_applied_total', appliedIndex, 'The index of the Raft log'],
    ['etcd_server_quota_backend_bytes', state.quotaBytes, 'The quota'],
    ['etcd_mvcc_db_total_size_in_bytes', sizeBytes, 'The size that counts against the quota'],
    ['etcd_mvcc_db_total_size_in_use_in_bytes', sizeBytes, 'The same, as nothing is fragmented'],
    ['etcd_debugging_mvcc_keys_total', keys, 'The number of keys'],
    ['etcd_debugging_mvcc_current_revision', state.revision, 'The revision'],
    ['etcd_debugging_mvcc_compact_revision', state.compacted, 'The compacted revision'],
  ];
}
