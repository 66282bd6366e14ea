// Lists, creates, drops and gives up the shards of keyspaces, on the node that an administrator has
// called. Prophet's catalog decides (ADR 0072).

import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { sleep } from '../../../../lib/kernel/clock.ts';
import { NO_ID } from '../../../../lib/kernel/ids.ts';
import { toShard } from '../../../../lib/wire/protobuf/shard-codec.ts';
import { ignoreCallFailure } from '../../../core/routing/fan-out.ts';
import { NEW_CONF_VERSION, type ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import type { Store } from '../../../core/store/store.ts';
import type { PeerAccess } from '../../../prophet/client/address-book.ts';
import type { ProphetService } from '../../../prophet/client/prophet-calls.ts';
import type { CatalogEntry } from '../../../prophet/protocol.ts';
import type { CatalogLink } from '../catalog/catalog-link.ts';
import { etcdError, ignoreNotFound } from '../etcd-error.ts';
import { isGone } from '../state/lifecycle.ts';
import type { KeyspaceContext, KeyspaceRouter } from './keyspace-router.ts';
import { clockFloor } from './revision-floor.ts';

export interface KeyspaceShardsOptions extends PeerAccess {
  readonly router: KeyspaceRouter;
  readonly prophet: ProphetService;
  readonly store: Pick<Store, 'storeId'>;
  readonly catalog: Pick<CatalogLink, 'createReplica'>;
}

/** Prophet learns of a split with the store's next heartbeat. */
const POLL_MS = 25;

export class KeyspaceShards {
  readonly #options: KeyspaceShardsOptions;

  constructor(options: KeyspaceShardsOptions) {
    this.#options = options;
  }

  /** Lists the shards by keyspace name, including vacant ones. */
  async list(context: KeyspaceContext): Promise<readonly CatalogEntry[]> {
    return (await this.#options.prophet.listKeyspaces({}, context.deadline)).keyspaces;
  }

  /** Whether a keyspace of this name has ever been deleted or given up. */
  async wasDropped({ keyspace: name, deadline }: KeyspaceContext): Promise<boolean> {
    return (await this.#options.prophet.lastRevision({ name }, deadline)).revision > 0;
  }

  /** Gives the keyspace a shard, unless it has one. */
  async create(context: KeyspaceContext): Promise<void> {
    const { clock, prophet, addressBook, router } = this.#options;
    const { keyspace: name, deadline, signal } = context;
    for (;;) {
      const lost = addressBook.stores.filter(({ address }) => addressBook.isLost(address));
      const request = { name, lostStoreIds: lost.map(({ id }) => id) };
      const { shard } = await prophet.placeKeyspace(request, deadline);
      if (keyspaceOf(shard) === name) return this.#announce(shard, deadline);
      // Split first if this is the first keyspace, or if an old, wide shard covers the name.
      await router.split(context).catch(ignoreNotFound);
      await sleep(clock, POLL_MS, signal);
    }
  }

  /**
   * Returns when Prophet has dropped the shard of a deleted keyspace, or the name is in use again.
   * Until then only the shard knows of the deletion, and it may lose its quorum.
   */
  async drop(context: KeyspaceContext): Promise<void> {
    const { clock, router } = this.#options;
    let deletedId: number | undefined;
    for (;;) {
      // A retired shard responds to nothing, so only Prophet can report its keyspace as missing.
      const { value } = (await router.describe(context).catch(ignoreNotFound)) ?? {};
      if (value?.name !== context.keyspace || !value.state || !isGone(value.state)) return;
      deletedId ??= value.shardId;
      if (value.shardId !== deletedId) return;
      const retired = router.command({ case: 'retire', value: value.state.revision }, context);
      await retired.catch(ignoreNotFound).catch(ignoreCallFailure);
      await sleep(clock, POLL_MS, context.signal);
    }
  }

  async giveUp(context: KeyspaceContext): Promise<void> {
    const { clock, prophet } = this.#options;
    const { keyspace: name, deadline } = context;
    const { keyspaces } = await prophet.listKeyspaces({}, deadline);
    const { shardId = NO_ID } = keyspaces.find((one) => one.name === name) ?? {};
    if (shardId === NO_ID) throw etcdError('keyspaceNotFound', name);
    await prophet.giveUpKeyspace({ name, shardId, revisionFloor: clockFloor(clock) }, deadline);
  }

  /** A store that misses this call learns of the shard from its next heartbeat. */
  #announce(shard: ShardMeta, deadline: number): void {
    const { transport, addressBook, store, catalog } = this.#options;
    if (shard.epoch.confVersion !== NEW_CONF_VERSION) return;
    const request = { case: 'createReplica', value: { shard: toShard(shard) } } as const;
    for (const { storeId: toStoreId } of shard.replicas) {
      const address = addressBook.addressOf(toStoreId);
      if (toStoreId === store.storeId) catalog.createReplica(shard).catch(ignoreCallFailure);
      else if (address !== undefined)
        transport.call(address, { request }, { toStoreId, deadline }).catch(ignoreCallFailure);
    }
  }
}
