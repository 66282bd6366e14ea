// Prophet's service on one member: answers the other nodes' requests while this member leads the
// group, and refuses with NOT_LEADER otherwise. Knowledge is in the machine (replicated),
// leadership is volatile, decisions are in the scheduler (pure); this file joins them.
//
// A leader that was deposed without noticing must not mislead: ids and registrations are proposals,
// reads wait for a barrier, and the steps in a heartbeat's answer are void once the epoch moved.

import type { Clock, Timer } from '../../kernel/clock.ts';
import { every } from '../../kernel/clock.ts';
import { descendsFrom } from '../../kernel/cluster-lineage.ts';
import { reportedVersion } from '../../kernel/cluster-version.ts';
import { rejectsWrites } from '../../kernel/disk-level.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { ReplicaId, StoreId } from '../../kernel/ids.ts';
import { NO_ID } from '../../kernel/ids.ts';
import type { Observer } from '../../kernel/observer.ts';
import { showNothing } from './gauges.ts';
import { Housekeeping } from './housekeeping.ts';
import { Leadership } from './leadership.ts';
import type { LocalMember, MemberGroup } from './members/local-member.ts';
import type { ProphetConfig } from './prophet-config.ts';
import { LIMITS } from './prophet-config.ts';
import type * as protocol from './protocol.ts';
import type { RecoveryDecision } from './protocol.ts';
import { judgeSafety } from './safety.ts';
import { checkIdentity } from './state/command-checks.ts';
import type { Command } from './state/commands.ts';
import { answeredValue, encodeCommand } from './state/commands.ts';
import type { ProphetMachine } from './state/prophet-machine.ts';
import { checkSuccession } from './state/succession.ts';
import { describeCluster, describeStores, descriptorOf } from './status.ts';

/** A store that lives is heard of once a second. */
const ALIVE_MS = 3_000;

export interface ProphetOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  /** The group that replicates `machine`. */
  readonly group: MemberGroup;
  readonly machine: ProphetMachine;
  readonly config: ProphetConfig;
  readonly clusterId: string;
  readonly local: LocalMember;
  /** From the disk of a node that took part in the recovery of its cluster. */
  readonly recovery?: RecoveryDecision | undefined;
}

export class Prophet {
  readonly #options: ProphetOptions;
  readonly #housekeeping: Housekeeping;
  /** Volatile knowledge of the term in which this member leads, or last led. */
  #leadership: Leadership | undefined;
  #timer: Timer | undefined;

  constructor(options: ProphetOptions) {
    this.#options = options;
    const { clock, observer, machine, config, clusterId, recovery } = options;
    const propose = (command: Command, deadline: number): Promise<number> =>
      this.#propose(command, deadline);
    this.#housekeeping = new Housekeeping({
      clock,
      observer,
      machine,
      config,
      clusterId,
      recovery,
      propose,
    });
  }

  start(): void {
    const { clock, config } = this.#options;
    this.#timer ??= every(clock, config.consistencyCheckMs, () => this.tick());
  }

  /** Ends the patrol. Proposals that are on their way end by their own deadline. */
  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#leadership = undefined;
    showNothing(this.#options.observer.metrics);
  }

  /** One round of looking at everything; does nothing on a member that does not lead. */
  tick(): void {
    const leadership = this.#currentLeadership();
    if (leadership === undefined || this.#isForeign()) return;
    if (this.#isBehindRecovery()) {
      this.#housekeeping.recover();
      return;
    }
    leadership.members.tick();
    this.#housekeeping.run(leadership);
    leadership.patrol(this.#options.clock.now());
  }

  /** Gives a new store its id, and takes note of a known one's restart. Repeatable. */
  async registerStore(
    request: protocol.RegisterStoreRequest,
    deadline: number,
  ): Promise<protocol.RegisterStoreResponse> {
    const { state } = this.#options.machine;
    const { registrations, heartbeats } = this.#lead();
    const now = this.#options.clock.now();
    const storeId = await registrations.admit(state, request, {
      isAlive: (id) => heartbeats.isHeard(id) && heartbeats.silentMs(id, now) < ALIVE_MS,
      propose: () => this.#propose({ type: 'register-store', ...request }, deadline),
      reinstate: (id) => this.#reinstate(id, deadline),
    });
    const leadership = this.#lead();
    leadership.heartbeats.noteStore(storeId, this.#options.clock.now());
    return { storeId, initialShards: leadership.initialShardsFor(storeId) };
  }

  /**
   * Cancels the drain of a replaced store, also one that is still in the log. This comes before the
   * registration, as nothing tells that drain from one that a person asked for afterwards.
   */
  async #reinstate(storeId: StoreId, deadline: number): Promise<void> {
    try {
      await this.drain({ storeId, cancel: true }, deadline);
    } catch (error) {
      // It was removed meanwhile, which the registration will say.
      if (!(error instanceof MatrixError) || error.code !== 'PRECONDITION_FAILED') throw error;
    }
  }

  /** Takes a store's word and answers what its leaders should do. Refused: the store must end. */
  async storeHeartbeat(
    request: protocol.StoreHeartbeatRequest,
  ): Promise<protocol.StoreHeartbeatResponse> {
    const leadership = this.#lead();
    const { storeId } = request;
    const { state } = this.#options.machine;
    const { stores } = state;
    const store = stores.get(storeId);
    if (store === undefined) throw mismatch(`Store ${storeId} is not known to this cluster`);
    const refusal = checkIdentity(store, request);
    if (refusal !== undefined) throw new MatrixError(refusal.code, refusal.text, { retry: 'no' });
    checkSuccession(state, store);
    if (!leadership.takeHeartbeat(request, this.#options.clock.now())) {
      throw mismatch(`Store ${storeId} was started again by a newer process`);
    }
    leadership.members.upgrade.noteStore(storeId, reportedVersion(request.supportedVersion));
    return {
      prophetTerm: leadership.term,
      steps: leadership.stepsFor(storeId),
      initialShards: leadership.initialShardsFor(storeId),
      stores: [...stores.values()]
        .filter((other) => other.state !== 'removed' && other.address !== '')
        .map((other) => ({ ...descriptorOf(other), incarnation: other.incarnation })),
      fullStoreIds: [...stores.keys()].filter((id) =>
        rejectsWrites(leadership.heartbeats.numbers(id).diskLevel),
      ),
      isDraining: store.state === 'draining',
    };
  }

  /** Hands out consecutive ids: a proposal each time, so that no deposed leader can. */
  async allocateIds(
    { count }: protocol.AllocateIdsRequest,
    deadline: number,
  ): Promise<protocol.AllocateIdsResponse> {
    this.#lead();
    if (!Number.isInteger(count) || count < 1 || count > LIMITS.idsPerCallMax) {
      throw new MatrixError('INVALID_ARGUMENT', `Cannot allocate ${count} ids at once`);
    }
    return { first: await this.#propose({ type: 'extend-ids', count }, deadline) };
  }

  /**
   * Which shards serve a range. Answered at once by a new leader: from what is written (lesson 21).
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
        };
      });
    return { routes };
  }

  async stores(_: protocol.Nothing, deadline: number): Promise<protocol.StoresResponse> {
    const leadership = await this.#leadUpToDate(deadline);
    const { machine, clock } = this.#options;
    return { stores: describeStores(machine.state, leadership, clock.now()) };
  }

  async cluster(_: protocol.Nothing, deadline: number): Promise<protocol.ClusterResponse> {
    const leadership = await this.#leadUpToDate(deadline);
    const { machine, clock, group, clusterId, config } = this.#options;
    const { leader } = group.status();
    const members = leadership.members.health();
    const versionBlockedBy = leadership.members.upgrade.blockedBy;
    const at = { now: clock.now(), leader, members, versionBlockedBy };
    const status = describeCluster(machine.state, leadership, at);
    // The first leader serves requests before it has replicated its configuration.
    if (status.clusterId === '') return { ...status, clusterId, maxReplicas: config.maxReplicas };
    return status;
  }

  /** Whether the cluster can do without a store, for a while or for good. */
  async safety(
    { storeId }: protocol.SafetyRequest,
    deadline: number,
  ): Promise<protocol.SafetyResponse> {
    const leadership = await this.#leadUpToDate(deadline);
    const { stores } = this.#options.machine.state;
    const store = stores.get(storeId);
    if (store === undefined) throw new MatrixError('NOT_FOUND', `Store ${storeId} is not known`);
    const now = this.#options.clock.now();
    const { heartbeats } = leadership;
    const isHeard = (id: StoreId): boolean =>
      heartbeats.isHeard(id) && heartbeats.silentMs(id, now) < LIMITS.safetySilenceMs;
    return judgeSafety(leadership.cluster(now), {
      storeId,
      doubt: leadership.doubt(now),
      heard: new Set([...stores.keys()].filter(isHeard)),
      prophet: store.isProphetMember ? leadership.members.votersBeside(store.name) : undefined,
    });
  }

  /** As this member has written it down, whoever leads: it may be old. */
  newestStartOf(storeId: StoreId): number | undefined {
    return this.#options.machine.state.stores.get(storeId)?.incarnation;
  }

  /**
   * Begins to empty a store, or ends that. Refused at once when it could never be emptied (lesson
   * 11).
   */
  async drain(
    { storeId, cancel }: protocol.DrainRequest,
    deadline: number,
  ): Promise<protocol.Nothing> {
    if (cancel) this.#lead();
    else await this.#checkDrain(storeId, deadline);
    const state = cancel ? 'serving' : 'draining';
    await this.#propose({ type: 'set-store-state', storeId, state }, deadline);
    return {};
  }

  async #checkDrain(storeId: StoreId, deadline: number): Promise<void> {
    const leadership = await this.#leadUpToDate(deadline);
    const { machine, clock } = this.#options;
    const objection = leadership.objectionToDrain(storeId, clock.now());
    if (machine.state.stores.get(storeId)?.state === 'serving' && objection !== '') {
      throw new MatrixError('PRECONDITION_FAILED', objection);
    }
  }

  /**
   * Whether a member with this disk may vote (ADR 0008). The first disk of a name claims it;
   * another disk under the same name has forgotten the votes of the first.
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
      throw new MatrixError('INVALID_ARGUMENT', `Prophet has no member named ${name}`);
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

  /** Adds, removes or replaces a member of Prophet. */
  async changeMember(
    request: protocol.ChangeMemberRequest,
    deadline: number,
  ): Promise<protocol.Nothing> {
    const { members } = await this.#leadUpToDate(deadline);
    await members.change(request, deadline);
    return {};
  }

  async #propose(command: Command, deadline: number): Promise<number> {
    return answeredValue(await this.#options.group.propose(encodeCommand(command), deadline));
  }

  /** This leadership, after everything that was committed before the call is applied here. */
  async #leadUpToDate(deadline: number): Promise<Leadership> {
    this.#lead();
    await this.#options.group.barrier(deadline);
    return this.#lead();
  }

  #lead(): Leadership {
    const leadership = this.#currentLeadership();
    if (leadership === undefined) {
      const { leader, term } = this.#options.group.status();
      throw notLeader(leader, term);
    }
    const { clusterId } = this.#options.machine.state.cluster;
    if (this.#isBehindRecovery()) {
      const text = `Prophet still has to learn of the recovery of cluster ${clusterId}`;
      throw new MatrixError('UNAVAILABLE', text);
    }
    if (!this.#isForeign()) return leadership;
    throw mismatch(`Cluster id is ${clusterId}, not ${this.#options.clusterId}`);
  }

  /** True when the data directory belongs to another cluster than the configuration says. */
  #isForeign(): boolean {
    const { clusterId } = this.#options.machine.state.cluster;
    return clusterId !== '' && clusterId !== this.#options.clusterId && !this.#isBehindRecovery();
  }

  /** True until the group has applied what was decided: ids that it hands out may be taken. */
  #isBehindRecovery(): boolean {
    const { clusterId, recovery, machine } = this.#options;
    const known = machine.state.cluster.clusterId;
    // A member that was left may have been so far behind that it did not even know the cluster's
    // name.
    return known === '' ? recovery !== undefined : descendsFrom(clusterId, known);
  }

  /** The leadership of the current term; begun with empty hands when the term is a new one. */
  #currentLeadership(): Leadership | undefined {
    const { isReadyLeader, term } = this.#options.group.status();
    if (!isReadyLeader) {
      if (this.#leadership !== undefined) {
        this.#options.observer.log.info({ term }, 'Prophet lost the lead');
        showNothing(this.#options.observer.metrics);
      }
      this.#leadership = undefined;
      return undefined;
    }
    if (this.#leadership?.term === term) return this.#leadership;
    this.#options.observer.log.info({ term }, 'Prophet leads');
    this.#leadership = new Leadership({
      ...this.#options,
      term,
      propose: (command, deadline) => this.#propose(command, deadline),
    });
    return this.#leadership;
  }
}

function mismatch(text: string): MatrixError {
  return new MatrixError('STORE_MISMATCH', text, { retry: 'no' });
}

function notLeader(leader: ReplicaId, term: number): MatrixError {
  const text = 'This member does not lead Prophet';
  if (leader === NO_ID) return new MatrixError('NOT_LEADER', text, { retry: 'later' });
  return new MatrixError('NOT_LEADER', text, {
    hint: { leader: { replicaId: leader, storeId: NO_ID, term } },
  });
}
