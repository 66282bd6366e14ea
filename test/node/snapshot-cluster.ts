// Helpers that take and read cluster snapshots on a `NodeCluster`.

import { decodeEntries } from '../../src/backup/api/entries.ts';
import type {
  ClusterSnapshot,
  SnapshotRequest,
  SnapshotShard,
} from '../../src/backup/api/snapshot-service.ts';
import { keyAfter, utf8, view } from '../../src/kernel/bytes.ts';
import type { ShardView } from '../../src/node/routing/services.ts';
import { NodeCluster, type NodeClusterOptions } from './node-cluster.ts';

export type Content = Record<string, string>;

const TIMEOUT_MS = 30_000;

export class SnapshotCluster {
  readonly nodes: NodeCluster;

  private constructor(nodes: NodeCluster) {
    this.nodes = nodes;
  }

  /** Writes each key with the value `0`, and gives it a shard of its own. */
  static async start(
    keys: readonly string[],
    options: NodeClusterOptions & { readonly nodes?: number } = {},
  ): Promise<SnapshotCluster> {
    const cluster = new SnapshotCluster(await NodeCluster.start(options.nodes ?? 3, options));
    for (const key of keys) await cluster.nodes.write('n1', key, '0');
    for (const key of keys.slice(1)) await cluster.nodes.settle(cluster.split(key));
    await cluster.nodes.run(500);
    return cluster;
  }

  /** A node, and the context of a call that starts now. */
  at(name: string) {
    const { node, clock } = this.nodes.member(name);
    return { node, context: { deadline: clock.now() + TIMEOUT_MS } };
  }

  /** Does not run the cluster, like `split` and `put`. */
  begin(name = 'n1', request: Partial<SnapshotRequest> = {}): Promise<ClusterSnapshot> {
    const { node, context } = this.at(name);
    const created = node.snapshots.create(
      { isPerShard: false, pauseMaxMs: 5000, ...request },
      context,
    );
    created.catch(() => {}); // The test awaits it later.
    return created;
  }

  split(key: string): Promise<unknown> {
    const { node, context } = this.at('n1');
    return node.admin.split(utf8(key), context);
  }

  put(key: string, value: string, name = 'n1'): Promise<unknown> {
    const { node, context } = this.at(name);
    return node.kv.put({ key: utf8(key), value: utf8(value) }, context);
  }

  create(name = 'n1', request: Partial<SnapshotRequest> = {}): Promise<ClusterSnapshot> {
    return this.nodes.settle(this.begin(name, request));
  }

  release({ id }: ClusterSnapshot, name = 'n1'): Promise<void> {
    const { node, context } = this.at(name);
    return this.nodes.settle(node.snapshots.release(id, context));
  }

  /** Reads each shard from `storeId`, or else from its best store. */
  async content(
    { id, shards }: { readonly id: string; readonly shards: readonly SnapshotShard[] },
    { storeId: chosen, name = 'n1' }: { readonly storeId?: number; readonly name?: string } = {},
  ): Promise<Content> {
    const content: Content = {};
    for (const { shardId, start: first, storeIds } of shards) {
      const storeId = chosen ?? storeIds[0] ?? 0;
      for (let start = first, hasMore = true; hasMore; ) {
        const { node, context } = this.at(name);
        const read = node.snapshots.read({ id, shardId, storeId, start }, context);
        const page = await this.nodes.settle(read);
        for (const { key, value } of decodeEntries(page.entries)) {
          content[view(key).toString()] = view(value).toString();
          start = keyAfter(key);
        }
        hasMore = page.hasMore;
      }
    }
    return content;
  }

  storeOf(name: string): number {
    return this.nodes.member(name).node.admin.storeId;
  }

  localShards(name = 'n1'): Promise<readonly ShardView[]> {
    const { node, context } = this.at(name);
    return this.nodes.settle(node.admin.shards({ isLocal: true }, context));
  }

  /** Moves the leadership of the shard at this position in key order. */
  async lead(position: number, name: string): Promise<void> {
    const storeId = this.storeOf(name);
    for (;;) {
      const shard = (await this.localShards(name))[position];
      if (shard === undefined || shard.leaderStoreId === storeId) return;
      const { node, context } = this.at(name);
      await this.nodes.settle(node.admin.transferLeader({ shardId: shard.id, storeId }, context));
      await this.nodes.run(20);
    }
  }
}
