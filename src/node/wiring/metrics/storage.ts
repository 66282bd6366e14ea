// The metrics of the WAL, LevelDB, the blob files and their volume.

import type { MetricTable } from '../../../lib/telemetry/metric-table.ts';
import { FINE_SECONDS, SECONDS } from './buckets.ts';

const LEVELS = ['0', '1', '2', '3', '4', '5', '6'];

export const STORAGE_METRICS: MetricTable = {
  matrixkv_storage_wal_fsync_seconds: {
    type: 'histogram',
    help: 'Latency of writing one record to the WAL and syncing it.',
    buckets: FINE_SECONDS,
  },
  matrixkv_storage_wal_written_bytes_total: {
    type: 'counter',
    help: 'Bytes of records appended to the WAL.',
  },
  matrixkv_storage_wal_bytes: {
    type: 'gauge',
    help: 'Size of the WAL segments that are in use.',
  },
  matrixkv_storage_checkpoint_seconds: {
    type: 'histogram',
    help: 'Duration of a checkpoint, which writes the memtable to the blob files and LevelDB.',
    buckets: SECONDS,
  },
  matrixkv_storage_write_stall_seconds_total: {
    type: 'counter',
    help: 'Time that writes waited for a checkpoint because the memtables or the WAL were full.',
  },
  matrixkv_storage_level0_stalls_total: {
    type: 'counter',
    help: 'LevelDB writes that began with enough files at level 0 to be delayed (slowdown, 8 files) or to wait for a compaction (stop, 12 files).',
    labels: { kind: ['slowdown', 'stop'] },
  },
  matrixkv_storage_files_level0: {
    type: 'gauge',
    help: 'Number of LevelDB files at level 0. Writes slow down at 8 and stall at 12.',
  },
  matrixkv_storage_level_files: {
    type: 'gauge',
    help: 'Number of LevelDB table files, by level.',
    labels: { level: LEVELS },
  },
  matrixkv_storage_level_bytes: {
    type: 'gauge',
    help: 'Size of the LevelDB table files by level, rounded to whole MiB.',
    labels: { level: LEVELS },
  },
  matrixkv_storage_blob_bytes: {
    type: 'gauge',
    help: 'Size of the blob files, which hold values of 2 KiB and more.',
  },
  matrixkv_storage_blob_live_bytes: {
    type: 'gauge',
    help: 'Bytes in the blob files that are still referenced. The rest is garbage that awaits collection.',
  },
  matrixkv_storage_bytes: {
    type: 'gauge',
    help: 'Approximate size of the database on this node.',
  },
  matrixkv_node_disk_capacity_bytes: {
    type: 'gauge',
    help: 'Capacity of the data volume that is available to this node.',
  },
  matrixkv_node_disk_free_bytes: {
    type: 'gauge',
    help: 'Free space on the data volume.',
  },
  matrixkv_node_disk_level: {
    type: 'gauge',
    help: 'Disk usage level: 0 roomy, 1 crowded (no new replicas), 2 full (only deletes), 3 exhausted (ballast released).',
  },
  matrixkv_node_ballast_bytes: {
    type: 'gauge',
    help: 'Size of the ballast file, which is released when the disk is exhausted; 0 after that.',
  },
};
