// Finds local replicas that their Raft group has removed. A replica that was offline during its
// removal receives no further messages, and a quarantined replica does not apply its own removal.
// The store therefore queries the group's members, and destroys the replica only if a member's own
// configuration proves the removal. Prophet only supplies the stores to query: its view never
// causes a deletion (lesson 9). For a merged shard, a replica of its successor gives the proof.

import { EMPTY, equalBytes, isEmptyRange, type KeyRange } from '../../../lib/kernel/bytes.ts';
import { every, type Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import {
  NO_ID,
  PROPHET_SHARD,
  type ReplicaId,
  type ShardId,
  type StoreId,
} from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import { NO_KEYS, type ShardMeta, supersedes } from '../../core/shard/model/shard-meta.ts';
import type { LocalStore, QuarantinedShard } from '../../core/store/local-store.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';
import { readShard } from '../../prophet/client/prophet-codec.ts';
import { PROBE_TIMEOUT_MS, type ProbeOptions, probeReplica } from './replica-probe.ts';

export interface StaleReplicasOptions extends ProbeOptions {
  readonly observer: Observer;
  readonly localStore: () => LocalStore | undefined;
  readonly prophet: Pick<ProphetService, 'routes'>;
}

type Suspect = Pick<QuarantinedShard, 'meta' | 'replicaId'>;

interface Proof {
  readonly meta: ShardMeta;
  /** Whether `meta` comes from a replica, and not from a tombstone. */
  readonly isLive: boolean;
}

/** A replica without a leader for this long is checked. No election takes that long. */
const LEADERLESS_MS = 5000;
const SCAN_MS = 5000;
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

  async #probeMembers(store: LocalStore, { meta, replicaId }: Suspect): Promise<void> {
    const isRangeLost = replicaId === NO_ID || isEmptyRange(meta);
    const routes = await this.#routesIn(isRangeLost ? { start: EMPTY, end: EMPTY } : meta);
    const own = routes.filter(({ id }) => id === meta.id);
    const ask = (
      shardId: ShardId,
      listed: readonly ShardMeta[],
    ): Promise<(Proof | undefined)[]> => {
      const stores = new Set(
        listed.flatMap(({ replicas }) => replicas.map(({ storeId }) => storeId)),
      );
      stores.delete(store.storeId);
      return Promise.all([...stores].map((id) => this.#probe(id, { shardId, replicaId })));
    };
    // A merged shard has no group that could identify the replica, but other stores know its end.
    const lost = isRangeLost && own.length === 0 ? upToEnd(await ask(meta.id, routes)) : undefined;
    const successor = routes.find((route) => supersedes(route, lost ?? meta));
    if (successor !== undefined) {
      for (const proof of await ask(successor.id, [successor])) {
        // A tombstone can combine an old range with a new epoch.
        if (proof?.isLive === true) store.acceptSuccessor(proof.meta, lost);
      }
      return;
    }
    for (const proof of await ask(meta.id, [meta, ...own])) {
      if (proof !== undefined) store.acceptProof(proof.meta);
    }
  }

  /** Fetches all routes, because after a split the original shard is the last in its old range. */
  async #routesIn({ start, end }: KeyRange): Promise<readonly ShardMeta[]> {
    const { prophet, clock } = this.#options;
    try {
      const { routes } = await prophet.routes(
        { start, end, limit: 0 },
        clock.now() + PROBE_TIMEOUT_MS,
      );
      return routes.map(({ shard }) => shard);
    } catch (error) {
      this.#logFailure(error, 'Failed to fetch the replicas of a shard from Prophet');
      return [];
    }
  }

  async #probe(
    storeId: StoreId,
    request: { readonly shardId: ShardId; readonly replicaId: ReplicaId },
  ): Promise<Proof | undefined> {
    try {
      const { shard, durableGeneration } = await probeReplica(this.#options, storeId, request);
      if (shard?.id !== request.shardId) return undefined;
      return { meta: readShard(shard), isLive: durableGeneration > 0 };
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

/** The proven shard, extended to all keys before its end, because only the end never changes. */
function upToEnd(proofs: readonly (Proof | undefined)[]): ShardMeta | undefined {
  const proof = proofs.find((one) => one !== undefined && !equalBytes(one.meta.end, NO_KEYS.end));
  return proof && { ...proof.meta, start: EMPTY };
}

function quarantinedShard(store: LocalStore | undefined, shardId: ShardId): Suspect | undefined {
  return store?.quarantined().find(({ meta }) => meta.id === shardId);
}
