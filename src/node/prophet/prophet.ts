// The Prophet service on one member. It serves requests from other nodes while the member leads the
// Raft group, and rejects them with NOT_LEADER otherwise. This file connects the replicated state
// machine, the leader's volatile state and the pure scheduler.
//
// A stale leader must do no harm. Id allocations and registrations are therefore Raft proposals,
// reads wait for a read barrier, and the steps in a heartbeat response are invalid once the shard's
// epoch has changed.

import { withoutCutoffs } from '../../lib/auth/certificate-cutoffs.ts';
import { checkChange } from '../../lib/auth/policy-limits.ts';
import { type Clock, every, type Timer } from '../../lib/kernel/clock.ts';
import { descendsFrom } from '../../lib/kernel/cluster/cluster-lineage.ts';
import { CUTOFF_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import { resolveMembers } from '../../lib/kernel/cluster/membership.ts';
import { hasCode, invalid, MatrixError } from '../../lib/kernel/errors.ts';
import { NO_ID, type ReplicaId, type StoreId } from '../../lib/kernel/ids.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import type { CatalogLeader } from './catalog/catalog-leader.ts';
import { checkSplit } from './cluster-limits.ts';
import { EventLog } from './events/event-log.ts';
import { resetGauges } from './gauges.ts';
import { Housekeeping } from './housekeeping.ts';
import { instanceIdOf } from './instance-id.ts';
import { Leadership } from './leadership.ts';
import type { LocalMember, MemberGroup } from './members/local-member.ts';
import { countMissingReplicas } from './missing-replicas.ts';
import { LIMITS, type ProphetConfig } from './prophet-config.ts';
import type * as protocol from './protocol.ts';
import type { RecoveryDecision } from './protocol.ts';
import { checkSafety } from './safety.ts';
import { SlowLeader } from './slow-leader.ts';
import { checkIdentity, type ProphetState } from './state/command-checks.ts';
import { type Command, decodeResult, encodeCommand } from './state/commands.ts';
import type { ProphetMachine } from './state/prophet-machine.ts';
import type { StoreRecord } from './state/records.ts';
import { checkSuccession } from './state/succession.ts';
import { describeCluster, describeStores, descriptorOf } from './status.ts';
import { findStuckKeyspaces } from './stuck-keyspaces.ts';

/** A store counts as alive for this long after a heartbeat. It sends one every second. */
const ALIVE_MS = 3_000;
/** A round that is this late shows that the process was paused or its event loop blocked. */
const STALL_MS = 1_000;

export interface ProphetOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  /** The group that replicates `machine`. */
  readonly group: MemberGroup;
  readonly machine: ProphetMachine;
  readonly config: ProphetConfig;
  readonly clusterId: string;
  readonly local: LocalMember;
  /** The decision of an offline recovery, read from the disk of a node that took part in it. */
  readonly recovery?: RecoveryDecision | undefined;
}

export class Prophet {
  readonly eventLog: EventLog;
  readonly #options: ProphetOptions;
  readonly #housekeeping: Housekeeping;
  readonly #slowLeader = new SlowLeader();
  /** The volatile state of the term in which this member leads, or last led. */
  #leadership: Leadership | undefined;
  /** The time of the last round or call, while the rounds run. */
  #activeAt: number | undefined;
  #timer: Timer | undefined;

  constructor(options: ProphetOptions) {
    this.#options = options;
    this.eventLog = new EventLog(options.clock);
    this.#housekeeping = new Housekeeping({ ...options, propose: this.#propose });
    options.machine.watchShards((id) => this.#leadership?.notePersisted(id));
  }

  start(): void {
    const { clock, config } = this.#options;
    this.#activeAt = clock.now();
    this.#timer ??= every(clock, config.scheduleIntervalMs, () => this.tick());
  }

  /** Stops scheduling. Proposals in flight end at their own deadlines. */
  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#activeAt = undefined;
    this.#leadership = undefined;
    resetGauges(this.#options.observer.metrics);
  }

  /** Runs one round of background work. Does nothing unless this member is the leader. */
  tick(): void {
    const leadership = this.#currentLeadership();
    if (leadership === undefined || this.#isForeign()) return;
    if (this.#isBehindRecovery()) {
      this.#housekeeping.recover();
      return;
    }
    leadership.members.tick();
    if (!leadership.isLoaded) return;
    this.#housekeeping.run(leadership);
    leadership.runRound(this.#options.clock.now());
  }

  /** Assigns an id to a new store, or records the restart of a known one. Idempotent. */
  async registerStore(
    request: protocol.RegisterStoreRequest,
    deadline: number,
  ): Promise<protocol.RegisterStoreResponse> {
    const { state } = this.#options.machine;
    const { registrations, heartbeats } = this.#lead();
    const now = this.#options.clock.now();
    const storeId = await registrations.admit(state, request, {
      isAlive: (id) => heartbeats.silentMs(id, now) < ALIVE_MS,
      propose: () => this.#propose({ type: 'register-store', ...request }, deadline),
      reinstate: (id) => this.#reinstate(id, deadline),
    });
    const leadership = this.#lead();
    leadership.heartbeats.noteStore(storeId, this.#options.clock.now());
    return { storeId, initialShards: leadership.initialShardsFor(storeId) };
  }

  /**
   * When the disk of a replaced store returns, cancels the drain that Prophet started for it, even
   * if that drain is not applied yet. Call this before registering the store: afterwards, the
   * drain looks like one that an administrator requested.
   */
  async #reinstate(storeId: StoreId, deadline: number): Promise<void> {
    try {
      await this.drain({ storeId, cancel: true }, deadline);
    } catch (error) {
      // The store was removed in the meantime. The registration reports that.
      if (!hasCode(error, 'PRECONDITION_FAILED')) throw error;
    }
  }

  /**
   * Processes a heartbeat and returns the steps for the store's leaders. A store whose identity is
   * rejected must stop.
   */
  async storeHeartbeat(
    request: protocol.StoreHeartbeatRequest,
  ): Promise<protocol.StoreHeartbeatResponse> {
    const leadership = this.#lead();
    const { storeId } = request;
    const { machine } = this.#options;
    const { state } = machine;
    const store = state.stores.get(storeId);
    if (store === undefined) throw mismatch(`Store ${storeId} is not registered in this cluster`);
    const rejection = checkIdentity(store, request);
    if (rejection !== undefined)
      throw new MatrixError(rejection.code, rejection.text, { retry: 'no' });
    checkSuccession(state, store);
    if (!leadership.takeHeartbeat(request, this.#options.clock.now())) {
      throw mismatch(`Store ${storeId} is in use by a newer process`);
    }
    leadership.members.upgrade.noteStore(storeId, request.supportedVersion ?? 0);
    // Send the store list only if it changed, or traffic would be quadratic in the stores.
    const { storesRevision } = machine;
    const hasList =
      request.prophetTerm === leadership.term && request.storesRevision === storesRevision;
    const stores = hasList ? [] : addressedStores(state);
    return {
      prophetTerm: leadership.term,
      steps: leadership.stepsFor(storeId),
      initialShards: leadership.initialShardsFor(storeId),
      storesRevision,
      stores: stores.map((one) => ({ incarnation: one.incarnation, ...descriptorOf(one) })),
      fullStoreIds: leadership.heartbeats.fullStoreIds(),
      isDraining: store.state === 'draining',
      ...leadership.splitAdviceFor(storeId),
    };
  }

  /** Allocates consecutive ids. Each call is a proposal, so a stale leader cannot allocate any. */
  async allocateIds(
    { count, splitReason = '' }: protocol.AllocateIdsRequest,
    deadline: number,
  ): Promise<protocol.AllocateIdsResponse> {
    const leadership = this.#lead();
    if (!Number.isInteger(count) || count < 1 || count > LIMITS.idsPerCallMax) {
      throw invalid(`Cannot allocate ${count} ids at once`);
    }
    // Only a split needs several ids: one for each new shard and replica.
    if (count > 1) checkSplit(this.#options.machine.state);
    const first = await this.#propose({ type: 'extend-ids', count }, deadline);
    leadership.events.expectSplit({ first, count, reason: splitReason });
    return { first };
  }

  /**
   * The shards that cover a range. A new leader responds from the persisted shards, and does not
   * wait for reports (lesson 21).
   */
  async routes(
    request: protocol.RoutesRequest,
    deadline: number,
  ): Promise<protocol.RoutesResponse> {
    const leadership = await this.#leadUpToDate(deadline);
    const now = this.#options.clock.now();
    const routes = leadership
      .routes()
      .find(request, request.limit)
      .map((shard) => {
        const status = leadership.heartbeats.status(shard.id);
        const leader = leadership.heartbeats.leader(shard.id, now);
        const { replicaId, storeId } = leader ?? { replicaId: NO_ID, storeId: NO_ID };
        return {
          shard,
          ...(status && leader ? { leader: { replicaId, storeId, term: status.term } } : {}),
          sizeBytes: status?.sizeBytes ?? 0,
          keys: status?.keys ?? 0,
          load: leadership.heartbeats.loads.get(shard.id),
        };
      });
    return { routes };
  }

  async stores(_: protocol.Empty, deadline: number): Promise<protocol.StoresResponse> {
    const leadership = await this.#leadUpToDate(deadline);
    const { machine, clock } = this.#options;
    const stores = describeStores(machine.state, leadership, clock.now());
    return { stores, instanceId: instanceIdOf(machine.state) };
  }

  async cluster(_: protocol.Empty, deadline: number): Promise<protocol.ClusterResponse> {
    await this.#lead().memberOptions.refresh();
    const leadership = await this.#leadUpToDate(deadline);
    const { machine, clock, group, clusterId, config } = this.#options;
    const { leader } = group.status();
    const status = describeCluster(machine.state, leadership, { now: clock.now(), leader });
    // The first leader serves requests before it has replicated its configuration.
    if (status.clusterId === '') return { ...status, clusterId, maxReplicas: config.maxReplicas };
    return status;
  }

  /** Checks whether a store can safely be restarted or permanently removed. */
  async safety(
    { storeId }: protocol.SafetyRequest,
    deadline: number,
  ): Promise<protocol.SafetyResponse> {
    const leadership = await this.#leadUpToDate(deadline);
    const { stores } = this.#options.machine.state;
    const store = stores.get(storeId);
    if (store === undefined) throw new MatrixError('NOT_FOUND', `Store ${storeId} does not exist`);
    const now = this.#options.clock.now();
    const { heartbeats } = leadership;
    const cluster = leadership.cluster(now);
    const stuck = findStuckKeyspaces(cluster, leadership);
    const safety = checkSafety(cluster, {
      storeId,
      uncertainty: leadership.uncertainty(now, stuck),
      stuck,
      hasAllReports: heartbeats.isComplete(),
      alive: new Set([...stores.keys()].filter((id) => heartbeats.isAlive(id, now))),
      prophet: store.isProphetMember ? leadership.members.votersBeside(store.name) : undefined,
    });
    const predecessors = [...stores.values()]
      .filter(({ id, name }) => name === store.name && cluster.stores.get(id)?.isReplaced)
      .map(({ id }) => id);
    const awaitsReports = heartbeats.ageMs(now) < LIMITS.safetyTimeoutMs;
    const missingReplicas = countMissingReplicas(cluster, {
      storeId,
      predecessors,
      awaitsReports,
      stuck,
    });
    return { ...safety, ...(missingReplicas > 0 && { missingReplicas }) };
  }

  /** The store in this member's local state, which may be stale. Needs no leader. */
  recordOf(storeId: StoreId): StoreRecord | undefined {
    return this.#options.machine.state.stores.get(storeId);
  }

  /** Starts or cancels a drain. Rejects a drain at once if it could never finish (lesson 11). */
  async drain(
    { storeId, cancel }: protocol.DrainRequest,
    deadline: number,
  ): Promise<protocol.Empty> {
    if (cancel) this.#lead();
    else await this.#checkDrain(storeId, deadline);
    const state = cancel ? 'serving' : 'draining';
    await this.#propose({ type: 'set-store-state', storeId, state }, deadline);
    return {};
  }

  async #checkDrain(storeId: StoreId, deadline: number): Promise<void> {
    const leadership = await this.#leadUpToDate(deadline);
    const { machine, clock } = this.#options;
    const objection = leadership.drainBlocker(storeId, clock.now());
    if (machine.state.stores.get(storeId)?.state === 'serving' && objection !== '') {
      throw new MatrixError('PRECONDITION_FAILED', objection);
    }
  }

  /**
   * Checks whether a member with this disk may vote (ADR 0008). The first disk claims the name. Any
   * other disk under the same name lacks the votes that the first one cast.
   */
  async probeMember(
    request: protocol.ProbeMemberRequest,
    deadline: number,
  ): Promise<protocol.ProbeMemberResponse> {
    const { name, nonce } = request;
    const { machine, local } = this.#options;
    if (machine.state.membership !== undefined) {
      const { members } = await this.#leadUpToDate(deadline);
      return { hasTakenPart: await members.claim(request, deadline) };
    }
    if (!local.configured.some((member) => member.name === name)) {
      this.#lead();
      throw invalid(`Prophet has no member named ${name}`);
    }
    if (nonce.length === 0) {
      await this.#leadUpToDate(deadline);
      return { hasTakenPart: machine.state.members.has(name) };
    }
    this.#lead();
    return {
      hasTakenPart: (await this.#propose({ type: 'claim-member', name, nonce }, deadline)) === 1,
    };
  }

  async changeMember(
    request: protocol.ChangeMemberRequest,
    deadline: number,
  ): Promise<protocol.Empty> {
    const { members } = await this.#leadUpToDate(deadline);
    await members.change(request, deadline);
    return {};
  }

  /** Reads after a barrier, so that a deposed leader cannot confirm an outdated policy. */
  async readPolicy(
    { minRevision }: protocol.ReadPolicyRequest,
    deadline: number,
  ): Promise<protocol.ReadPolicyResponse> {
    await this.#leadUpToDate(deadline);
    const { policy } = this.#options.machine.state;
    const { revision } = policy;
    return { revision, policy: revision >= minRevision ? policy : undefined };
  }

  async preparePolicyChange(
    _: protocol.Empty,
    deadline: number,
  ): Promise<protocol.PreparePolicyChangeResponse> {
    const { clock, machine } = this.#options;
    await this.#leadAtNewestVersion(deadline);
    return { revision: machine.state.policy.revision, wallMs: Math.floor(clock.wallNow()) };
  }

  async changePolicy(
    request: protocol.ChangePolicyRequest,
    deadline: number,
  ): Promise<protocol.ChangePolicyResponse> {
    const { machine, local } = this.#options;
    // Keeps an oversized change out of the log.
    checkChange(request.change);
    await this.#leadUpToDate(deadline);
    // A member of an older release could not read cutoffs in the log.
    const isEarly = machine.state.clusterVersion < CUTOFF_VERSION;
    const change =
      isEarly && request.change.type === 'merge' ? withoutCutoffs(request.change) : request.change;
    const revision = await this.#propose({ type: 'change-policy', ...request, change }, deadline);
    const members = resolveMembers(machine.state.membership, local.configured);
    const nodes = [...members, ...addressedStores(machine.state)];
    return { revision, nodes: nodes.map(({ name, address }) => ({ name, address })) };
  }

  async listKeyspaces(
    _: protocol.Empty,
    deadline: number,
  ): Promise<protocol.ListKeyspacesResponse> {
    return (await this.#catalog(deadline)).list();
  }

  async placeKeyspace(
    request: protocol.PlaceKeyspaceRequest,
    deadline: number,
  ): Promise<protocol.PlaceKeyspaceResponse> {
    await this.#leadAtNewestVersion(deadline);
    return (await this.#catalog(deadline)).place(request, deadline);
  }

  async lastRevision(
    { name }: protocol.LastRevisionRequest,
    deadline: number,
  ): Promise<protocol.LastRevisionResponse> {
    await this.#catalog(deadline);
    const { catalog, policy } = this.#options.machine.state;
    return { revision: catalog.lastRevisionOf(name) ?? 0, policyRevision: policy.revision };
  }

  async giveUpKeyspace(
    request: protocol.GiveUpKeyspaceRequest,
    deadline: number,
  ): Promise<protocol.Empty> {
    return (await this.#catalog(deadline)).giveUp(request, deadline);
  }

  async reportKeyspaces(
    request: protocol.ReportKeyspacesRequest,
    deadline: number,
  ): Promise<protocol.ReportKeyspacesResponse> {
    return (await this.#catalog(deadline)).report(request, deadline);
  }

  /** Waits for a barrier, so that a deposed leader cannot confirm a keyspace that was given up. */
  async #catalog(deadline: number): Promise<CatalogLeader> {
    return (await this.#leadUpToDate(deadline)).catalog;
  }

  /**
   * Raises the version of a new cluster if every node supports it. Otherwise its first users and
   * keyspaces could come before the next tick, and get the rules of the oldest version.
   */
  async #leadAtNewestVersion(deadline: number): Promise<void> {
    const { upgrade } = (await this.#leadUpToDate(deadline)).members;
    if (upgrade.isDue && !this.#options.machine.hasRaisedVersion) await upgrade.raise(deadline);
  }

  readonly #propose = async (command: Command, deadline: number): Promise<number> =>
    decodeResult(await this.#options.group.propose(encodeCommand(command), deadline));

  /**
   * Returns the leader state once every entry committed before the call is applied locally.
   *
   * If the voters change meanwhile, another barrier carries that commit to a quorum. Until then the
   * followers use the old configuration, in which they may be unable to replace a lost leader.
   */
  async #leadUpToDate(deadline: number): Promise<Leadership> {
    const { group } = this.#options;
    const countVoters = (): number => group.members().filter(({ isLearner }) => !isLearner).length;
    this.#lead();
    for (;;) {
      const voters = countVoters();
      await group.barrier(deadline);
      const leadership = this.#lead();
      if (!leadership.isLoaded) await leadership.loaded;
      else if (countVoters() === voters) return leadership;
    }
  }

  #lead(): Leadership {
    const leadership = this.#currentLeadership();
    if (leadership === undefined) {
      const { leader, term } = this.#options.group.status();
      throw notLeader(leader, term);
    }
    const { clusterId } = this.#options.machine.state.cluster;
    if (this.#isBehindRecovery()) {
      const text = `Prophet has not yet applied the recovery of cluster ${clusterId}`;
      throw new MatrixError('UNAVAILABLE', text);
    }
    if (!this.#isForeign()) return leadership;
    throw mismatch(`Cluster id is ${clusterId}, not ${this.#options.clusterId}`);
  }

  /** True if the data directory belongs to a different cluster than the configured one. */
  #isForeign(): boolean {
    const { clusterId } = this.#options.machine.state.cluster;
    return clusterId !== '' && clusterId !== this.#options.clusterId && !this.#isBehindRecovery();
  }

  /** True until the group has applied the recovery decision. Until then it could reuse ids. */
  #isBehindRecovery(): boolean {
    const { clusterId, recovery, machine } = this.#options;
    const known = machine.state.cluster.clusterId;
    // A surviving member may have lagged so far that it never stored the cluster id.
    return known === '' ? recovery !== undefined : descendsFrom(clusterId, known);
  }

  /** The leader state of the current term. Each new term starts with an empty one. */
  #currentLeadership(): Leadership | undefined {
    this.#detectStall();
    const { isReadyLeader, term } = this.#options.group.status();
    if (!isReadyLeader) {
      if (this.#leadership !== undefined) {
        this.#options.observer.log.info({ term }, 'Lost Prophet leadership');
        resetGauges(this.#options.observer.metrics);
      }
      this.#leadership = undefined;
      return undefined;
    }
    if (this.#leadership?.term === term) return this.#leadership;
    this.#options.observer.log.info({ term }, 'Became Prophet leader');
    const { eventLog } = this;
    this.#leadership = new Leadership({
      ...this.#options,
      term,
      eventLog,
      slowLeader: this.#slowLeader,
      propose: this.#propose,
    });
    return this.#leadership;
  }

  /** Runs before calls too, because after a stall they may precede the late round. */
  #detectStall(): void {
    if (this.#activeAt === undefined) return;
    const { clock, config } = this.#options;
    const lateMs = clock.now() - this.#activeAt - config.scheduleIntervalMs;
    this.#activeAt = clock.now();
    if (lateMs >= STALL_MS) this.#leadership?.heartbeats.noteStall(lateMs);
  }
}

function addressedStores({ stores }: ProphetState): readonly StoreRecord[] {
  return [...stores.values()].filter(({ state, address }) => state !== 'removed' && address !== '');
}

function mismatch(text: string): MatrixError {
  return new MatrixError('STORE_MISMATCH', text, { retry: 'no' });
}

function notLeader(leader: ReplicaId, term: number): MatrixError {
  const text = "This member is not Prophet's leader";
  if (leader === NO_ID) return new MatrixError('NOT_LEADER', text, { retry: 'later' });
  return new MatrixError('NOT_LEADER', text, {
    hint: { leader: { replicaId: leader, storeId: NO_ID, term } },
  });
}
