// Finds local replicas that their Raft group has removed. A replica that was offline during its
// removal receives no further messages, and a quarantined replica does not apply its own removal.
// The store therefore queries the group's members, and destroys the replica only if a member's own
// configuration proves the removal. Prophet only supplies the stores to query: its view never
// causes a deletion (lesson 9).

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

/** Longer than any election takes. */
const LEADERLESS_MS = 5000;
const SCAN_MS = 5000;
const CALL_TIMEOUT_MS = 1000;
/** The most shards that can be queued. A shard that does not fit is found by the next scan. */
const WAITING_MAX = 1000;

export class StaleReplicas {
  readonly #options: StaleReplicasOptions;
  readonly #waiting = new Set<ShardId>();
  #timer: Timer | undefined;
  #isProbing = false;

  constructor(options: StaleReplicasOptions) {
    this.#options = options;
  }

  start(): void {
    this.#timer ??= every(this.#options.clock, SCAN_MS, () => this.#scan());
  }

  close(): void {
    this.#timer?.cancel();
    this.#waiting.clear();
  }

  /** Queues a check of whether the local replica is still a member of its group. */
  suspect(shardId: ShardId): void {
    if (this.#waiting.size >= WAITING_MAX) return;
    this.#waiting.add(shardId);
    void this.#probeAll();
  }

  #scan(): void {
    const store = this.#options.localStore();
    for (const { meta, leaderlessMs } of store?.shards() ?? []) {
      if (leaderlessMs > LEADERLESS_MS) this.suspect(meta.id);
    }
    for (const { meta } of store?.quarantined() ?? []) {
      // A Prophet member learns of its removal from the membership.
      if (meta.id !== PROPHET_SHARD) this.suspect(meta.id);
    }
  }

  /** Checks one shard at a time, because this is not urgent and every shard may be leaderless. */
  async #probeAll(): Promise<void> {
    if (this.#isProbing) return;
    this.#isProbing = true;
    for (const shardId of this.#waiting) {
      const store = this.#options.localStore();
      const shard = store?.shard(shardId) ?? quarantinedShard(store, shardId);
      if (store !== undefined && shard !== undefined) await this.#probeMembers(store, shard);
      this.#waiting.delete(shardId);
    }
    this.#isProbing = false;
  }

  async #probeMembers(store: LocalStore, shard: Suspect): Promise<void> {
    const stores = await this.#storesToProbe(shard);
    stores.delete(store.storeId);
    const proofs = await Promise.all([...stores].map((storeId) => this.#probe(storeId, shard)));
    for (const proof of proofs) {
      if (proof?.id !== shard.meta.id) continue;
      store.acceptProof(proof);
    }
  }

  async #storesToProbe({ meta }: Suspect): Promise<Set<StoreId>> {
    const { prophet, clock } = this.#options;
    const stores = new Set(meta.replicas.map(({ storeId }) => storeId));
    try {
      // Fetch all routes, because after a split the original shard is the last in its old range.
      const request = { start: meta.start, end: meta.end, limit: 0 };
      const { routes } = await prophet.routes(request, clock.now() + CALL_TIMEOUT_MS);
      for (const { shard } of routes) {
        if (shard.id !== meta.id) continue;
        for (const { storeId } of shard.replicas) stores.add(storeId);
      }
    } catch (error) {
      this.#logFailure(error, 'Failed to fetch the replicas of a shard from Prophet');
    }
    return stores;
  }

  async #probe(storeId: StoreId, shard: Suspect): Promise<ShardMeta | undefined> {
    const { transport, addressBook, clock } = this.#options;
    const address = addressBook.addressOf(storeId);
    if (address === undefined) return undefined;
    const value = { shardId: shard.meta.id, replicaId: shard.replicaId };
    const request = { request: { case: 'probeReplica', value } } as const;
    try {
      const deadline = clock.now() + CALL_TIMEOUT_MS;
      const { response } = await transport.call(address, request, {
        toStoreId: storeId,
        deadline,
      });
      if (response.case === 'error') throw fromErrorMessage(response.value);
      const proof = response.case === 'probeReplica' ? response.value.shard : undefined;
      return proof === undefined ? undefined : readShard(proof);
    } catch (error) {
      this.#logFailure(error, 'Failed to probe a replica of a shard');
      return undefined;
    }
  }

  /** Failed calls are expected here. The next scan retries. */
  #logFailure(error: unknown, message: string): void {
    if (!(error instanceof MatrixError)) throw error;
    this.#options.observer.log.debug({ error }, message);
  }
}

function quarantinedShard(store: LocalStore | undefined, shardId: ShardId): Suspect | undefined {
  return store?.quarantined().find(({ meta }) => meta.id === shardId);
}
