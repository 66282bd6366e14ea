// Adds the key-value store to a node: its service on the store, its operations on the router, and
// the job that merges shards.

import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { KvRouter, type KvRouterOptions } from './client/kv-router.ts';
import { READ_LEASES } from './inspection/read-leases.ts';
import { KEY_OPERATIONS } from './keys/key-operations.ts';
import { KvLeader, type KvLeaderOptions } from './leader/kv-leader.ts';
import { type PinCallOptions, pinCaller } from './reads/pin-calls.ts';
import { READ_OPERATIONS } from './reads/read-operations.ts';
import { Merger, type MergerOptions } from './resizing/merger.ts';
import { SPLIT } from './resizing/split-operation.ts';
import { TRANSACT } from './transactions/transact-operation.ts';
import { WATCH_OPERATIONS } from './watch/history-operations.ts';

export interface KvOptions
  extends Omit<KvRouterOptions, 'callPins'>,
    PinCallOptions,
    Omit<KvLeaderOptions, 'routing'>,
    Omit<MergerOptions, 'merges' | 'splitter' | 'historyMs' | 'send'> {}

export interface InstalledKv {
  readonly router: KvRouter;
  readonly leader: KvLeader;
  /** The caller starts it once the store is registered. */
  readonly merger: Merger;
}

export function installKv(options: KvOptions): InstalledKv {
  const {
    clock,
    store,
    router: { operations },
  } = options;
  const callPins = pinCaller(options, () => leader.pins);
  const router = new KvRouter({ ...options, callPins });
  const { resolver, leases, priority } = router;
  const known = (key: Uint8Array): ShardMeta | undefined => options.router.known(key);
  const leader: KvLeader = new KvLeader({
    ...options,
    routing: { resolver, leases, priority, known },
  });
  const { shards, splitter, writes, histories, merges, limits, collector, holds } = leader;
  store.addService(leader);

  operations.add(leader, KEY_OPERATIONS);
  operations.add({ priority, collector, holds }, READ_OPERATIONS);
  operations.add({ priority, writes }, [TRANSACT]);
  operations.add({ shards, engine: store.context.engine }, [READ_LEASES]);
  operations.add(histories, WATCH_OPERATIONS);
  operations.add({ clock, shards, splitter }, [SPLIT]);

  const merger = new Merger({
    ...options,
    merges,
    splitter,
    historyMs: limits.historyMs,
    send: (command, deadline) => router.propose(command, { deadline }),
  });
  return { router, leader, merger };
}
