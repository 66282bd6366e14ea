// The servers of many tenants: keyspaces on one cluster, or one etcd for each.

import { must } from '../../../src/lib/kernel/assert.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { readMetrics } from '../../harness/node-figures.ts';
import { MEMBERS, type RunningSystem } from '../../systems/bench-system.ts';
import type { BuiltEtcd } from '../../systems/etcd.ts';
import { createKeyspace, startMembers } from '../../systems/matrixkv.ts';
import type { Tenant } from './generators.ts';

/** The fsyncs that one count of each metric stands for. */
const FSYNCS = {
  matrixkv: {
    matrixkv_storage_wal_fsync_seconds_count: 1,
    matrixkv_storage_checkpoint_seconds_count: 1,
  },
  // bbolt syncs the data pages, and then the meta page.
  etcd: {
    etcd_disk_wal_fsync_duration_seconds_count: 1,
    etcd_disk_backend_commit_duration_seconds_count: 2,
  },
} as const;

export interface Hosts {
  readonly tenants: readonly Tenant[];
  readonly pids: readonly number[];
  /** The sum over all servers since they started. */
  readFsyncs(): Promise<number>;
  close(): Promise<void>;
}

export async function hostInKeyspaces(count: number): Promise<Hosts> {
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS });
  const { pids, close } = await startMembers(nodes);
  const endpoints = nodes.urls();
  const tenants = Array.from({ length: count }, (_, at) => ({ endpoints, keyspace: nameOf(at) }));
  try {
    for (const { keyspace } of tenants) await createKeyspace(nodes, keyspace);
  } catch (error) {
    await close();
    throw error;
  }
  return { tenants, pids, readFsyncs: () => readFsyncs(endpoints, FSYNCS.matrixkv), close };
}

export async function hostInEtcds(
  count: number,
  { etcd, stop }: { readonly etcd: BuiltEtcd; readonly stop: AbortSignal },
): Promise<Hosts> {
  const clusters: RunningSystem[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(clusters.map((cluster) => cluster.close()));
  };
  try {
    while (clusters.length < count) {
      stop.throwIfAborted();
      clusters.push(await etcd.start());
    }
  } catch (error) {
    await close();
    throw error;
  }
  const urls = clusters.flatMap(({ endpoints }) => endpoints);
  return {
    tenants: clusters.map(({ endpoints }, at) => ({ endpoints, keyspace: nameOf(at) })),
    pids: clusters.flatMap(({ pids }) => pids),
    readFsyncs: () => readFsyncs(urls, FSYNCS.etcd),
    close,
  };
}

function nameOf(index: number): string {
  return `tenant-${index}`;
}

async function readFsyncs(
  urls: readonly string[],
  weights: Readonly<Record<string, number>>,
): Promise<number> {
  let fsyncs = 0;
  for (const metrics of await Promise.all(urls.map(readMetrics))) {
    for (const [name, weight] of Object.entries(weights))
      fsyncs += weight * must(metrics.get(name), `A server reports ${name}`);
  }
  return fsyncs;
}
