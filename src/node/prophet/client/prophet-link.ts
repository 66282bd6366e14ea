// Connects this node's store to Prophet. The store registers once per start. It then sends a
// heartbeat every second with its statistics and the shards that it leads, and executes the steps
// in each response. Every heartbeat follows a durable write, so a store with a failed disk never
// looks healthy (lesson 15).
//
// Reads and writes continue while Prophet is unreachable (lesson 21). If Prophet rejects the
// store's identity, the process exits (ADR 0008).

import { AssertionError } from '../../../lib/kernel/assert.ts';
import { type Clock, every, sleep, type Timer } from '../../../lib/kernel/clock.ts';
import type { DiskLevel } from '../../../lib/kernel/cluster/disk-level.ts';
import type { Start } from '../../../lib/kernel/cluster/incarnation.ts';
import { type ErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import { nextBackoffMs } from '../../../lib/retry/backoff.ts';
import { replicaOn, type ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { LocalStore, StoreStep } from '../../core/store/local-store.ts';
import type {
  DamagedReplica,
  RegisterStoreResponse,
  ShardStep,
  StoreDescriptor,
  StoreHeartbeatRequest,
  StoreHeartbeatResponse,
} from '../protocol.ts';
import type { AddressBook } from './address-book.ts';
import type { ProphetService } from './prophet-calls.ts';
import { type ReportBatch, ShardReports } from './shard-reports.ts';

/** The store-level statistics in a heartbeat. */
export interface StoreStats
  extends Pick<
    StoreHeartbeatRequest,
    'loads' | 'hasIdleCpu' | 'isCpuBound' | 'delayMs' | 'memoryBytes' | 'memoryAllowanceBytes'
  > {
  readonly capacityBytes: number;
  readonly freeBytes: number;
  readonly diskLevel: DiskLevel;
  readonly snapshotsSending: number;
  readonly snapshotsReceiving: number;
}

/** The state of the stores, as of the last heartbeat response. */
export type StoreUpdates = Pick<
  StoreHeartbeatResponse,
  'stores' | 'fullStoreIds' | 'isDraining' | 'splitParts' | 'splitObstacle'
>;

/** The incarnation and the disk that identify the store. See disk-identity/own-identity.ts. */
export interface LinkIdentity {
  /** The incarnation can change while the process runs. */
  readonly start: Start;
  /** Generated when the data directory is created, and stored in it. */
  readonly nonce: Uint8Array;
  /** Resolves once a new write is durable. Rejects if the disk fails. */
  probeDisk(): Promise<void>;
}

export interface ProphetLinkOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly prophet: ProphetService;
  readonly addressBook: AddressBook;
  /** Describes this store. Its id is NO_ID until Prophet assigns one. */
  readonly descriptor: StoreDescriptor;
  readonly identity: LinkIdentity;
  /** The highest cluster version that this node supports. */
  readonly supportedVersion: number;
  readonly measure: () => Promise<StoreStats>;
  readonly onStoreUpdates: (updates: StoreUpdates) => void;
  /** Called when the store must stop. The process exits. */
  readonly onFatal: (error: unknown) => void;
  readonly heartbeatMs?: number;
}

const HEARTBEAT_MS = 1000;
/** Changes within this delay are coalesced into one heartbeat. */
const COALESCE_MS = 50;
/**
 * Moving a replica takes several steps, and each arrives in a heartbeat response. After it accepts
 * a step, the store therefore uses this shorter interval for `BUSY_MS`.
 */
const BUSY_HEARTBEAT_MS = 150;
const BUSY_MS = 2000;
const COMPLETE_EVERY_MS = 10_000;
const CALL_TIMEOUT_MS = 3000;
/** The most corrupt replicas in one heartbeat. The rest are reported as these are replaced. */
const CORRUPT_MAX = 4096;
const FENCED: readonly ErrorCode[] = ['STORE_MISMATCH', 'STORE_REMOVED', 'LEFT_BEHIND'];
const REGISTER_PAUSE_MS = 100;
const REGISTER_PAUSE_MS_MAX = 2000;

export class ProphetLink {
  readonly #options: ProphetLinkOptions;
  readonly #reports = new ShardReports({ completeEveryMs: COMPLETE_EVERY_MS });
  #store: LocalStore | undefined;
  #timer: Timer | undefined;
  #soon: Timer | undefined;
  #busy: Timer | undefined;
  #busyUntil = Number.NEGATIVE_INFINITY;
  #isBeating = false;
  /** True if something changed while a heartbeat was in flight. */
  #hasChanges = false;
  #isDisconnected = false;
  #isClosed = false;
  #prophetTerm = 0;
  /** The last list of stores that Prophet sent, and its revision in `#prophetTerm`. */
  #stores: StoreUpdates['stores'] = [];
  #storesRevision = 0;
  /** The incarnation that Prophet has registered. */
  #registered: number | undefined;

  constructor(options: ProphetLinkOptions) {
    this.#options = options;
  }

  /**
   * Registers the store, and retries until Prophet responds. Idempotent: the same disk gets the
   * same id. Rejects with one of the `FENCED` codes if the store must not run, and with UNAVAILABLE
   * if the link closes first.
   */
  async register(): Promise<RegisterStoreResponse> {
    const { clock, random, observer } = this.#options;
    for (let round = 0; !this.#isClosed; round += 1) {
      try {
        const { descriptor, identity } = this.#options;
        return await this.#registerOnce(descriptor.id, identity.start);
      } catch (error) {
        if (!(error instanceof MatrixError) || error.retry === 'no') throw error;
        observer.log.warn({ error }, 'Failed to register with Prophet; retrying');
      }
      const backoff = { firstMs: REGISTER_PAUSE_MS, maxMs: REGISTER_PAUSE_MS_MAX, round };
      await sleep(clock, nextBackoffMs(random, backoff));
    }
    throw new MatrixError('UNAVAILABLE', 'This node is shutting down');
  }

  async #registerOnce(id: StoreId, start: Start): Promise<RegisterStoreResponse> {
    const { clock, prophet, descriptor, identity } = this.#options;
    const { incarnation, earlier } = start;
    const store = { ...descriptor, id };
    const request = { store, incarnation, nonce: identity.nonce, earlierIncarnations: earlier };
    const result = await prophet.registerStore(request, clock.now() + CALL_TIMEOUT_MS);
    this.#registered = incarnation;
    return result;
  }

  /**
   * Registers a new incarnation. This runs between two heartbeats, because Prophet rejects a
   * heartbeat with the old incarnation once the new one is registered. If Prophet does not respond,
   * heartbeats carry the new incarnation and the registration is retried later.
   */
  async #registerIncarnation(store: LocalStore, start: Start): Promise<void> {
    if (this.#registered === start.incarnation) return;
    try {
      await this.#registerOnce(store.storeId, start);
    } catch (error) {
      if (!(error instanceof MatrixError) || isFenced(error)) throw error;
    }
  }

  start(store: LocalStore): void {
    this.#store = store;
    const { clock, heartbeatMs = HEARTBEAT_MS } = this.#options;
    this.#timer = every(clock, heartbeatMs, () => void this.#beat(store));
    this.onShardChanged();
  }

  /** Schedules an early heartbeat to report a change. */
  onShardChanged(_shardId?: ShardId): void {
    const store = this.#store;
    if (store === undefined || this.#soon !== undefined || this.#isClosed) return;
    this.#soon = this.#options.clock.after(COALESCE_MS, () => {
      this.#soon = undefined;
      void this.#beat(store);
    });
  }

  /** Allocates consecutive ids and returns the first. Rejects if Prophet does not respond. */
  async allocateIds(count: number, splitReason = ''): Promise<number> {
    const { prophet, clock } = this.#options;
    const { first } = await prophet.allocateIds(
      { count, splitReason },
      clock.now() + CALL_TIMEOUT_MS,
    );
    return first;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#soon?.cancel();
    this.#busy?.cancel();
  }

  /** Sends one heartbeat at a time and never rejects. A hung disk blocks all later heartbeats. */
  async #beat(store: LocalStore): Promise<void> {
    if (this.#isBeating || this.#isClosed) {
      this.#hasChanges = true;
      return;
    }
    this.#isBeating = true;
    this.#busy?.cancel();
    this.#hasChanges = false;
    try {
      await this.#beatOnce(store);
      if (this.#isDisconnected)
        this.#options.observer.log.info({}, 'Heartbeats to Prophet have resumed');
      this.#isDisconnected = false;
    } catch (error) {
      this.#handleFailure(error);
    } finally {
      this.#isBeating = false;
    }
    const { clock } = this.#options;
    if (this.#hasChanges) this.onShardChanged();
    else if (clock.now() < this.#busyUntil && !this.#isClosed) {
      this.#busy = clock.after(BUSY_HEARTBEAT_MS, () => void this.#beat(store));
    }
  }

  async #beatOnce(store: LocalStore): Promise<void> {
    const { clock, prophet, identity } = this.#options;
    const stats = await this.#probeDisk();
    if (this.#isClosed) return;
    const { start } = identity;
    await this.#registerIncarnation(store, start);
    if (this.#isClosed) return;
    const shards = store.shards();
    const batch = this.#reports.next(shards, clock.now());
    const result = await prophet.storeHeartbeat(
      {
        ...stats,
        storeId: store.storeId,
        incarnation: start.incarnation,
        nonce: identity.nonce,
        sizeBytes: shards.reduce((sum, shard) => sum + shard.sizeBytes, 0),
        shards: shards.length,
        leaders: shards.filter((shard) => shard.isLeader).length,
        damagedReplicas: corruptReplicasOn(store),
        reports: batch.reports,
        isComplete: batch.isComplete,
        supportedVersion: this.#options.supportedVersion,
        prophetTerm: this.#prophetTerm,
        storesRevision: this.#storesRevision,
      },
      clock.now() + CALL_TIMEOUT_MS,
    );
    if (!this.#isClosed) await this.#handleResponse(result, { store, batch });
  }

  /**
   * A failed or full disk only suppresses the heartbeat. The storage engine decides whether the
   * process exits.
   */
  async #probeDisk(): Promise<StoreStats> {
    try {
      await this.#options.identity.probeDisk();
      return await this.#options.measure();
    } catch (error) {
      throw error instanceof AssertionError ? error : MatrixError.from(error);
    }
  }

  async #handleResponse(
    result: StoreHeartbeatResponse,
    { store, batch }: { readonly store: LocalStore; readonly batch: ReportBatch },
  ): Promise<void> {
    this.#reports.taken(batch, this.#options.clock.now());
    if (result.prophetTerm !== this.#prophetTerm) {
      this.#prophetTerm = result.prophetTerm;
      if (!batch.isComplete) {
        this.#reports.forget();
        this.onShardChanged();
      }
    }
    if (result.stores.length > 0) this.#stores = result.stores;
    this.#storesRevision = result.storesRevision;
    this.#options.addressBook.learn(this.#stores);
    this.#options.onStoreUpdates({ ...result, stores: this.#stores });
    await this.#createInitial(store, result.initialShards);
    for (const step of result.steps) this.#takeStep(store, step);
  }

  async #createInitial(store: LocalStore, shards: readonly ShardMeta[]): Promise<void> {
    for (const shard of shards) {
      if (replicaOn(shard, store.storeId) === undefined) continue;
      await store.createInitial(shard);
    }
  }

  #takeStep(store: LocalStore, step: ShardStep): void {
    const taken = store.takeStep(toStoreStep(step));
    if (taken.type === 'taken') {
      this.#busyUntil = this.#options.clock.now() + BUSY_MS;
      return;
    }
    const { shardId } = step;
    const fields = { shardId, step: step.step.type, error: taken.error };
    this.#options.observer.log.debug(fields, 'Rejected a placement step from Prophet');
  }

  /** An unreachable Prophet is only logged. Being fenced, or an unexpected exception, is fatal. */
  #handleFailure(error: unknown): void {
    const { onFatal, observer } = this.#options;
    if (!(error instanceof MatrixError)) {
      this.close();
      onFatal(error);
    } else if (isFenced(error)) {
      this.close();
      onFatal(fencedAs(this.#store?.storeId, error));
    } else if (!this.#isDisconnected) {
      this.#isDisconnected = true;
      observer.log.warn({ error }, 'Failed to send a heartbeat to Prophet');
    }
  }
}

function corruptReplicasOn(store: LocalStore): readonly DamagedReplica[] {
  const corrupt = store.quarantined().slice(0, CORRUPT_MAX);
  return corrupt.map(({ meta, replicaId }) => ({ shardId: meta.id, replicaId }));
}

/**
 * True if Prophet itself rejected the store. Reaching the wrong node at an address yields different
 * retry advice.
 */
function isFenced(error: MatrixError): boolean {
  return FENCED.includes(error.code) && error.retry === 'no';
}

function fencedAs(storeId: StoreId | undefined, error: MatrixError): MatrixError {
  if (error.code !== 'STORE_MISMATCH') return error;
  const text = `Store ${storeId ?? ''} must stop: ${error.text}`;
  return new MatrixError('STORE_MISMATCH', text, { retry: 'no', cause: error });
}

function toStoreStep({ shardId, epoch, step }: ShardStep): StoreStep {
  switch (step.type) {
    case 'add-learner':
    case 'promote':
    case 'remove':
      return { type: 'conf-change', shardId, change: { ...step, epoch } };
    case 'transfer-leader':
      return { type: 'transfer-leader', shardId, epoch, to: step.replicaId };
  }
}
