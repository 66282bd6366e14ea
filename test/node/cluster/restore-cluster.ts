// A cluster in simulated time, with the calls of a restore in the form that tests need.

import assert from 'node:assert/strict';
import type { CallOptions } from '../../../src/lib/backup/api/call-options.ts';
import { encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import type { RestoreStatus } from '../../../src/lib/backup/api/restore-service.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { ShardView } from '../../../src/node/features/admin/admin-service.ts';
import { RESTORE } from '../../../src/node/features/backup/restore/restore-operation.ts';
import type { RestoreCall } from '../../../src/node/features/backup/restore/restore-requests.ts';
import type { ShardPhase } from '../../../src/node/features/kv/state/restore/restore-state.ts';
import type { Node } from '../../../src/node/wiring/node.ts';
import { NodeCluster, type NodeClusterOptions } from './node-cluster.ts';

export const BACKUP = 'backup-1';
export const FLOOR = 2 ** 47;

export type NodeCall<Result> = (node: Node, options: CallOptions) => Promise<Result>;

/** Each key has the value `value of KEY`. */
export function entriesOf(...keys: readonly string[]): Uint8Array {
  return encodeEntries(keys.map((key) => ({ key: utf8(key), value: utf8(`value of ${key}`) })));
}

export class RestoreCluster {
  readonly nodes: NodeCluster;

  private constructor(nodes: NodeCluster) {
    this.nodes = nodes;
  }

  static async start(nodes = 3, options: NodeClusterOptions = {}): Promise<RestoreCluster> {
    return new RestoreCluster(await NodeCluster.start(nodes, options));
  }

  /** Starts a call without advancing the time. */
  send<Result>(call: NodeCall<Result>, name = 'n1'): Promise<Result> {
    const { node, clock } = this.nodes.member(name);
    return call(node, { deadline: clock.now() + 30_000 });
  }

  call<Result>(call: NodeCall<Result>, name = 'n1'): Promise<Result> {
    return this.nodes.settle(this.send(call, name));
  }

  status(name = 'n1'): Promise<RestoreStatus> {
    return this.call(({ restore }, options) => restore.status(options), name);
  }

  begin(backupId = BACKUP, versionFloor = FLOOR): Promise<void> {
    return this.call(({ restore }, options) => restore.begin({ backupId, versionFloor }, options));
  }

  split(...keys: readonly string[]): Promise<void> {
    return this.call(({ restore }, options) => restore.split(BACKUP, keys.map(utf8), options));
  }

  load(entries: Uint8Array, name = 'n1'): Promise<void> {
    return this.call(({ restore }, options) => restore.load(BACKUP, entries, options), name);
  }

  finish(backupId = BACKUP): Promise<void> {
    return this.call(({ restore }, options) => restore.finish(backupId, options));
  }

  /** Runs a step on one shard only, as a coordinator does before it crashes. */
  async step(key: string, call: RestoreCall): Promise<ShardPhase> {
    const { state } = await this.call(({ router }, options) =>
      router.attempts(RESTORE, { key: utf8(key), call }, options).run(),
    );
    return state;
  }

  async count(name = 'n1'): Promise<number> {
    const all = { start: EMPTY, end: EMPTY };
    const result = await this.call(({ restore }, at) => restore.count(BACKUP, all, at), name);
    assert.equal(result.next, undefined);
    return result.count;
  }

  /** Splits as an administrator does, outside a restore. */
  async splitManually(...keys: readonly string[]): Promise<void> {
    for (const key of keys) await this.call(({ admin }, at) => admin.split(utf8(key), at));
  }

  /** The replicas of one node, in key order, once they have applied everything. */
  async shards(name = 'n1'): Promise<readonly ShardView[]> {
    await this.nodes.run(300);
    return this.call(({ admin }, options) => admin.shards({ isLocal: true }, options), name);
  }
}
