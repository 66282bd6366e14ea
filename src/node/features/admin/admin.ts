// The admin API for administrators and the Kubernetes operator: shard, store and cluster status,
// events, drains, splits and leader transfers. Any node serves it, using Prophet and its local
// replicas.

import type { Store } from '../../../lib/api/admin/cluster.ts';
import { compareBytes, EMPTY, endsAfter } from '../../../lib/kernel/bytes.ts';
import { sleep } from '../../../lib/kernel/clock.ts';
import { isClaimed, type Member, resolveMembers } from '../../../lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID, type ReplicaId, type StoreId } from '../../../lib/kernel/ids.ts';
import type { CallContext } from '../../core/routing/call-context.ts';
import { replicaById } from '../../core/shard/model/shard-meta.ts';
import { type LeaderTransfer, transferLocally } from '../../core/store/leader-transfer.ts';
import type { LocalShard, LocalStore } from '../../core/store/local-store.ts';
import type { PeerAccess } from '../../prophet/client/address-book.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';
import type { EventQuery } from '../../prophet/events/event-log.ts';
import type { MemberHealth, Route } from '../../prophet/protocol.ts';
import type { Health } from '../../server/routes/probes.ts';
import type { KvRouter } from '../kv/client/kv-router.ts';
import type { SplitOutcome } from '../kv/resizing/split-operation.ts';
import type {
  AdminService,
  ClusterStats,
  ClusterView,
  EventsView,
  MemberChange,
  MemberView,
  SafetyView,
  ShardQuery,
  ShardView,
} from './admin-service.ts';
import { ClusterReports, type LocalReports } from './cluster-reports.ts';
import { failWithoutQuorum } from './prophet-majority.ts';

export interface AdminOptions extends PeerAccess {
  readonly localStore: () => LocalStore | undefined;
  readonly prophet: ProphetService;
  readonly kv: Pick<KvRouter, 'split'>;
  readonly reports: LocalReports;
  readonly nodeName: string;
  /** The release of this node. */
  readonly version: string;
  /** Returns the node's liveness and readiness checks. Called for every health request. */
  readonly health: () => Omit<Health, 'isReady'>;
}

const ROUTES_PER_CALL = 1000;
const TRANSFER_ATTEMPTS_MAX = 3;
/** How long to retry: a leader rejects a transfer to a restarted node until it hears from it. */
const TRANSFEREE_WAIT_MS = 1000;
const TRANSFEREE_POLL_MS = 50;

export class Admin implements AdminService {
  readonly #options: AdminOptions;
  readonly #reports: ClusterReports;

  constructor(options: AdminOptions) {
    this.#options = options;
    this.#reports = new ClusterReports(options);
  }

  get storeId(): StoreId {
    return this.#options.localStore()?.storeId ?? NO_ID;
  }

  async shards(query: ShardQuery, context: CallContext): Promise<readonly ShardView[]> {
    const { isLocal, start = EMPTY, limit = Number.POSITIVE_INFINITY } = query;
    if (isLocal) {
      const local = this.#options.localStore()?.shards() ?? [];
      const rest = local.filter(({ meta }) => endsAfter(meta.end, start));
      return rest.slice(0, limit).map(viewOfLocal);
    }
    const views: ShardView[] = [];
    const pageSize = Math.min(limit, ROUTES_PER_CALL);
    for await (const routes of this.#routes(context, { start, pageSize })) {
      views.push(...routes.map(viewOfRoute));
      if (views.length >= limit) break;
    }
    return views.slice(0, limit);
  }

  async stores(context: CallContext): Promise<readonly Store[]> {
    const { stores } = await this.#query((prophet) => prophet.stores({}, context.deadline));
    return stores.map(({ isProphetMember: _, ...view }) => view);
  }

  async cluster(context: CallContext): Promise<ClusterView> {
    const { addressBook, version } = this.#options;
    const { prophetLeaderReplicaId, prophetTerm, prophetMembers, membership, ...status } =
      await this.#query((prophet) => prophet.cluster({}, context.deadline));
    const members = resolveMembers(membership, addressBook.configured);
    // Orders the JSON fields for readability.
    const { clusterId, shardsWithoutLeader, damagedReplicas, ...numbers } = status;
    return {
      clusterId,
      version,
      ...numbers,
      shardsWithoutLeader,
      damagedReplicas,
      prophet: {
        leader: members.find(({ replicaId }) => replicaId === prophetLeaderReplicaId)?.name ?? '',
        term: prophetTerm,
        members: members.map((member) => viewOfMember(member, prophetMembers)),
      },
    };
  }

  events(query: EventQuery, context: CallContext): Promise<EventsView> {
    return this.#reports.events(query, context);
  }

  stats(): Promise<ClusterStats> {
    return this.#reports.stats();
  }

  health(): Health {
    const health = this.#options.health();
    const { isLive, checks } = health;
    const isReady = isLive && checks.every(({ problem }) => problem === '');
    return { ...health, isReady };
  }

  async safety(storeId: StoreId, context: CallContext): Promise<SafetyView> {
    const safety = await this.#query((prophet) => prophet.safety({ storeId }, context.deadline));
    const { canRestart, canForget, blockers, warnings } = safety;
    return { storeId, canRestart, canForget, blockers, warnings };
  }

  async drain(storeId: StoreId, context: CallContext): Promise<void> {
    await this.#options.prophet.drain({ storeId, cancel: false }, context.deadline);
  }

  async cancelDrain(storeId: StoreId, context: CallContext): Promise<void> {
    await this.#options.prophet.drain({ storeId, cancel: true }, context.deadline);
  }

  async changeMember(change: MemberChange, context: CallContext): Promise<void> {
    const { action, name, isForced = false } = change;
    const request =
      action === 'add'
        ? { address: change.address, replicaId: NO_ID }
        : { address: '', replicaId: change.id ?? (await this.#idOf(name, context)) };
    await this.#options.prophet.changeMember(
      { action, name, isForced, ...request },
      context.deadline,
    );
  }

  async #idOf(name: string, context: CallContext): Promise<ReplicaId> {
    const { members } = (await this.cluster(context)).prophet;
    const member = members.findLast((other) => other.name === name);
    if (member !== undefined) return member.id;
    const names = members.map((other) => other.name).join(', ');
    throw new MatrixError('NOT_FOUND', `Prophet has no member ${name}: its members are ${names}`);
  }

  split(key: Uint8Array, context: CallContext): Promise<SplitOutcome> {
    return this.#options.kv.split(key, context);
  }

  async transferLeader(transfer: LeaderTransfer, context: CallContext): Promise<void> {
    const { clock } = this.#options;
    const retryUntil = Math.min(clock.now() + TRANSFEREE_WAIT_MS, context.deadline);
    let leader = await this.#leaderOf(transfer, context);
    for (let hints = 1; ;) {
      try {
        await this.#transferAt(leader, { transfer, context });
        return;
      } catch (error) {
        if (!(error instanceof MatrixError)) throw error;
        if (error.code === 'UNAVAILABLE' && clock.now() + TRANSFEREE_POLL_MS < retryUntil) {
          await sleep(clock, TRANSFEREE_POLL_MS);
          continue;
        }
        if (error.hint?.leader === undefined || hints >= TRANSFER_ATTEMPTS_MAX) throw error;
        hints += 1;
        leader = error.hint.leader.storeId;
      }
    }
  }

  /** Uses the local replica's leader if it knows one, and Prophet's otherwise. */
  async #leaderOf({ shardId }: LeaderTransfer, context: CallContext): Promise<StoreId> {
    const local = this.#options.localStore()?.shard(shardId);
    if (local !== undefined && local.leaderReplicaId !== NO_ID)
      return viewOfLocal(local).leaderStoreId;
    for await (const routes of this.#routes(context)) {
      const route = routes.find(({ shard }) => shard.id === shardId);
      if (route?.leader !== undefined) return route.leader.storeId;
      if (route !== undefined) {
        throw new MatrixError('UNAVAILABLE', `Shard ${shardId} has no known leader`);
      }
    }
    throw new MatrixError('NOT_FOUND', `Shard ${shardId} does not exist`);
  }

  async #transferAt(
    leader: StoreId,
    request: { readonly transfer: LeaderTransfer; readonly context: CallContext },
  ): Promise<void> {
    const { localStore, transport, addressBook } = this.#options;
    const { transfer, context } = request;
    const store = localStore();
    if (store?.storeId === leader) {
      transferLocally(store, transfer);
      return;
    }
    const value = { shardId: transfer.shardId, toStoreId: transfer.storeId };
    const call = { request: { case: 'transferLeader', value } } as const;
    const address = addressBook.requireAddress(leader);
    const { deadline } = context;
    await transport.call(address, call, { toStoreId: leader, deadline });
  }

  /**
   * Fails early if Prophet has no quorum. Only for reads, because an abandoned write could still
   * take effect.
   */
  #query<Result>(call: (prophet: ProphetService) => Promise<Result>): Promise<Result> {
    return failWithoutQuorum(call(this.#options.prophet), this.#options);
  }

  /** Yields the routes in key order, one page at a time. */
  async *#routes(
    { deadline }: CallContext,
    { start: first, pageSize } = { start: EMPTY, pageSize: ROUTES_PER_CALL },
  ): AsyncGenerator<readonly Route[]> {
    let start = first;
    for (;;) {
      const request = { start, end: EMPTY, limit: pageSize };
      const { routes } = await this.#query((prophet) => prophet.routes(request, deadline));
      yield routes;
      const end = routes.at(-1)?.shard.end ?? EMPTY;
      const isProgress = compareBytes(end, start) > 0;
      if (!isProgress || routes.length < pageSize) return;
      start = end;
    }
  }
}

function viewOfLocal({ meta, leaderReplicaId, sizeBytes, keys }: LocalShard): ShardView {
  const leaderStoreId = replicaById(meta, leaderReplicaId)?.storeId ?? NO_ID;
  return { ...meta, leaderStoreId, sizeBytes, keys };
}

function viewOfRoute({ shard, leader, sizeBytes, keys, load }: Route): ShardView {
  const leaderStoreId = leader?.storeId ?? NO_ID;
  return { leaderStoreId, sizeBytes, keys, ...shard, ...(load && { load }) };
}

function viewOfMember(member: Member, replicas: readonly MemberHealth[]): MemberView {
  const { replicaId: id, name, address } = member;
  const replica = replicas.find(({ replicaId }) => replicaId === id);
  const view = { name, address, id, state: stateOf(member, replicas) };
  if (replica === undefined) return view;
  return { ...view, isUp: replica.isUp, isCaughtUp: replica.isCaughtUp };
}

function stateOf(member: Member, replicas: readonly MemberHealth[]): MemberView['state'] {
  if (member.isLeaving) return 'leaving';
  const replica = replicas.find(({ replicaId }) => replicaId === member.replicaId);
  if (replica === undefined) return isClaimed(member) ? 'learner' : 'pending';
  return replica.isLearner ? 'learner' : 'voter';
}
