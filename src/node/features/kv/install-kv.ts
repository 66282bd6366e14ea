// Adds the key-value store to a node: its service on the store, its operations on the router, and
// the job that merges shards.

import type { Cluster } from '../../core/routing/cluster.ts';
import type { Router } from '../../core/routing/router.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { Store } from '../../core/store/store.ts';
import { KvRouter } from './client/kv-router.ts';
import { READ_LEASES } from './inspection/read-leases.ts';
import { KEY_OPERATIONS } from './keys/key-operations.ts';
import { KvLeader, type KvLeaderOptions } from './leader/kv-leader.ts';
import { pinCaller } from './reads/pin-calls.ts';
import { READ_OPERATIONS } from './reads/read-operations.ts';
import { Merger, type MergerOptions } from './resizing/merger.ts';
import { SPLIT } from './resizing/split-operation.ts';
import { TRANSACT } from './transactions/transact-operation.ts';
import { WATCH_OPERATIONS } from './watch/history-operations.ts';

export interface KvOptions {
  readonly store: Store;
  readonly router: Router;
  readonly leader: Omit<KvLeaderOptions, 'store' | 'routing'>;
  readonly merger: Pick<
    MergerOptions,
    'mergeAfterMs' | 'mergedBytesMax' | 'rateOf' | 'stale' | 'onFatal'
  >;
}

export interface InstalledKv {
  readonly router: KvRouter;
  readonly leader: KvLeader;
  /** The caller starts it once the store is registered. */
  readonly merger: Merger;
}

export function installKv(cluster: Cluster, options: KvOptions): InstalledKv {
  const { clock, random, observer, clusterId } = cluster;
  const { store, router: core } = options;
  const { operations } = core;
  const callPins = pinCaller(cluster, () => leader.pins);
  const router = new KvRouter({ clock, random, observer, clusterId, router: core, callPins });
  const { resolver, leases, priority } = router;
  const known = (key: Uint8Array): ShardMeta | undefined => core.known(key);
  const routing = { resolver, leases, priority, known };
  const leader: KvLeader = new KvLeader({ ...options.leader, store, routing });
  const { shards, splitter, writes, histories, merges, limits, collector, holds } = leader;
  store.addService(leader);

  operations.add(leader, KEY_OPERATIONS);
  operations.add({ priority, collector, holds }, READ_OPERATIONS);
  operations.add({ priority, writes }, [TRANSACT]);
  operations.add({ shards, engine: store.context.engine }, [READ_LEASES]);
  operations.add(histories, WATCH_OPERATIONS);
  operations.add({ clock, shards, splitter }, [SPLIT]);

  const merger = new Merger({
    ...cluster,
    ...options.merger,
    merges,
    splitter,
    historyMs: limits.historyMs,
    send: (command, deadline) => router.propose(command, { deadline }),
  });
  return { router, leader, merger };
}
