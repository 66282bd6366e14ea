// The catalog of keyspaces on Prophet's leader (ADR 0072): it creates and drops their shards, and
// tells the stores which replicas may serve. The caller runs a read barrier before each call.
//
// Invariant: a shard is given up only after `GIVE_UP_AFTER_MS` in which no replica has reported a
// leader, and no such report is confirmed afterwards.

import { GIVE_UP_AFTER_MS } from '../../../lib/api/keyspace/give-up.ts';
import {
  checkKeyspaceName,
  keyspaceKey,
  keyspaceOf,
} from '../../../lib/api/keyspace/keyspace-name.ts';
import { aboveLostRevisions } from '../../../lib/api/kv/version-floor.ts';
import { assert } from '../../../lib/kernel/assert.ts';
import { EMPTY, equalBytes, rangeContains } from '../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import { isFreeBefore, isNarrow, NATIVE_END } from '../../../lib/kernel/native-range.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import { formatDuration } from '../../../lib/kernel/quantity.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { checkSplit } from '../cluster-limits.ts';
import type { EventRecorder } from '../events/event-recorder.ts';
import { LIMITS } from '../prophet-config.ts';
import type * as protocol from '../protocol.ts';
import type { Command } from '../state/commands.ts';
import type { ProphetMachine } from '../state/prophet-machine.ts';
import type { ClusterInfo } from '../view/cluster-info.ts';
import type { Heartbeats } from '../view/heartbeats.ts';
import type { RouteTable } from '../view/route-table.ts';
import { chooseStores } from './choose-stores.ts';

export interface CatalogLeaderOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly machine: ProphetMachine;
  readonly heartbeats: Heartbeats;
  readonly events: EventRecorder;
  readonly routes: () => RouteTable;
  readonly cluster: (now: number) => ClusterInfo;
  readonly propose: (command: Command, deadline: number) => Promise<number>;
}

export class CatalogLeader {
  readonly #options: CatalogLeaderOptions;
  /** When this term's first report or give-up came. */
  #startedAt: number | undefined;
  /** When a replica of each shard last reported a leader. */
  readonly #ledAt = new Map<ShardId, number>();
  /** The highest revision that a replica of each shard has reported. */
  readonly #revisions = new Map<ShardId, number>();
  /** The final revisions of the shards that are being dropped. A failed proposal may yet commit. */
  readonly #dropping = new Map<ShardId, number>();

  constructor(options: CatalogLeaderOptions) {
    this.#options = options;
  }

  list(): protocol.ListKeyspacesResponse {
    const pieces = this.#options.routes().find({ start: NATIVE_END, end: EMPTY }, 0);
    const keyspaces = pieces.flatMap((piece) => {
      const name = this.#nameOf(piece);
      return name === undefined ? [] : [{ name, shardId: piece.id }];
    });
    return { keyspaces };
  }

  /** Whether a replica of the shard has reported a leader since that time. */
  wasLedSince(shardId: ShardId, time: number): boolean {
    return (this.#ledAt.get(shardId) ?? Number.NEGATIVE_INFINITY) >= time;
  }

  /** Returns the shard that holds the keyspace's key, and creates one if the key is free. */
  async place(
    { name, lostStoreIds }: protocol.PlaceKeyspaceRequest,
    deadline: number,
  ): Promise<protocol.PlaceKeyspaceResponse> {
    const { machine, heartbeats, routes, propose } = this.#options;
    const start = keyspaceKey(checkKeyspaceName(name));
    const next = (): ShardMeta | undefined => routes().find({ start, end: EMPTY }, 1)[0];
    if (isFreeBefore(start, next())) {
      checkSplit(machine.state);
      await propose({ type: 'add-keyspace', name, storeIds: this.#choose(lostStoreIds) }, deadline);
    }
    // After a split, the rest of an outdated route can look like the shard of this keyspace.
    const piece = next();
    const shard = piece && rangeContains(piece, start) ? heartbeats.meta(piece.id) : undefined;
    if (shard !== undefined) return { shard };
    throw new MatrixError('UNAVAILABLE', `Prophet does not know yet whether ${name} has a shard`);
  }

  async giveUp(
    { name, shardId, revisionFloor: floor }: protocol.GiveUpKeyspaceRequest,
    deadline: number,
  ): Promise<protocol.Empty> {
    const { clock, machine, heartbeats, events, observer } = this.#options;
    const shard = heartbeats.meta(shardId);
    if (shard === undefined && machine.state.catalog.isDropped(shardId)) return {};
    if (shard === undefined || keyspaceOf(shard) !== name)
      throw new MatrixError('NOT_FOUND', `Shard ${shardId} does not hold keyspace ${name}`);
    this.#startedAt ??= clock.now();
    const leaderlessMs = clock.now() - (this.#ledAt.get(shardId) ?? this.#startedAt);
    if (leaderlessMs < GIVE_UP_AFTER_MS) {
      const had = this.#ledAt.has(shardId) ? 'had' : 'may have had';
      const text = `Keyspace ${name} may still have a quorum: it ${had} a leader ${Math.ceil(leaderlessMs / 1000)} s ago, and can be given up only after ${formatDuration(GIVE_UP_AFTER_MS)} without one`;
      throw new MatrixError('PRECONDITION_FAILED', text);
    }
    const last = machine.state.catalog.lastRevisionOf(name) ?? 0;
    const revision = Math.max(last, this.#revisions.get(shardId) ?? 0);
    this.#dropping.set(shardId, aboveLostRevisions({ revision, floor }));
    await this.#drop(shardId, deadline);
    observer.log.warn({ keyspace: name, shard: shardId }, 'Keyspace was given up');
    events.givenUp(name, shardId);
    return {};
  }

  /** The response lets each reported replica with a leader serve, unless it is in `droppedIds`. */
  async report(
    { replicas }: protocol.ReportKeyspacesRequest,
    deadline: number,
  ): Promise<protocol.ReportKeyspacesResponse> {
    const { clock, machine, heartbeats } = this.#options;
    const isDropped = (id: ShardId): boolean => machine.state.catalog.isDropped(id);
    this.#startedAt ??= clock.now();
    const live = replicas.filter(({ shardId }) => !isDropped(shardId));
    for (const { shardId, generation, hasLeader, revision, isRetired } of live) {
      if (hasLeader) this.#ledAt.set(shardId, clock.now());
      this.#revisions.set(shardId, Math.max(this.#revisions.get(shardId) ?? 0, revision));
      // The record of the drop needs the last generation, which a new shard must exceed.
      const isCurrent = (heartbeats.meta(shardId)?.epoch.generation ?? 0) >= generation;
      if (isRetired && isCurrent) this.#dropping.set(shardId, revision);
    }
    const dropping = live.filter(({ shardId }) => this.#dropping.has(shardId));
    await Promise.all(dropping.map(({ shardId }) => this.#drop(shardId, deadline)));
    return {
      droppedIds: replicas.map(({ shardId }) => shardId).filter(isDropped),
      narrowingIds: live.filter((one) => this.#mayNarrow(one)).map(({ shardId }) => shardId),
    };
  }

  /** Does nothing unless the shard is being dropped, and its leader has reported it. */
  async #drop(shardId: ShardId, deadline: number): Promise<void> {
    const { machine, heartbeats, propose } = this.#options;
    const revision = this.#dropping.get(shardId);
    const shard = revision === undefined ? undefined : heartbeats.meta(shardId);
    const name = shard && keyspaceOf(shard);
    if (revision === undefined || shard === undefined || name === undefined) return;
    const { generation } = shard.epoch;
    await propose({ type: 'drop-keyspace', shardId, name, generation, revision }, deadline);
    assert(
      machine.state.catalog.isDropped(shardId),
      'A shard must be dropped before it is forgotten',
    );
    for (const known of [this.#ledAt, this.#revisions, this.#dropping]) known.delete(shardId);
  }

  /**
   * A shard may become narrow only after Prophet has persisted the neighbor that ends at its start.
   * Otherwise a neighbor that has not reported yet would look like a gap, and its name free.
   */
  #mayNarrow({ shardId, generation }: protocol.KeyspaceReplica): boolean {
    const { machine, routes } = this.#options;
    const { shards, catalog } = machine.state;
    const shard = shards.get(shardId);
    if (shard?.epoch.generation !== generation || isNarrow(shard)) return false;
    const name = keyspaceOf({ end: shard.start });
    if (name === undefined) return equalBytes(shard.start, NATIVE_END);
    const [piece] = routes().find({ start: keyspaceKey(name), end: shard.start }, 1);
    const neighbor = piece && shards.get(piece.id);
    const isPersisted = neighbor !== undefined && keyspaceOf(neighbor) === name;
    return isPersisted || catalog.lastRevisionOf(name) !== undefined;
  }

  /** Undefined for the last shard, and for the rest of an outdated route after a split. */
  #nameOf({ id, end }: ShardMeta): string | undefined {
    const shard = this.#options.heartbeats.meta(id);
    return shard !== undefined && equalBytes(shard.end, end) ? keyspaceOf(shard) : undefined;
  }

  #choose(lostStoreIds: readonly StoreId[]): readonly StoreId[] {
    const { clock, heartbeats, cluster } = this.#options;
    const now = clock.now();
    const responds = (id: StoreId): boolean =>
      heartbeats.heartbeatAgeMs(id, now) < LIMITS.safetyTimeoutMs && !lostStoreIds.includes(id);
    const storeIds = chooseStores(cluster(now), responds);
    if (storeIds !== undefined) return storeIds;
    throw new MatrixError('UNAVAILABLE', 'Too few stores are up for a new keyspace');
  }
}
