// A replica that slept through its own removal hears from nobody, and a damaged one takes no part
// in its own. It asks the members of its group, and only a member's own list of members may end it.
// Prophet is asked for one thing only: whom to ask; its knowledge, or its ignorance, destroys
// nothing (lesson 9).

import { type Clock, every, type Timer } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { PROPHET_SHARD, type ShardId, type StoreId } from '../../kernel/ids.ts';
import type { Observer } from '../../kernel/observer.ts';
import { fromErrorMessage } from '../../wire/protobuf/error-codec.ts';
import type { AddressBook } from '../cluster/address-book.ts';
import type { ProphetService } from '../cluster/prophet-calls.ts';
import { readShard } from '../cluster/prophet-codec.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { LocalStore, QuarantinedShard } from '../store/local-store.ts';
import type { Transport } from '../transport/transport.ts';

export interface StaleReplicasOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly localStore: () => LocalStore | undefined;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
  readonly prophet: Pick<ProphetService, 'routes'>;
}

type Suspect = Pick<QuarantinedShard, 'meta' | 'replicaId'>;

/** A group without leader for longer than any election takes. */
const LEADERLESS_MS = 5000;
const CONSISTENCY_CHECK_MS = 5000;
const CALL_TIMEOUT_MS = 1000;
/** Shards that wait to be asked about; beyond, the next patrol finds them again. */
const WAITING_MAX = 1000;

export class StaleReplicas {
  readonly #options: StaleReplicasOptions;
  readonly #waiting = new Set<ShardId>();
  #patrol: Timer | undefined;
  #isAsking = false;

  constructor(options: StaleReplicasOptions) {
    this.#options = options;
  }

  start(): void {
    this.#patrol ??= every(this.#options.clock, CONSISTENCY_CHECK_MS, () => this.#look());
  }

  close(): void {
    this.#patrol?.cancel();
    this.#waiting.clear();
  }

  /** There is reason to doubt that the replica here is still a member. */
  suspect(shardId: ShardId): void {
    if (this.#waiting.size >= WAITING_MAX) return;
    this.#waiting.add(shardId);
    void this.#askAll();
  }

  #look(): void {
    const store = this.#options.localStore();
    for (const { meta, leaderlessMs } of store?.shards() ?? []) {
      if (leaderlessMs > LEADERLESS_MS) this.suspect(meta.id);
    }
    for (const { meta } of store?.quarantined() ?? []) {
      // A member of Prophet learns of its removal from the membership.
      if (meta.id !== PROPHET_SHARD) this.suspect(meta.id);
    }
  }

  /** One shard after the other: there is no hurry, and a whole cluster may be without leaders. */
  async #askAll(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    for (const shardId of this.#waiting) {
      const store = this.#options.localStore();
      const shard = store?.shard(shardId) ?? damaged(store, shardId);
      if (store !== undefined && shard !== undefined) await this.#askMembers(store, shard);
      this.#waiting.delete(shardId);
    }
    this.#isAsking = false;
  }

  async #askMembers(store: LocalStore, shard: Suspect): Promise<void> {
    const stores = await this.#whomToAsk(shard);
    stores.delete(store.storeId);
    const proofs = await Promise.all([...stores].map((storeId) => this.#ask(storeId, shard)));
    for (const proof of proofs) {
      if (proof?.id !== shard.meta.id) continue;
      store.acceptProof(proof);
    }
  }

  async #whomToAsk({ meta }: Suspect): Promise<Set<StoreId>> {
    const { prophet, clock } = this.#options;
    const stores = new Set(meta.replicas.map(({ storeId }) => storeId));
    try {
      // All of them: of a range that was split since, the shard itself is the last route.
      const request = { start: meta.start, end: meta.end, limit: 0 };
      const { routes } = await prophet.routes(request, clock.now() + CALL_TIMEOUT_MS);
      for (const { shard } of routes) {
        if (shard.id !== meta.id) continue;
        for (const { storeId } of shard.replicas) stores.add(storeId);
      }
    } catch (error) {
      this.#tell(error, 'Prophet was asked in vain for the members of a shard');
    }
    return stores;
  }

  async #ask(storeId: StoreId, shard: Suspect): Promise<ShardMeta | undefined> {
    const { transport, addressBook, clock } = this.#options;
    const address = addressBook.addressOf(storeId);
    if (address === undefined) return undefined;
    const value = { shardId: shard.meta.id, replicaId: shard.replicaId };
    const question = { request: { case: 'probeReplica', value } } as const;
    try {
      const deadline = clock.now() + CALL_TIMEOUT_MS;
      const { response } = await transport.call(address, question, {
        toStoreId: storeId,
        deadline,
      });
      if (response.case === 'error') throw fromErrorMessage(response.value);
      const proof = response.case === 'probeReplica' ? response.value.shard : undefined;
      return proof === undefined ? undefined : readShard(proof);
    } catch (error) {
      this.#tell(error, 'A member of a shard was asked in vain');
      return undefined;
    }
  }

  /** Nobody answering is what this is about; it is asked again with the next patrol. */
  #tell(error: unknown, message: string): void {
    if (!(error instanceof MatrixError)) throw error;
    this.#options.observer.log.debug({ error }, message);
  }
}

function damaged(store: LocalStore | undefined, shardId: ShardId): Suspect | undefined {
  return store?.quarantined().find(({ meta }) => meta.id === shardId);
}
