// Implements `ClusterSnapshotService` on any node. It keeps no state between calls: the stores hold
// the snapshots, and free them when their leases expire.

import type { CallOptions } from '../../../../lib/backup/api/call-options.ts';
import type {
  ClusterSnapshot,
  ClusterSnapshotPage,
  ClusterSnapshotRequest,
  ClusterSnapshotService,
  PageRequest,
} from '../../../../lib/backup/api/snapshot-service.ts';
import { toHex } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId, StoreId } from '../../../../lib/kernel/ids.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { generateBytes, type Random } from '../../../../lib/kernel/random.ts';
import { readPolicy } from '../../../access/read-policy.ts';
import type { Transport } from '../../../core/transport/transport.ts';
import type { AddressBook } from '../../../prophet/client/address-book.ts';
import type { ProphetService } from '../../../prophet/client/prophet-calls.ts';
import { Attempt, VoidedError } from './attempt.ts';
import { remoteParticipant } from './backup-calls.ts';
import type { ClusterSnapshotParticipant } from './participant.ts';
import { pollStores } from './poll-stores.ts';

export interface ClusterSnapshotCoordinatorOptions {
  readonly clock: Clock;
  /** Real randomness, because snapshot ids must never repeat. */
  readonly random: Random;
  readonly observer: Observer;
  readonly clusterId: string;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
  readonly prophet: ProphetService;
  /** `storeId` is NO_ID on a node without a store. */
  readonly store: { readonly storeId: StoreId };
  readonly participant: ClusterSnapshotParticipant;
}

interface Broadcast {
  readonly storeIds: readonly StoreId[];
  readonly awaitedStoreIds: readonly StoreId[];
  readonly deadline: number;
}

const ID_BYTES = 16;
/** How long a call waits for stores that may be down. */
const BROADCAST_WAIT_MS = 1000;
/** The timeout of a peer call. It exceeds `BROADCAST_WAIT_MS`, so a slow store is still reached. */
const CALL_MS = 10_000;
/** An attempt ends this long before its deadline, so that the caller learns the reason. */
const MARGIN_MS = 250;

export class ClusterSnapshotCoordinator implements ClusterSnapshotService {
  readonly #options: ClusterSnapshotCoordinatorOptions;

  constructor(options: ClusterSnapshotCoordinatorOptions) {
    this.#options = options;
  }

  async create(request: ClusterSnapshotRequest, options: CallOptions): Promise<ClusterSnapshot> {
    const { random, observer } = this.#options;
    const id = toHex(generateBytes(random, ID_BYTES));
    const count = (result: 'ok' | 'voided' | 'failed'): void =>
      observer.metrics.count('matrixkv_backup_snapshots_total', 1, { result });
    try {
      const snapshot = await this.#create({ ...request, id }, options);
      const fields = { snapshot: id, shards: snapshot.shards.length, pauseMs: snapshot.pauseMs };
      observer.log.info(fields, 'Cluster snapshot was taken');
      count('ok');
      return snapshot;
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      observer.log.warn({ snapshot: id, reason: error.text }, 'Cluster snapshot failed');
      count(error instanceof VoidedError ? 'voided' : 'failed');
      throw explained(error);
    }
  }

  async read(request: PageRequest, { deadline }: CallOptions): Promise<ClusterSnapshotPage> {
    const { id, shardId, storeId, start } = request;
    return await this.#participant(storeId, deadline).read(id, { shardId, start });
  }

  async renew(id: string, doneShardIds: readonly ShardId[], options: CallOptions): Promise<void> {
    await this.#broadcast((store) => store.renew(id, doneShardIds), this.#toAll(options));
  }

  async release(id: string, options: CallOptions): Promise<void> {
    await this.#broadcast((store) => store.release(id), this.#toAll(options));
  }

  async #create(
    request: ClusterSnapshotRequest & { readonly id: string },
    { deadline: callerDeadline, signal }: CallOptions,
  ): Promise<ClusterSnapshot> {
    const deadline = callerDeadline - MARGIN_MS;
    const { clock, clusterId, prophet, store } = this.#options;
    const { id } = request;
    const { stores, instanceId } = await prophet.stores({}, deadline);
    const storeIds = stores.filter(({ state }) => state !== 'removed').map((one) => one.id);
    const attempt = new Attempt({
      ...request,
      clock,
      storeIds,
      deadline,
      ...(signal && { signal }),
      localStoreId: store.storeId,
      participant: (storeId) => this.#participant(storeId, clock.now() + CALL_MS),
    });
    try {
      await attempt.prepare();
      const policy = await readPolicy(prophet, { known: undefined, deadline });
      return {
        id,
        clusterId,
        ...(instanceId && { instanceId }),
        ...(await attempt.take()),
        policy,
      };
    } catch (error) {
      const to = { storeIds, awaitedStoreIds: attempt.preparedStoreIds, deadline: callerDeadline };
      await this.#broadcast((one) => one.release(id), to);
      throw error;
    }
  }

  /** Lists the stores from the address book, so that a backup survives an outage of Prophet. */
  #toAll({ deadline }: CallOptions): Broadcast {
    const storeIds = this.#options.addressBook.stores.map(({ id }) => id);
    if (storeIds.length > 0) return { storeIds, awaitedStoreIds: storeIds, deadline };
    const text = 'This node does not know the stores of the cluster yet';
    throw new MatrixError('UNAVAILABLE', text, { retry: 'elsewhere' });
  }

  /** Calls each store once, and ignores its failure. */
  async #broadcast(
    call: (store: ClusterSnapshotParticipant) => Promise<void>,
    { storeIds, awaitedStoreIds, deadline: callerDeadline }: Broadcast,
  ): Promise<void> {
    const { clock } = this.#options;
    const deadline = clock.now() + Math.min(BROADCAST_WAIT_MS, (callerDeadline - clock.now()) / 2);
    await pollStores({
      clock,
      storeIds,
      deadline,
      call: (storeId) => call(this.#participant(storeId, clock.now() + CALL_MS)),
      awaited: { storeIds: awaitedStoreIds, deadline },
    });
  }

  #participant(storeId: StoreId, deadline: number): ClusterSnapshotParticipant {
    const { transport, addressBook, store } = this.#options;
    if (storeId === store.storeId) return this.#options.participant;
    return remoteParticipant({ transport, addressBook, storeId, deadline });
  }
}

function explained(error: MatrixError): MatrixError {
  if (error.code !== 'TIMEOUT') return error;
  // Only calls to Prophet time out, and they change nothing.
  return new MatrixError('UNAVAILABLE', `Cannot take a snapshot: ${error.text}`, { cause: error });
}
