// Lets a local cluster compare its replicas continuously, and checks the hashes of each shard.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readShards } from '../../harness/cluster-views.ts';
import type { LocalCluster } from '../../harness/local-cluster.ts';
import { until } from '../../harness/until.ts';

function fileOf(cluster: LocalCluster): string {
  return join(cluster.directory, '..', 'hashes');
}

/** Must precede the start. */
export function recordHashes(cluster: LocalCluster): void {
  writeFileSync(fileOf(cluster), '');
  Object.assign(cluster.environment, {
    NODE_OPTIONS: `--import=${import.meta.resolve('./record-hashes.ts')}`,
    HASHES_FILE: fileOf(cluster),
    MATRIXKV_HASH_CHECK_INTERVAL: '5s',
  });
}

/**
 * Waits until all three replicas of each shard have hashed the same index. The wide shard of a
 * keyspace must first become narrow, or be dropped.
 */
export async function assertEqualHashes(cluster: LocalCluster): Promise<void> {
  const different = new Set<string>();
  await until({ what: 'all shards are compared', withinMs: 90_000 }, async () => {
    const lines = new Set(readFileSync(fileOf(cluster), 'utf8').split('\n').slice(0, -1));
    const reports = [...lines].map((line) => line.split(' '));
    const compared = new Set<number>();
    for (const [check, same] of Map.groupBy(reports, ([shard, index]) => `${shard} at ${index}`)) {
      if (new Set(same.map(([, , hash]) => hash)).size > 1) different.add(check);
      const final = same.filter(([, , , shape]) => shape === 'final');
      if (final.length === 3) compared.add(Number.parseInt(check, 10));
    }
    if (different.size > 0) return '';
    const ids = (await readShards(cluster.url(0))).map(({ id }) => id);
    return ids.filter((id) => !compared.has(id)).join(', ');
  });
  assert.deepEqual([...different], [], `The replicas differ in shard ${[...different]}`);
  for (const node of [0, 1, 2]) {
    const metrics = await (await fetch(`${cluster.url(node)}/metrics`)).text();
    assert.match(metrics, /^matrixkv_store_quarantined(\{.*\})? 0$/m);
    assert.doesNotMatch(metrics, /^matrixkv_store_quarantined_total(\{.*\})? [1-9]/m);
  }
}
