// A `NodeCluster` on which tests take and read cluster snapshots. It can hold back the peer calls
// of one phase, so that a test can act in the middle of an attempt.

import { decodeEntries } from '../../../src/lib/backup/api/entries.ts';
import type {
  ClusterSnapshot,
  ClusterSnapshotRequest,
  ClusterSnapshotShard,
} from '../../../src/lib/backup/api/snapshot-service.ts';
import { keyAfter, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import type { BackupRequest } from '../../../src/lib/wire/gen/matrixkv/v1/backup_pb.ts';
import type { Wire } from '../../../src/node/core/transport/wire-port.ts';
import type { ShardView } from '../../../src/node/features/admin/admin-service.ts';
import { interceptingWire } from './intercepting-wire.ts';
import { NodeCluster, type NodeClusterOptions } from './node-cluster.ts';

export type Content = Record<string, string>;

type Phase = BackupRequest['call']['case'];

interface Interference {
  heldPhase: Phase;
  /** Each function sends one call that was held back. */
  readonly held: (() => void)[];
}

const TIMEOUT_MS = 30_000;

export class SnapshotCluster {
  readonly nodes: NodeCluster;
  readonly interference: Interference;

  private constructor(nodes: NodeCluster, interference: Interference) {
    this.nodes = nodes;
    this.interference = interference;
  }

  /** Writes each key with the value `0`, and gives it a shard of its own. */
  static async start(
    keys: readonly string[],
    options: NodeClusterOptions & { readonly nodes?: number } = {},
  ): Promise<SnapshotCluster> {
    const interference: Interference = { heldPhase: undefined, held: [] };
    const wireOf = (wire: Wire): Wire => interferingWire(wire, interference);
    const nodes = await NodeCluster.start(options.nodes ?? 3, { ...options, wireOf });
    const cluster = new SnapshotCluster(nodes, interference);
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
  begin(name = 'n1', request: Partial<ClusterSnapshotRequest> = {}): Promise<ClusterSnapshot> {
    const { node, context } = this.at(name);
    const created = node.snapshots.create(
      { isPerShard: false, pauseMaxMs: 5000, ...request },
      context,
    );
    created.catch(() => {}); // The test awaits it later.
    return created;
  }

  /** Begins a snapshot on n1, and runs until it sends the calls of this phase to other nodes. */
  async beginUntil(phase: Phase, request: Partial<ClusterSnapshotRequest> = {}) {
    const { interference } = this;
    interference.heldPhase = phase;
    const created = this.begin('n1', request);
    await this.nodes.until(() => interference.held.length > 0, `the ${phase} calls are sent`);
    const proceed = (): Promise<ClusterSnapshot> => {
      this.sendHeldCalls();
      return this.nodes.settle(created);
    };
    return { proceed };
  }

  sendHeldCalls(): void {
    this.interference.heldPhase = undefined;
    for (const send of this.interference.held.splice(0)) send();
  }

  /** The simulated time that a promise takes to settle. */
  async millisecondsOf(promise: Promise<unknown>): Promise<number> {
    const startedAt = this.nodes.scheduler.now();
    await this.nodes.settle(promise);
    return this.nodes.scheduler.now() - startedAt;
  }

  isolate(name: string): void {
    this.nodes.isCut = ({ from, to }) => (from === name) !== (to === name);
  }

  split(key: string): Promise<unknown> {
    const { node, context } = this.at('n1');
    return node.admin.split(utf8(key), context);
  }

  put(key: string, value: string, name = 'n1'): Promise<unknown> {
    const { node, context } = this.at(name);
    return node.kv.put({ key: utf8(key), value: utf8(value) }, context);
  }

  create(name = 'n1', request: Partial<ClusterSnapshotRequest> = {}): Promise<ClusterSnapshot> {
    return this.nodes.settle(this.begin(name, request));
  }

  release({ id }: ClusterSnapshot, name = 'n1'): Promise<void> {
    const { node, context } = this.at(name);
    return this.nodes.settle(node.snapshots.release(id, context));
  }

  /** Reads each shard from `storeId`, or else from its best store. */
  async content(
    { id, shards }: { readonly id: string; readonly shards: readonly ClusterSnapshotShard[] },
    { storeId: chosen, name = 'n1' }: { readonly storeId?: number; readonly name?: string } = {},
  ): Promise<Content> {
    const content: Content = {};
    for (const { shardId, start: first, storeIds } of shards) {
      const storeId = chosen ?? storeIds[0] ?? 0;
      for (let start = first, hasMore = true; hasMore;) {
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

  /** Repeats the transfers until all hold at once, because Prophet moves leaders too. */
  async leadAll(names: readonly string[]): Promise<void> {
    const wanted = names.map((name) => this.storeOf(name)).join();
    for (let round = 0; round < 20; round += 1) {
      for (const [position, name] of names.entries()) await this.lead(position, name);
      await this.nodes.run(200);
      const shards = await this.localShards();
      if (shards.map(({ leaderStoreId }) => leaderStoreId).join() === wanted) return;
    }
    throw new Error(`The leaders do not stay on ${names.join(', ')}`);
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

function interferingWire(wire: Wire, interference: Interference): Wire {
  return interceptingWire(wire, (call, { send }) => {
    const request = call.request?.request;
    if (request?.case !== 'backup') return [call];
    if (request.value.call?.case !== interference.heldPhase) return [call];
    interference.held.push(() => send(call));
    return [];
  });
}
