// A store that serves keys without routing, as the tests of one or a few stores need it.

import assert from 'node:assert/strict';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import type { ShardKind } from '../../../src/node/core/shard/model/state-machine.ts';
import { Store, type StoreOptions } from '../../../src/node/core/store/store.ts';
import { KvLeader } from '../../../src/node/features/kv/leader/kv-leader.ts';
import { shardKinds } from '../../../src/node/wiring/shard-kinds.ts';

export type KvStoreOptions = Omit<StoreOptions, 'kindOf' | 'runsProphet'> & {
  readonly capacityBytes: number;
  /** Gives some shards another kind. */
  readonly kindOf?: ((meta: ShardMeta) => ShardKind | undefined) | undefined;
};

export function kvStore(options: KvStoreOptions): { store: Store; kv: KvLeader } {
  const kinds = shardKinds(options.clock);
  const store = new Store({
    ...options,
    kindOf: (meta) => options.kindOf?.(meta) ?? kinds.kindOf(meta),
    runsProphet: true,
  });
  const kv = new KvLeader({
    store,
    kind: kinds.kv,
    capacityBytes: options.capacityBytes,
    awaitsRestore: false,
    isBackingUp: () => false,
    isCrowded: () => false,
  });
  store.addService(kv);
  return { store, kv };
}

/** Starts a split of a shard that this store leads, and does not wait for it. */
export function startSplit(
  { kv }: { kv: KvLeader },
  keys: readonly Uint8Array[],
  shardId = 1,
): void {
  const replica = kv.shards.get(shardId);
  assert.ok(replica?.isLeader, `The store does not lead shard ${shardId}`);
  void kv.splitter.splitAt(replica, keys, 'A test requested it');
}
