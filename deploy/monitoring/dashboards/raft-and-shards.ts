// Replication: proposals, leadership, followers, snapshots, splits and consistency checks. Also the
// transactions, watches and expiry that run on the shards, and the usage of keyspaces.

import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { dashboard, type Lines } from '../dashboard.ts';
import { graph, nodeGraph, type Panel, tile } from '../panels.ts';
import {
  byDataNode,
  CLUSTER,
  NODES,
  PER_NODE,
  quantile,
  rate,
  select,
  sum,
  total,
} from '../promql.ts';

const P99 = { ...PER_NODE, at: 0.99 };
const HASH_CHECKS = 'matrixkv_shard_hash_checks_total';
const SNAPSHOTS = 'matrixkv_shard_snapshots_total';

export function raftAndShards(): Dashboard {
  return dashboard({
    uid: 'matrixkv-raft',
    title: 'Raft and shards',
    description: 'Replication, leadership and snapshots of the shards of one MatrixKV cluster.',
    rows: {
      'In the selected time range': totals(),
      Proposals: proposals(),
      'Leaders and followers': leadership(),
      'Snapshots and shards': shards(),
      'Transactions, watches and expiry': [transactions(), consistentReads(), watchesAndExpiry()],
      'Keyspaces of the etcd API': [keyspaceLimits(), keyspaces(), ...keyspaceUsage()],
    },
  });
}

function totals(): Lines {
  const scope = CLUSTER;
  return [
    [
      tile('Elections', {
        description: 'Splits and leader transfers cause elections too.',
        query: total('matrixkv_raft_elections_total', { scope }),
      }),
      tile('Snapshots sent', {
        description: 'A new replica needs a snapshot, and so does one that is far behind.',
        query: total(SNAPSHOTS, { scope, where: 'direction="sent",result="ok"' }),
      }),
      tile('Replicas quarantined', {
        description: 'Replicas that were found corrupt, including those that are repaired by now.',
        query: total('matrixkv_store_quarantined_total', { scope }),
        colors: { green: 0, orange: 1 },
      }),
      tile('Hash mismatches', {
        description: 'Consistency checks that found different data on the replicas of a shard.',
        query: total(HASH_CHECKS, { scope, where: 'result="different"' }),
        colors: { green: 0, red: 1 },
      }),
    ],
  ];
}

function proposals(): Lines {
  return [
    [
      graph('Proposals', {
        description:
          'Writes proposed by leaders. Unknown means that the leader stepped down first.',
        queries: { '{{result}}': rate('matrixkv_shard_proposals_total', { by: 'result' }) },
        unit: 'ops',
        colors: { applied: 'green', refused: 'orange', unknown: 'red' },
      }),
      nodeGraph('Pending proposals', {
        description: 'Proposals that the leaders on each node have not applied yet.',
        query: sum('matrixkv_raft_proposals_pending', PER_NODE),
      }),
      nodeGraph('Commit latency, p99', {
        description: "From the leader's append until a quorum has the entry on disk.",
        query: quantile('matrixkv_raft_commit_seconds', P99),
        unit: 's',
      }),
      nodeGraph('Apply latency, p99', {
        description: 'The time to apply one batch of committed entries.',
        query: quantile('matrixkv_raft_apply_seconds', P99),
        unit: 's',
      }),
    ],
  ];
}

function leadership(): Lines {
  const leaderless = `(1 - ${select('matrixkv_raft_has_leader', NODES)})`;
  return [
    [
      nodeGraph('Leaders', {
        description: 'Shards that each node leads.',
        query: byDataNode('matrixkv_store_replicas', 'role="leader"'),
      }),
      nodeGraph('Elections by node', {
        description: 'A steady rate without splits or moves points to a slow disk, CPU or network.',
        query: rate('matrixkv_raft_elections_total', PER_NODE),
        unit: 'ops',
      }),
      nodeGraph('Replicas without a leader', {
        description: "Each node's own view, which includes Prophet's group and needs no quorum.",
        query: `round(${leaderless} * ${select('matrixkv_store_shards', NODES)})`,
      }),
    ],
    [
      graph('Followers that are not replicating', {
        description: 'Followers that their leader cannot reach (probe), or that need a snapshot.',
        queries: {
          '{{state}}': sum('matrixkv_raft_followers', { where: 'state!="replicate"', by: 'state' }),
        },
        colors: { probe: 'orange', snapshot: 'blue' },
      }),
      nodeGraph('Follower lag', {
        description: "The most committed entries that a follower lacks, by its leader's node.",
        query: sum('matrixkv_raft_follower_lag_entries', PER_NODE),
      }),
      graph('Dropped messages', {
        description: 'Messages to other nodes, by reason. Raft retransmits them.',
        queries: { '{{reason}}': rate('matrixkv_transport_dropped_total', { by: 'reason' }) },
        unit: 'ops',
      }),
    ],
  ];
}

function shards(): Lines {
  return [
    [
      graph('Snapshots', {
        description: 'Snapshot transfers that have ended.',
        queries: { '{{direction}}, {{result}}': rate(SNAPSHOTS, { by: 'direction, result' }) },
        unit: 'ops',
      }),
      nodeGraph('Snapshot traffic', {
        description: 'By sender. --copy-rate limits the rate of new replicas per receiver.',
        query: rate('matrixkv_shard_snapshot_sent_bytes_total', PER_NODE),
        unit: 'binBps',
      }),
      nodeGraph('Snapshot duration, p99', {
        description: 'Of successful transfers, by sender.',
        query: quantile('matrixkv_shard_snapshot_send_seconds', P99),
        unit: 's',
      }),
      nodeGraph('Raft log memory', {
        description: 'The log entries that each node keeps in memory.',
        query: sum('matrixkv_raft_log_bytes', PER_NODE),
        unit: 'bytes',
      }),
    ],
    [
      nodeGraph('Hottest shard', {
        description:
          'The requests of the busiest shard that each node leads. `mkv shards` names it.',
        query: sum('matrixkv_store_hottest_shard_requests', PER_NODE),
        unit: 'reqps',
      }),
      nodeGraph('Hot shards that cannot be split', {
        description: 'Their requests go to one key, to ascending keys, or to a keyspace.',
        query: sum('matrixkv_store_unsplittable_hot_shards', PER_NODE),
      }),
    ],
    [
      nodeGraph('Splits by node', {
        description: 'A leader splits a shard that exceeds --shard-capacity or keeps it busy.',
        query: rate('matrixkv_shard_splits_total', PER_NODE),
        unit: 'ops',
      }),
      nodeGraph('Hibernating replicas', {
        description: 'Replicas of idle shards, which send no heartbeats.',
        query: sum('matrixkv_store_shards_asleep', PER_NODE),
      }),
      graph('Consistency checks', {
        description: "Comparisons of a shard's replicas, by default once a day for each shard.",
        queries: { '{{result}}': rate(HASH_CHECKS, { by: 'result' }) },
        unit: 'ops',
        colors: { equal: 'green', incomplete: 'orange', different: 'red' },
      }),
    ],
  ];
}

function transactions(): readonly Panel[] {
  return [
    graph('Transactions across shards', {
      description:
        'Commit attempts. A rejected one had a failed condition, and an aborted one is retried.',
      queries: { '{{result}}': rate('matrixkv_transactions_total', { by: 'result' }) },
      unit: 'ops',
      colors: { committed: 'green', rejected: 'blue', aborted: 'orange', failed: 'red' },
    }),
    nodeGraph('Lock wait, p99', {
      description: 'Of the reads and writes that waited for a key that a transaction had locked.',
      query: quantile('matrixkv_lock_wait_seconds', P99),
      unit: 's',
      noValue: 'No waits',
    }),
    graph('Lock aborts', {
      description:
        'Attempts to abort a transaction. A timeout points to a failed or slow coordinator.',
      queries: { '{{reason}}': rate('matrixkv_lock_aborts_total', { by: 'reason' }) },
      unit: 'ops',
      colors: { conflict: 'blue', timeout: 'orange' },
    }),
  ];
}

function consistentReads(): readonly Panel[] {
  return [
    nodeGraph('Read conflicts', {
      description:
        'Reads, scan pages and snapshots that were repeated, because their keys changed or were locked.',
      query: rate('matrixkv_read_conflicts_total', PER_NODE),
      unit: 'ops',
    }),
    nodeGraph('Hold wait, p99', {
      description: 'Of the writes that waited for a reader of their keys.',
      query: quantile('matrixkv_hold_wait_seconds', P99),
      unit: 's',
      noValue: 'No waits',
    }),
    nodeGraph('Open read snapshots', {
      description: 'A store keeps at most 64.',
      query: sum('matrixkv_read_snapshots', PER_NODE),
      unit: 'short',
    }),
  ];
}

function watchesAndExpiry(): readonly Panel[] {
  return [
    graph('Watchers and feeds', {
      description: 'The watchers on a node share one feed of changes for each shard.',
      queries: { watchers: sum('matrixkv_watchers'), feeds: sum('matrixkv_watch_feeds') },
    }),
    graph('Watch events', {
      description:
        'Events sent to watchers, and watches that failed because their history was gone.',
      queries: {
        events: rate('matrixkv_watch_events_total'),
        'history gone': rate('matrixkv_watch_history_gone_total'),
      },
      unit: 'ops',
      colors: { events: 'green', 'history gone': 'red' },
    }),
    graph('Expired keys and leases', {
      description: 'Keys whose TTL ran out, and leases that were not renewed in time.',
      queries: {
        keys: rate('matrixkv_keys_expired_total'),
        leases: rate('matrixkv_leases_expired_total'),
      },
      unit: 'ops',
    }),
    nodeGraph('Expiry delay, p99', {
      description: 'From the deadline until the expiry. Reads still see a key during this time.',
      query: quantile('matrixkv_expiry_delay_seconds', P99),
      unit: 's',
      noValue: 'Nothing expired',
    }),
  ];
}

function keyspaceLimits(): readonly Panel[] {
  const byLimit = (metric: string): string =>
    `max by (keyspace, limit) (${select(metric, CLUSTER)})`;
  return [
    graph('Full keyspaces', {
      description: 'The keyspaces that reject new data, and the limit that each has reached.',
      queries: { '{{keyspace}}: {{limit}}': `${byLimit('matrixkv_keyspace_full')} == 1` },
      noValue: 'No keyspace is full',
      shadesOf: 'red',
      isStacked: true,
    }),
    graph('Quota and index by keyspace', {
      description:
        'The used share of the quota, and of the limit on the index that follows from it.',
      queries: { '{{keyspace}}: {{limit}}': byLimit('matrixkv_keyspace_fill_ratio') },
      unit: 'percentunit',
      noValue: 'No keyspaces',
    }),
  ];
}

function keyspaces(): readonly Panel[] {
  return [
    nodeGraph('Keyspace leaders', {
      description: 'The open keyspaces that each node leads.',
      query: byDataNode('matrixkv_keyspace_leaders'),
    }),
    nodeGraph('Fullest keyspace', {
      description: 'The share of its quota or of its index limit, by leader.',
      query: byDataNode('matrixkv_keyspace_quota_ratio'),
      unit: 'percentunit',
    }),
    nodeGraph('Keyspace index memory', {
      description: 'Every replica holds the keys of all stored revisions in memory.',
      query: byDataNode('matrixkv_keyspace_index_bytes'),
      unit: 'bytes',
    }),
  ];
}

function keyspaceUsage(): Lines {
  const grouping = { by: 'keyspace' };
  const noValue = 'No keyspaces';
  return [
    [
      graph('Requests by keyspace', {
        description: 'The etcd calls, and messages of streams, that the selected nodes receive.',
        queries: { '{{keyspace}}': rate('matrixkv_keyspace_requests_total', grouping) },
        unit: 'reqps',
        noValue,
      }),
      graph('Thread time by keyspace', {
        description: 'Commands, reads and events on the selected nodes. Each node has 100 %.',
        queries: { '{{keyspace}}': rate('matrixkv_keyspace_thread_seconds_total', grouping) },
        unit: 'percentunit',
        noValue,
      }),
    ],
    [
      graph('Memory by keyspace', {
        description: 'The indexes and leases of the replicas on the selected nodes.',
        queries: { '{{keyspace}}': sum('matrixkv_keyspace_memory_bytes', grouping) },
        unit: 'bytes',
        noValue,
      }),
      graph('Watches by keyspace', {
        description: 'The watches that clients hold on the selected nodes.',
        queries: { '{{keyspace}}': sum('matrixkv_keyspace_watches', grouping) },
        noValue,
      }),
    ],
  ];
}
