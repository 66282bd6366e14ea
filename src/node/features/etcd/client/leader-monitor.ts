// What a node knows about the leader of a keyspace, even while there is none. An etcd member reads
// that from its own Raft state, but a node may have no replica, so it also probes the leader.

import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import {
  type RequestLimits,
  requestLimitsOf,
} from '../../../../lib/api/keyspace/request-limits.ts';
import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import { type Clock, STALL_MS, waitAtMost } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { NO_ID, type ReplicaId } from '../../../../lib/kernel/ids.ts';
import { SharedRuns } from '../../../../lib/kernel/shared-runs.ts';
import type { KeyspaceDescription } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { replicaById } from '../../../core/shard/model/shard-meta.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import type { Store } from '../../../core/store/store.ts';
import type { CatalogLink } from '../catalog/catalog-link.ts';
import { EtcdError } from '../etcd-error.ts';
import type { KeyspaceAddresses } from '../keyspace-addresses.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import { type KeyspaceRouter, NO_HEADER, type Reply } from './keyspace-router.ts';

export interface LeaderMonitorOptions {
  readonly clock: Clock;
  readonly router: KeyspaceRouter;
  readonly store: Pick<Store, 'routeAt' | 'replica'>;
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly addresses: KeyspaceAddresses;
  readonly catalog: Pick<CatalogLink, 'mayServe'>;
  readonly memberId: () => bigint;
}

/** Without a leader, `leaderStoreId` is NO_ID. `state` is undefined if the node knows nothing. */
export type KeyspaceView = Reply<
  Pick<
    KeyspaceDescription,
    'state' | 'sizeBytes' | 'keys' | 'leaderStoreId' | 'appliedIndex' | 'isFull'
  >
>;

/** Undefined if no leader has responded. */
type Outcome = { readonly view: KeyspaceView } | { readonly error: unknown } | undefined;

/** The probes of one keyspace. One runs at a time, however many callers there are. */
interface Probes {
  readonly runs: SharedRuns<Outcome>;
  last: KeyspaceView | undefined;
  respondedAt: number;
  /** When a caller last gave up, unless a leader has responded since. */
  missedAt: number;
}

/** Longer than a failover, which clients should not notice. */
const LEADERLESS_MS = 2500;
/** How long a caller still waits if the leader has been missing for longer than that. */
const RECHECK_MS = 250;
const RESPONSE_VALID_MS = 1000;
const MISS_VALID_MS = 20_000;
const KEYSPACES_MAX = 1024;
const NEVER = Number.NEGATIVE_INFINITY;
const UNKNOWN = { state: undefined, sizeBytes: 0, keys: 0, appliedIndex: 0, isFull: false };

export class LeaderMonitor {
  readonly #options: LeaderMonitorOptions;
  readonly #probes = new Map<string, Probes>();

  constructor(options: LeaderMonitorOptions) {
    this.#options = options;
  }

  /** Probes the leader only if no local replica knows one, and none has responded recently. */
  async hasLeader(keyspace: string): Promise<boolean> {
    if (this.#isLedLocally(keyspace)) return true;
    const respondedAt = this.#probes.get(keyspace)?.respondedAt ?? NEVER;
    if (this.#options.clock.now() - respondedAt < RESPONSE_VALID_MS) return true;
    const outcome = await this.#ask(keyspace);
    if (outcome === undefined) return this.#isLedLocally(keyspace);
    // Calls that wait for a leader may have taken all slots, and left none for the probe.
    const isOverloaded = 'error' in outcome && outcome.error instanceof MatrixError;
    return !(isOverloaded && this.isLeaderlessLocally(keyspace));
  }

  /** True if the local replica has had no leader for longer than a failover. It sends nothing. */
  isLeaderlessLocally(keyspace: string): boolean {
    return this.#leaderlessMs(keyspace) >= LEADERLESS_MS;
  }

  /**
   * The leader's view, or else the local replica's, or else the last one. Throws an EtcdError if
   * the leader says that the keyspace is not open.
   */
  async view(keyspace: string): Promise<KeyspaceView> {
    const outcome = await this.#ask(keyspace);
    if (outcome !== undefined && 'view' in outcome) return outcome.view;
    const local = this.localView(keyspace);
    if (outcome === undefined) return local ?? this.#lastView(keyspace);
    // Monitors need a response most when the node is overloaded.
    if (local !== undefined && outcome.error instanceof MatrixError) return local;
    throw outcome.error;
  }

  /**
   * For a request that exceeds the default limits. They are not cached, or requests would fail just
   * after a limit was raised. Rejects only with a MatrixError.
   */
  async limitsOf(keyspace: string): Promise<RequestLimits> {
    try {
      const { state } = (await this.view(keyspace)).value;
      if (state !== undefined) return requestLimitsOf(state);
    } catch (error) {
      // The keyspace is not open.
      if (error instanceof EtcdError) return requestLimitsOf();
      throw error;
    }
    const text = `Keyspace ${keyspace} has no leader that knows its limits`;
    throw new MatrixError('UNAVAILABLE', text, { outcome: 'not-applied' });
  }

  /** Undefined unless the node has a replica in which the keyspace is open, as in `localView`. */
  openReplica(keyspace: string): Replica<KeyspaceMachine> | undefined {
    const replica = this.#replicaOf(keyspace);
    if (replica === undefined || !replica.is(this.#options.kind)) return undefined;
    return keyspaceOf(replica.meta) === keyspace && replica.machine.isOpen ? replica : undefined;
  }

  localView(keyspace: string): KeyspaceView | undefined {
    const { memberId } = this.#options;
    const replica = this.openReplica(keyspace);
    if (replica === undefined) return undefined;
    const { machine, meta, term } = replica;
    const { state, revisions, isFull } = machine;
    const { id: clusterId, revision } = state;
    return {
      header: { clusterId, memberId: memberId(), revision, raftTerm: term },
      authTag: machine.auth.tag,
      value: {
        state: { ...state },
        sizeBytes: machine.charged.sizeBytes,
        keys: revisions.keys,
        leaderStoreId: replicaById(meta, this.#leaderOf(replica))?.storeId ?? NO_ID,
        appliedIndex: replica.status().commit,
        isFull,
      },
    };
  }

  #lastView(keyspace: string): KeyspaceView {
    const last = this.#probes.get(keyspace)?.last;
    const { header = NO_HEADER, value = UNKNOWN } = last ?? {};
    const memberId = this.#options.memberId();
    // Any other tag than that of the node's copy would need a leader to check the caller.
    const authTag = this.#options.router.auth.known(keyspace)?.tag ?? last?.authTag ?? 0;
    return { header: { ...header, memberId }, value: { ...value, leaderStoreId: NO_ID }, authTag };
  }

  /** Waits until the leader responds, or has been missing for `LEADERLESS_MS`. */
  async #ask(keyspace: string, mayRepeat = true): Promise<Outcome> {
    const { clock } = this.#options;
    const probes = this.#probesOf(keyspace);
    const isMissing = clock.now() - probes.missedAt < MISS_VALID_MS;
    const leftMs = isMissing ? 0 : LEADERLESS_MS - this.#leaderlessMs(keyspace);
    let outcome: Outcome;
    const ended = probes.runs.run().then((one) => {
      outcome = one;
    });
    const timeoutMs = Math.max(leftMs, RECHECK_MS);
    const lateAt = clock.now() + timeoutMs + STALL_MS;
    await waitAtMost(ended, { clock, timeoutMs });
    if (outcome !== undefined) return outcome;
    // This node has stalled, which says nothing about the leader.
    if (mayRepeat && clock.now() >= lateAt) return await this.#ask(keyspace, false);
    probes.missedAt = clock.now();
    return undefined;
  }

  /** Never rejects. A probe runs on after its callers give up, so that it finds a slow leader. */
  async #probe(keyspace: string, probes: Probes): Promise<Outcome> {
    const { clock, router } = this.#options;
    const deadline = clock.now() + LEADERLESS_MS;
    let outcome: Outcome;
    try {
      probes.last = await router.probe({
        keyspace,
        deadline,
        whenStalled: 'wait',
        isPrivileged: true,
      });
      outcome = { view: probes.last };
    } catch (error) {
      if (error instanceof MatrixError && error.code !== 'OVERLOADED') return undefined;
      if (!(error instanceof EtcdError)) return { error };
      probes.last = undefined;
      outcome = { error };
    }
    probes.respondedAt = clock.now();
    probes.missedAt = NEVER;
    return outcome;
  }

  #probesOf(keyspace: string): Probes {
    const probes: Probes = this.#probes.get(keyspace) ?? {
      runs: new SharedRuns(() => this.#probe(keyspace, probes)),
      last: undefined,
      respondedAt: NEVER,
      missedAt: NEVER,
    };
    this.#probes.set(keyspace, probes);
    forgetOldest(this.#probes, KEYSPACES_MAX);
    return probes;
  }

  #isLedLocally(keyspace: string): boolean {
    const replica = this.#replicaOf(keyspace);
    return replica !== undefined && this.#leaderOf(replica) !== NO_ID;
  }

  /** The leader of a keyspace that may have been given up does not count. */
  #leaderOf(replica: Replica): ReplicaId {
    return this.#options.catalog.mayServe(replica) ? replica.leader : NO_ID;
  }

  #leaderlessMs(keyspace: string): number {
    const replica = this.#replicaOf(keyspace);
    return replica?.leader === NO_ID ? replica.leaderlessMs : 0;
  }

  /** The replica whose range has the keyspace's key. It may belong to a neighboring keyspace. */
  #replicaOf(keyspace: string): Replica | undefined {
    const { store, addresses } = this.#options;
    const route = store.routeAt(addresses.of(keyspace).start);
    return route && store.replica(route.meta.id);
  }
}
