// The alert rules. Each alert has a section in docs/operate/runbook.md, and cases in
// test/deploy/monitoring/alert-cases.yaml. The rules cover every cluster in a Prometheus
// separately.

import { CROWDED_PART } from '../../src/lib/kernel/cluster/index-memory.ts';
import { warningThreshold } from '../../src/node/prophet/cluster-limits.ts';
import { LIMITS } from '../../src/node/prophet/prophet-config.ts';
import { ORDINARY_CODES } from '../../src/node/server/request-metrics.ts';
import {
  ANY_NODE_METRIC,
  CLUSTER_LABELS,
  NODE_LABELS,
  prophetGauge,
  prophetLeader,
  select,
  unreachableStores,
} from './promql.ts';

interface Alert {
  readonly name: string;
  /** Critical means that requests fail or data is at risk now. */
  readonly severity: 'warning' | 'critical';
  /** The alert fires if any of these expressions has a result. */
  readonly when: readonly string[];
  readonly for?: string;
  readonly summary: string;
  readonly description: string;
}

const BY_CLUSTER = `by (${CLUSTER_LABELS})`;
const ON_CLUSTER = `on (${CLUSTER_LABELS})`;
const BY_NODE = `by (${NODE_LABELS})`;
const BY_OPERATOR = 'by (namespace, matrixkv_operator)';
const EVERY_CLUSTER = { scope: '', by: CLUSTER_LABELS };

const NAMESPACE = '{{ with $labels.namespace }}{{ . }}/{{ end }}';
const CLUSTER_NAME = `cluster ${NAMESPACE}{{ or $labels.matrixkv_cluster "(unnamed)" }}`;
const NODE_NAME = `{{ $labels.instance }} of ${CLUSTER_NAME}`;

const TARGETS = 'up{matrixkv_cluster!=""}';
const STARTS = 'process_start_time_seconds{matrixkv_cluster!=""}';

/**
 * A rolling restart keeps some store unreachable for much longer than one restart does. Only a
 * node's first restart in an hour counts, so that a crash loop cannot suppress an alert.
 */
const UNLESS_ROLLING = `unless ${ON_CLUSTER} (changes(${STARTS}[5m]) > 0 and changes(${STARTS}[1h]) == 1)`;

/** Only a cluster that is suspended or awaits its restore is neither available nor degraded. */
const UNLESS_STOPPED = `unless ${ON_CLUSTER} ${clustersOf(
  `${clusterCondition('Available')} == 0 and ignoring (type) ${clusterCondition('Degraded')} == 0`,
)}`;

export function ruleFile(): object {
  const alerts = [
    ...scrapeAlerts(),
    ...quorumAlerts(),
    ...resourceAlerts(),
    shardLimitAlert(),
    ...keyspaceAlerts(),
    indexMemoryAlert(),
    hotShardAlert(),
    ...integrityAlerts(),
  ];
  const ofOperator = [
    backupAlert(),
    incompleteBackupAlert(),
    ...verificationAlerts(),
    unreadyKeyspaceAlert(),
    operatorAlert(),
  ];
  const rules = [...alerts, ...securityAlerts(), followerAlert(), ...ofOperator].map(toRule);
  return { groups: [{ name: 'matrixkv', rules }] };
}

function scrapeAlerts(): readonly Alert[] {
  const seen = `group ${BY_CLUSTER} (last_over_time(${TARGETS}[1h]))`;
  const isHonored = 'matrixkv_operator!="",exported_namespace=""';
  const condition = select('matrixkv_operator_cluster_condition', isHonored, 'type="Available"');
  const available = clustersOf(`${condition} == 1`);
  const forgotten = `last_over_time(${condition}[2h]) unless on (namespace, name) ${condition}`;
  const deleted = `(${clustersOf(forgotten)} and on () matrixkv_operator_leads == 1)`;
  return [
    {
      name: 'MatrixKVTargetAbsent',
      severity: 'warning',
      when: [
        `max ${BY_NODE} (${TARGETS}) == 0`,
        undiscovered('data', 'matrixkv_prophet_stores{matrixkv_cluster!="",state="up"}'),
        undiscovered('prophet', 'matrixkv_prophet_members{matrixkv_cluster!=""}'),
      ],
      for: '5m',
      summary: 'Prometheus does not scrape a MatrixKV node.',
      description: `{{ with $labels.instance }}Scrapes of {{ . }} fail{{ else }}A node is missing from service discovery{{ end }} in ${CLUSTER_NAME}.`,
    },
    {
      name: 'MatrixKVTargetAbsent',
      severity: 'critical',
      when: [
        `(${seen} or ${available}) unless ${ON_CLUSTER} ${TARGETS} == 1 unless ${deleted} ${UNLESS_STOPPED}`,
      ],
      for: '5m',
      summary: 'Prometheus does not scrape any node of a MatrixKV cluster.',
      description: `All nodes of ${CLUSTER_NAME} are down or missing from service discovery, so no other alert can fire for it.`,
    },
    {
      name: 'MatrixKVNodeRestarting',
      severity: 'warning',
      // A node that returns quickly after each crash resets the delay of every other alert.
      when: [`max ${BY_NODE} (changes(${STARTS}[30m])) >= 3`],
      summary: 'A MatrixKV node restarts repeatedly.',
      description: `Node ${NODE_NAME} has restarted {{ $value }} times in half an hour.`,
    },
  ];
}

function quorumAlerts(): readonly Alert[] {
  const leaderless = prophetGauge('matrixkv_prophet_shards_without_leader', EVERY_CLUSTER);
  const underReplicated = prophetGauge('matrixkv_prophet_shards_under_replicated', EVERY_CLUSTER);
  const membersDown = prophetGauge('matrixkv_prophet_members', {
    ...EVERY_CLUSTER,
    where: 'state="down"',
  });
  // The failure that takes a shard's quorum often takes Prophet's too. The nodes' own view then
  // counts, without their replica of Prophet's group.
  const leaderlessOnNode = `round((1 - matrixkv_raft_has_leader) * matrixkv_store_shards) - ignoring (role) matrixkv_node_role{role="prophet"}`;
  const unlessProphetLeads = `unless ${ON_CLUSTER} ${prophetLeader('')}`;
  return [
    {
      name: 'MatrixKVShardWithoutLeader',
      severity: 'critical',
      when: [
        `${acrossFailover(leaderless)} > 0 ${UNLESS_STOPPED}`,
        `max ${BY_CLUSTER} (${leaderlessOnNode}) > 0 ${unlessProphetLeads}`,
      ],
      for: '2m',
      summary: 'MatrixKV shards have no leader.',
      description: `At least {{ $value }} shards of ${CLUSTER_NAME} have no leader. Requests for their keys fail.`,
    },
    {
      name: 'MatrixKVShardUnderReplicated',
      severity: 'warning',
      when: [`${acrossFailover(underReplicated)} > 0 ${UNLESS_ROLLING}`],
      // Re-replication starts 5 minutes after a store has failed.
      for: '10m',
      summary: 'MatrixKV shards have too few live replicas.',
      description: `{{ $value }} shards of ${CLUSTER_NAME} have fewer live replicas than the replication factor.`,
    },
    {
      name: 'MatrixKVStoreDown',
      severity: 'warning',
      when: [`${acrossFailover(unreachableStores(EVERY_CLUSTER))} > 0 ${UNLESS_ROLLING}`],
      for: '5m',
      summary: 'A MatrixKV store sends no heartbeats.',
      description: `Prophet receives no heartbeats from {{ $value }} of the stores of ${CLUSTER_NAME}. The command "mkv stores" names them.`,
    },
    {
      name: 'MatrixKVProphetMemberDown',
      severity: 'warning',
      when: [`${acrossFailover(membersDown)} > 0 ${UNLESS_ROLLING}`],
      for: '5m',
      summary: "A member of MatrixKV's placement service is unreachable.",
      description: `Prophet's leader cannot reach {{ $value }} of its members in ${CLUSTER_NAME}.`,
    },
    {
      name: 'MatrixKVProphetWithoutLeader',
      severity: 'critical',
      when: [`group ${BY_CLUSTER} (${ANY_NODE_METRIC}) ${unlessProphetLeads}`],
      for: '2m',
      summary: "MatrixKV's placement service has no leader.",
      description: `Prophet has no leader in ${CLUSTER_NAME}. No shard is repaired, moved or split.`,
    },
  ];
}

function resourceAlerts(): readonly Alert[] {
  const diskLevel = `max ${BY_NODE} (matrixkv_node_disk_level)`;
  const fsyncs = `sum by (${NODE_LABELS}, le) (rate(matrixkv_storage_wal_fsync_seconds_bucket[5m]))`;
  const requests = (where: string): string =>
    `sum ${BY_CLUSTER} (rate(matrixkv_requests_total${where}[5m]))`;
  const failed = requests(`{code!~"${[...ORDINARY_CODES, 'OVERLOADED'].join('|')}"}`);
  return [
    {
      name: 'MatrixKVDiskFilling',
      severity: 'warning',
      when: [`${diskLevel} >= 1`],
      for: '5m',
      summary: 'The disk of a MatrixKV node is filling up.',
      description: `The disk of ${NODE_NAME} is above --disk-crowded-percent and receives no new replicas.`,
    },
    {
      name: 'MatrixKVDiskFilling',
      severity: 'critical',
      when: [`${diskLevel} >= 2`],
      for: '1m',
      summary: 'The disk of a MatrixKV node is full.',
      description: `The disk of ${NODE_NAME} is above --disk-full-percent and rejects new data.`,
    },
    {
      name: 'MatrixKVSlowFsync',
      severity: 'warning',
      when: [`histogram_quantile(0.99, ${fsyncs}) > 0.25`],
      // Longer than the window, so that a single stall does not fire it.
      for: '10m',
      summary: 'The disk of a MatrixKV node is slow.',
      description: `The 99th percentile of the WAL's fsync latency on ${NODE_NAME} is {{ $value | humanizeDuration }}.`,
    },
    {
      name: 'MatrixKVRequestsFailing',
      severity: 'critical',
      // The symptom itself, because Prophet does not see every cause.
      when: [`${failed} / ${requests('')} > 0.05 ${UNLESS_STOPPED}`],
      for: '10m',
      summary: 'A MatrixKV cluster fails requests.',
      description: `{{ $value | humanizePercentage }} of the requests to ${CLUSTER_NAME} fail with a server error.`,
    },
    {
      name: 'MatrixKVOverloaded',
      severity: 'warning',
      when: [`${requests('{code="OVERLOADED"}')} / ${requests('')} > 0.01`],
      for: '10m',
      summary: 'A MatrixKV cluster rejects requests because it is overloaded.',
      description: `{{ $value | humanizePercentage }} of the requests to ${CLUSTER_NAME} fail with OVERLOADED.`,
    },
  ];
}

function keyspaceAlerts(): readonly Alert[] {
  // Not by node, because the leader of the keyspace may change.
  const byLimit = `max by (${CLUSTER_LABELS}, keyspace, limit)`;
  const keyspace = `Keyspace {{ $labels.keyspace }} of ${CLUSTER_NAME}`;
  return [
    {
      name: 'MatrixKVKeyspaceFilling',
      severity: 'warning',
      when: [`${byLimit} (matrixkv_keyspace_fill_ratio) >= 0.9`],
      for: '5m',
      summary: 'A MatrixKV keyspace is approaching its quota.',
      description: `${keyspace} uses {{ $value | humanizePercentage }} of its {{ if eq $labels.limit "index" }}index limit{{ else }}quota{{ end }}.`,
    },
    {
      name: 'MatrixKVKeyspaceFull',
      severity: 'critical',
      // A keyspace at its limit is not full for a moment whenever a smaller write fits.
      when: [`${byLimit} (max_over_time(matrixkv_keyspace_full[1m])) == 1`],
      for: '2m',
      summary: 'A MatrixKV keyspace rejects new data.',
      description: `${keyspace} is full. It has reached the limit "{{ $labels.limit }}".`,
    },
  ];
}

function indexMemoryAlert(): Alert {
  const used = 'matrixkv_keyspace_index_bytes / matrixkv_keyspace_index_allowance_bytes';
  return {
    name: 'MatrixKVIndexMemoryFilling',
    severity: 'warning',
    when: [`max ${BY_NODE} (${used}) > ${CROWDED_PART}`],
    for: '5m',
    summary: 'A MatrixKV node is running out of memory for the indexes of keyspaces.',
    description: `Node ${NODE_NAME} uses {{ $value | humanizePercentage }} of its index memory. From 67 %, its large keyspaces reject new data.`,
  };
}

function hotShardAlert(): Alert {
  return {
    name: 'MatrixKVHotShard',
    severity: 'warning',
    // An average by cluster, because a new leader needs some seconds to find the shard hot.
    when: [`sum ${BY_CLUSTER} (avg_over_time(matrixkv_store_unsplittable_hot_shards[5m])) > 0.5`],
    for: '10m',
    summary: 'A MatrixKV shard is hot and cannot be split.',
    description: `One shard of ${CLUSTER_NAME} keeps its leader busy, so more nodes would not help.`,
  };
}

function shardLimitAlert(): Alert {
  const shards = prophetGauge('matrixkv_prophet_shards', EVERY_CLUSTER);
  return {
    name: 'MatrixKVShardLimitNear',
    severity: 'warning',
    when: [`${acrossFailover(shards)} >= ${warningThreshold(LIMITS.shardsMax)}`],
    for: '10m',
    summary: 'A MatrixKV cluster is approaching its limit of shards.',
    description: `There are {{ $value }} shards in ${CLUSTER_NAME}. Splits stop at ${LIMITS.shardsMax}.`,
  };
}

/** These fire at once and outlast the automatic repair, which may finish between two scrapes. */
function integrityAlerts(): readonly Alert[] {
  return [
    {
      name: 'MatrixKVCorruptReplica',
      severity: 'warning',
      when: [
        `max ${BY_NODE} (matrixkv_store_quarantined) > 0`,
        `max ${BY_NODE} (increase(matrixkv_store_quarantined_total[30m])) > 0`,
      ],
      summary: 'A MatrixKV node has found a corrupt replica.',
      description: `Node ${NODE_NAME} has quarantined a corrupt replica.`,
    },
    {
      name: 'MatrixKVHashMismatch',
      severity: 'critical',
      when: [
        `max ${BY_NODE} (increase(matrixkv_shard_hash_checks_total{result="different"}[30m])) > 0`,
      ],
      summary: 'The replicas of a MatrixKV shard hold different data.',
      description: `A consistency check on ${NODE_NAME} found that the replicas of a shard differ. The log of that node names the shard.`,
    },
  ];
}

function securityAlerts(): readonly Alert[] {
  const expiry = `The certificate of ${NODE_NAME} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.`;
  return [
    {
      name: 'MatrixKVCertificateExpiring',
      severity: 'warning',
      // The operator and cert-manager renew a certificate when a third of its lifetime is left.
      when: expiresWithin({ lifetimeDivisor: 6, daysMax: 14 }),
      for: '5m',
      summary: 'The certificate of a MatrixKV node is overdue for renewal.',
      description: expiry,
    },
    {
      name: 'MatrixKVCertificateExpiring',
      severity: 'critical',
      when: expiresWithin({ lifetimeDivisor: 12, daysMax: 1 }),
      for: '5m',
      summary: 'The certificate of a MatrixKV node expires within a day.',
      description: expiry,
    },
    {
      name: 'MatrixKVAccessPolicyStale',
      severity: 'warning',
      // A healthy node confirms its policy every two seconds.
      when: [`max ${BY_NODE} (matrixkv_auth_policy_age_seconds) > 30`],
      for: '5m',
      summary: 'A MatrixKV node cannot refresh its users and permissions.',
      description: `The access policy of ${NODE_NAME} is {{ $value | humanizeDuration }} old. The node misses revocations, and rejects all users after --auth-max-age.`,
    },
  ];
}

function expiresWithin(limit: {
  readonly lifetimeDivisor: number;
  readonly daysMax: number;
}): readonly string[] {
  const secondsLeft = `min ${BY_NODE} (matrixkv_tls_certificate_expiry_timestamp_seconds) - time()`;
  const lifetime = `max ${BY_NODE} (matrixkv_tls_certificate_lifetime_seconds)`;
  const secondsMax = `${limit.daysMax} * 86400`;
  return [`${secondsLeft} < clamp_max(${lifetime} / ${limit.lifetimeDivisor}, ${secondsMax})`];
}

function backupAlert(): Alert {
  return {
    name: 'MatrixKVBackupStale',
    severity: 'warning',
    // The operator knows the schedule. Its gauge moves to another replica in a failover, and is -1
    // if it cannot reach a continuous backup.
    when: [
      `max by (namespace, name) (${acrossFailover('matrixkv_operator_backup_condition{type="Stale"}')}) != 0`,
    ],
    for: '15m',
    summary: 'A MatrixKVBackup saves no data.',
    description: `MatrixKVBackup ${NAMESPACE}{{ $labels.name }} has missed two scheduled times, has never succeeded, or is not known to save changes.`,
  };
}

function incompleteBackupAlert(): Alert {
  const incomplete = acrossFailover('matrixkv_operator_backup_condition{type="Incomplete"}');
  return {
    name: 'MatrixKVBackupIncomplete',
    severity: 'warning',
    when: [`max by (namespace, name) (${withOwnNamespace(incomplete)}) == 1`],
    summary: 'The last MatrixKV backup is incomplete.',
    description: `The last backup of MatrixKVBackup ${NAMESPACE}{{ $labels.name }} could not read all data.`,
  };
}

function verificationAlerts(): readonly Alert[] {
  const latest = (gauge: string): string =>
    `max by (namespace, name) (${withOwnNamespace(acrossFailover(gauge))})`;
  const damaged = `${latest('matrixkv_operator_backup_damaged')} == 1`;
  const verified = latest('matrixkv_operator_backup_condition{type="Verified"}');
  return [
    {
      name: 'MatrixKVBackupDamaged',
      severity: 'critical',
      when: [damaged],
      summary: 'MatrixKV backups are corrupt or missing.',
      description: `The location of MatrixKVBackup ${NAMESPACE}{{ $labels.name }} has data that cannot be restored.`,
    },
    {
      name: 'MatrixKVBackupNotVerified',
      severity: 'warning',
      when: [`${verified} == 0 unless ${damaged}`],
      // The operator retries a failed verification every 15 minutes.
      for: '1h',
      summary: 'MatrixKV backups are not verified.',
      description: `The verification of MatrixKVBackup ${NAMESPACE}{{ $labels.name }} cannot run, or is overdue.`,
    },
  ];
}

function followerAlert(): Alert {
  const process = 'matrixkv_backup_follow_keyspaces';
  return {
    name: 'MatrixKVContinuousBackupLagging',
    severity: 'warning',
    when: [
      'max by (namespace, job, keyspace) (matrixkv_backup_follow_lag_seconds) > 60',
      // A process that has ended reports no lag.
      `group by (namespace, job) (last_over_time(${process}[1h])) unless on (namespace, job) ${process}`,
    ],
    // The first full backup of a keyspace takes a while.
    for: '5m',
    summary: 'A continuous MatrixKV backup does not keep up.',
    description: `The continuous backup ${NAMESPACE}{{ $labels.job }} {{ if $labels.keyspace }}is {{ $value | humanizeDuration }} behind keyspace {{ $labels.keyspace }}{{ else }}has stopped{{ end }}.`,
  };
}

function unreadyKeyspaceAlert(): Alert {
  const ready = acrossFailover('matrixkv_operator_keyspace_ready');
  return {
    name: 'MatrixKVKeyspaceNotReady',
    severity: 'warning',
    when: [`max by (namespace, name) (${withOwnNamespace(ready)}) == 0`],
    // A new keyspace waits for its cluster to start, and for the nodes to load a certificate.
    for: '15m',
    summary: 'A MatrixKVKeyspace stays not ready.',
    description: `MatrixKVKeyspace ${NAMESPACE}{{ $labels.name }} is not ready, so its client certificate may not be renewed.`,
  };
}

function operatorAlert(): Alert {
  const seen = `group ${BY_OPERATOR} (last_over_time(up{matrixkv_operator!=""}[1h]))`;
  return {
    name: 'MatrixKVOperatorNotReconciling',
    severity: 'warning',
    when: [
      `${seen} unless group ${BY_OPERATOR} (matrixkv_operator_leads == 1)`,
      `group ${BY_OPERATOR} (matrixkv_operator_failing_clusters > 0)`,
      `group ${BY_OPERATOR} (matrixkv_operator_longest_running_reconcile_seconds > 120)`,
    ],
    for: '10m',
    summary: 'The MatrixKV operator does not reconcile its clusters.',
    description: `Operator ${NAMESPACE}{{ $labels.matrixkv_operator }} has no leader, or a reconcile keeps failing or is stuck.`,
  };
}

/**
 * Clusters with fewer targets of a role than Prophet counts. Comparing with earlier targets instead
 * would mistake a scale-in for a loss. A target whose role is unknown may have either.
 */
function undiscovered(role: 'data' | 'prophet', gauge: string): string {
  const expected = `max ${BY_CLUSTER} (sum without (state) (${gauge}))`;
  const others = `matrixkv_node_role{role="${role}"} == 0`;
  const targets = `count ${BY_CLUSTER} (${TARGETS} unless on (${NODE_LABELS}) ${others})`;
  return `${expected} > 0 unless ${targets} >= ${expected}`;
}

/** Prophet's gauges are absent for some seconds after a failover, which would reset the alert. */
function acrossFailover(gauge: string): string {
  return `last_over_time((${gauge})[2m:15s])`;
}

function clusterCondition(type: string): string {
  return withOwnNamespace(select('matrixkv_operator_cluster_condition', `type="${type}"`));
}

/** Restores the namespace of a resource, which a job without honor_labels renames. */
function withOwnNamespace(gauge: string): string {
  return `label_replace(${gauge}, "namespace", "$1", "exported_namespace", "(.+)")`;
}

/** Gives the operator's conditions the labels that the nodes of their cluster have. */
function clustersOf(conditions: string): string {
  return `group ${BY_CLUSTER} (label_replace(${conditions}, "matrixkv_cluster", "$1", "name", "(.+)"))`;
}

function toRule({ name, severity, when, summary, description, ...timing }: Alert): object {
  const runbook = `docs/operate/runbook.md#${name.toLowerCase()}`;
  return {
    alert: name,
    // `or` has the lowest precedence.
    expr: when.join('\nor\n'),
    ...timing,
    labels: { severity },
    annotations: { summary, description, runbook },
  };
}
