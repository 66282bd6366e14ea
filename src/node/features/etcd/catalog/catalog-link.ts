// A store's side of Prophet's catalog (ADR 0072). It reports the local replicas of keyspaces, and
// acts on the response: it lets them serve, deletes them, or narrows their ranges.

import { SERVING_LEASE_MS } from '../../../../lib/api/keyspace/give-up.ts';
import { assert } from '../../../../lib/kernel/assert.ts';
import { every, type Timer } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type ShardId } from '../../../../lib/kernel/ids.ts';
import { isNarrow, isReserved, narrowStart } from '../../../../lib/kernel/native-range.ts';
import { SharedRuns } from '../../../../lib/kernel/shared-runs.ts';
import { ignoreCallFailure } from '../../../core/routing/fan-out.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import type { LocalRead } from '../../../core/store/shard-access.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { Store } from '../../../core/store/store.ts';
import type { PeerAccess } from '../../../prophet/client/address-book.ts';
import type { ProphetService } from '../../../prophet/client/prophet-calls.ts';
import type { KeyspaceReplica, LastRevisionResponse } from '../../../prophet/protocol.ts';
import { encodeSplit } from '../../machine/split-command.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { ServingLeases } from './serving-leases.ts';

export interface CatalogLinkOptions extends PeerAccess {
  readonly store: Store;
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly prophet: Pick<ProphetService, 'reportKeyspaces' | 'lastRevision'>;
}

const REPORT_EVERY_MS = 2000;
const CALL_TIMEOUT_MS = 2000;
const NEVER = Number.NEGATIVE_INFINITY;

export class CatalogLink implements ShardService<KeyspaceMachine> {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly #options: CatalogLinkOptions;
  readonly #leases: ServingLeases;
  readonly #reports = new SharedRuns(() =>
    this.#report().catch(this.#options.store.context.failed),
  );
  /** The send time of the most recent report that has succeeded or failed. */
  #sentAt = NEVER;
  #hasFailed = false;

  constructor(options: CatalogLinkOptions) {
    this.kind = options.kind;
    this.#options = options;
    this.#leases = new ServingLeases(options);
  }

  start(): readonly Timer[] {
    const tick = (): void => {
      for (const replica of this.#replicas()) {
        this.#leases.renew(replica);
        if (this.#hasFailed) this.#leases.askPeers(replica);
      }
      void this.report();
    };
    return [every(this.#options.clock, REPORT_EVERY_MS, tick)];
  }

  mayServe(replica: Replica): boolean {
    return this.#leases.leftMs(replica) > 0;
  }

  /** The whole milliseconds left of the replica's serving lease, which a peer may take over. */
  leaseLeftMs(shardId: ShardId): number {
    const replica = this.#options.store.replica(shardId);
    return replica === undefined ? 0 : Math.floor(this.#leases.leftMs(replica));
  }

  /** Asks Prophet for a serving lease, and rejects if the replica still may not serve. */
  async confirm(replica: Replica, { isStaleRead = false }: LocalRead): Promise<void> {
    const { clock } = this.#options;
    // A stale read promises nothing, so it only waits until the node has tried to reach Prophet.
    const hasTried = (): boolean => isStaleRead && clock.now() - this.#sentAt < SERVING_LEASE_MS;
    if (!hasTried()) await this.report();
    if (replica.isActive && (this.mayServe(replica) || hasTried())) return;
    const text = `Prophet has not confirmed that shard ${replica.shardId} still holds its keyspace`;
    throw new MatrixError('SHARD_NOT_FOUND', text);
  }

  /** The highest revision that an earlier shard of the keyspace has reached. */
  lastRevisionOf(name: string, deadline: number): Promise<LastRevisionResponse> {
    return this.#options.prophet.lastRevision({ name }, deadline);
  }

  /** Creates the local replica of a shard that Prophet has placed. */
  async createReplica(meta: ShardMeta): Promise<void> {
    const { store } = this.#options;
    // A dropped shard of the same keyspace still holds the range here. A report removes it.
    if ((store.routeAt(meta.start)?.meta.id ?? meta.id) !== meta.id) await this.report();
    await store.createInitial(meta);
  }

  /** Resolves when a report that starts after this call has ended. Never rejects. */
  report(): Promise<void> {
    return this.#reports.run();
  }

  async #report(): Promise<void> {
    const { clock, store, prophet } = this.#options;
    const local = new Map(this.#replicas().map((replica) => [replica, this.#describe(replica)]));
    const replicas = [...local.values(), ...this.#quarantined()];
    if (replicas.length === 0) return;
    const sentAt = clock.now();
    const response = await prophet
      .reportKeyspaces({ replicas }, sentAt + CALL_TIMEOUT_MS)
      .catch(ignoreCallFailure);
    this.#sentAt = sentAt;
    this.#hasFailed = response === undefined;
    if (response === undefined) return;
    const [dropped, narrowing] = [new Set(response.droppedIds), new Set(response.narrowingIds)];
    for (const [replica, { shardId, hasLeader, generation }] of local) {
      if (hasLeader && !dropped.has(shardId)) this.#leases.grant(replica, sentAt);
      if (narrowing.has(shardId)) this.#narrow(replica, generation);
    }
    for (const shardId of dropped) store.lifecycle.dropShard(shardId);
  }

  /** Shrinks the range with a split that drops the first part. The next report retries it. */
  #narrow(replica: Replica, generation: number): void {
    const { clock, store } = this.#options;
    const { meta, isLeader } = replica;
    if (!isLeader || meta.epoch.generation !== generation) return;
    assert(isReserved(meta.start), 'Narrowing must not drop native keys');
    const part = { end: narrowStart(meta), shardId: NO_ID, replicaIds: [], sizeBytes: 0, keys: 0 };
    const deadline = clock.now() + CALL_TIMEOUT_MS;
    const waiter = { deadline, resolve: () => {}, reject: () => {} };
    replica.propose(encodeSplit({ epoch: meta.epoch, parts: [part] }), waiter, true);
    store.enqueue(replica);
  }

  #describe(replica: Replica): KeyspaceReplica {
    const state = replica.is(this.#options.kind) ? replica.machine.state : undefined;
    return {
      shardId: replica.shardId,
      generation: replica.meta.epoch.generation,
      hasLeader: replica.leader !== NO_ID,
      // The other replicas may have switched to the replacement before they were lost.
      revision: Math.max(state?.revision ?? 0, state?.spare?.revision ?? 0),
      isRetired: state?.isRetired ?? false,
    };
  }

  /** The replicas to report. The last shard has no keyspace, and counts only until it is narrow. */
  #replicas(): readonly Replica[] {
    return this.#options.store.context.host
      .ordered()
      .filter(({ meta }) => isReserved(meta.start) && (meta.end.length > 0 || !isNarrow(meta)));
  }

  /** Lists quarantined replicas of every shard kind, because a corrupt one may have no range. */
  #quarantined(): readonly KeyspaceReplica[] {
    const unknown = { generation: 0, revision: 0, hasLeader: false, isRetired: false };
    return this.#options.store
      .quarantined()
      .filter(({ meta }) => meta.id !== PROPHET_SHARD)
      .map(({ meta }) => ({ shardId: meta.id, ...unknown }));
  }
}
