// The resources of each node: process, admission control, WAL, LevelDB, blob files and disk.

import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { dashboard, type Lines } from '../dashboard.ts';
import { graph, nodeGraph, tile } from '../panels.ts';
import {
  CLUSTER,
  diskUsage,
  mean,
  nodeTargets,
  onlyNodes,
  PER_NODE,
  quantile,
  rate,
  select,
  sum,
} from '../promql.ts';

const P99 = { ...PER_NODE, at: 0.99 };

export function nodesAndStorage(): Dashboard {
  return dashboard({
    uid: 'matrixkv-nodes',
    title: 'Nodes and storage',
    description: 'CPU, memory, admission control and storage of the nodes of one MatrixKV cluster.',
    rows: {
      Processes: processes(),
      'Admission control': admission(),
      'Write path': writePath(),
      'Disk space': space(),
    },
  });
}

function processes(): Lines {
  const ready = select('matrixkv_node_ready', CLUSTER);
  return [
    [
      tile('Nodes scraped', {
        description: 'Nodes whose last scrape succeeded.',
        query: `sum(${nodeTargets()})`,
        colors: { red: 0, blue: 1 },
      }),
      tile('Nodes not scraped', {
        description: 'Targets whose last scrape failed. A deleted pod is no longer a target.',
        query: `sum(1 - ${nodeTargets()})`,
        colors: { green: 0, orange: 1 },
      }),
      tile('Nodes not ready', {
        description: 'Scraped nodes whose /readyz fails.',
        query: `sum(1 - ${ready})`,
        colors: { green: 0, orange: 1 },
      }),
      tile('Youngest process', {
        description: 'The time since the most recent start of a node.',
        query: `time() - max(${select('process_start_time_seconds', CLUSTER)} and on (instance) ${ready})`,
        unit: 's',
      }),
    ],
    [
      nodeGraph('CPU usage', {
        description: '100 % is one core. One thread serves all requests; LevelDB uses others.',
        query: onlyNodes(rate('process_cpu_seconds_total', PER_NODE)),
        unit: 'percentunit',
      }),
      nodeGraph('Memory', {
        description: 'Resident memory of the process.',
        query: onlyNodes(sum('process_resident_memory_bytes', PER_NODE)),
        unit: 'bytes',
      }),
      nodeGraph('Event loop delay, p99', {
        description: "High values mean that the node's thread is saturated or throttled.",
        query: sum('matrixkv_node_event_loop_delay_seconds', {
          ...PER_NODE,
          where: 'quantile="0.99"',
        }),
        unit: 's',
      }),
    ],
    [
      nodeGraph('Requests by node', {
        description: 'Requests that clients sent to each node, without forwarded ones.',
        query: rate('matrixkv_requests_total', PER_NODE),
        unit: 'reqps',
      }),
      nodeGraph('Latency by node, p99', {
        description: 'Of all requests that clients sent to each node.',
        query: quantile('matrixkv_request_seconds', P99),
        unit: 's',
      }),
      graph('Versions', {
        description: 'Nodes by release, which shows the progress of an upgrade.',
        queries: { '{{version}}': sum('matrixkv_build_info', { by: 'version' }) },
        isStacked: true,
      }),
    ],
  ];
}

function admission(): Lines {
  const share = ({ used, limit }: { used: string; limit: string }): string =>
    `${sum(used, PER_NODE)} / ${sum(limit, PER_NODE)}`;
  return [
    [
      nodeGraph('Requests in flight', {
        description: 'As a share of --max-requests, at which the node returns OVERLOADED.',
        query: share({
          used: 'matrixkv_admission_requests',
          limit: 'matrixkv_admission_requests_limit',
        }),
        unit: 'percentunit',
      }),
      nodeGraph('Request memory', {
        description: 'As a share of its budget, at which the node rejects large requests.',
        query: share({
          used: 'matrixkv_node_request_bytes',
          limit: 'matrixkv_admission_request_limit_bytes',
        }),
        unit: 'percentunit',
      }),
      nodeGraph('Response memory', {
        description: "As a share of the clients' budget, at which large reads wait.",
        query: share({
          used: 'matrixkv_node_response_bytes',
          limit: 'matrixkv_admission_response_limit_bytes',
        }),
        unit: 'percentunit',
      }),
      graph('Rejections', {
        description: 'By the limit of admission control, or by why a leader rejected a write.',
        queries: {
          'admission: {{reason}}': rate('matrixkv_admission_rejections_total', { by: 'reason' }),
          'write: {{reason}}': rate('matrixkv_store_writes_refused_total', { by: 'reason' }),
        },
        unit: 'ops',
      }),
    ],
  ];
}

function writePath(): Lines {
  return [
    [
      nodeGraph('WAL fsync, p99', {
        description: 'Every write waits for an fsync on a quorum of its replicas.',
        query: quantile('matrixkv_storage_wal_fsync_seconds', P99),
        unit: 's',
      }),
      nodeGraph('WAL throughput', {
        description: 'Bytes appended to the write-ahead log, which all shards of a node share.',
        query: rate('matrixkv_storage_wal_written_bytes_total', PER_NODE),
        unit: 'binBps',
      }),
      nodeGraph('Operations per fsync', {
        description: 'The mean size of a group commit. It grows with the load.',
        query: mean('matrixkv_store_write_operations', PER_NODE),
      }),
      nodeGraph('Store loop turn, p99', {
        description: 'The synchronous part of a turn, during which the node serves nothing else.',
        query: quantile('matrixkv_store_turn_seconds', P99),
        unit: 's',
      }),
    ],
    [
      nodeGraph('Checkpoint duration, p99', {
        description: 'A checkpoint writes the memtable to the blob files and LevelDB.',
        query: quantile('matrixkv_storage_checkpoint_seconds', P99),
        unit: 's',
      }),
      nodeGraph('Write stalls', {
        description: 'The share of time in which writes waited for a checkpoint.',
        query: rate('matrixkv_storage_write_stall_seconds_total', PER_NODE),
        unit: 'percentunit',
      }),
      nodeGraph('Level-0 files', {
        description: 'LevelDB slows writes down at 8 files and stops them at 12.',
        query: sum('matrixkv_storage_files_level0', PER_NODE),
      }),
      graph('Level-0 stalls', {
        description: 'LevelDB writes that were delayed or stopped because compaction is behind.',
        queries: { '{{kind}}': rate('matrixkv_storage_level0_stalls_total', { by: 'kind' }) },
        unit: 'ops',
        colors: { slowdown: 'orange', stop: 'red' },
      }),
    ],
  ];
}

function space(): Lines {
  const live = sum('matrixkv_storage_blob_live_bytes');
  return [
    [
      nodeGraph('Disk usage', {
        description: 'Of the whole volume. By default a node rejects new data at 90 %.',
        query: diskUsage(),
        unit: 'percentunit',
      }),
      nodeGraph('Database size', {
        description: 'The approximate size of the database on disk.',
        query: sum('matrixkv_storage_bytes', PER_NODE),
        unit: 'bytes',
      }),
      graph('LevelDB levels', {
        description: 'The size of the table files of each level, in whole MiB per node.',
        queries: { 'level {{level}}': sum('matrixkv_storage_level_bytes', { by: 'level' }) },
        unit: 'bytes',
        isStacked: true,
      }),
      graph('Blob files', {
        description: 'They hold values of 2 KiB and more. Garbage awaits collection.',
        queries: { live, garbage: `${sum('matrixkv_storage_blob_bytes')} - ${live}` },
        unit: 'bytes',
        isStacked: true,
        colors: { live: 'blue', garbage: 'orange' },
      }),
    ],
  ];
}
