// Manages Prophet's own Raft group during one leader term (ADR 0041). It handles membership change
// requests, binds new members to their data directories, and moves the Raft configuration towards
// the membership one step at a time. All progress is replicated, so a later leader can continue.

import { AssertionError } from '../../../lib/kernel/assert.ts';
import { EMPTY, equalBytes } from '../../../lib/kernel/bytes.ts';
import {
  foundersOf,
  isClaimed,
  type Member,
  resolveMembers,
  stayingMember,
} from '../../../lib/kernel/cluster/membership.ts';
import { invalid, MatrixError } from '../../../lib/kernel/errors.ts';
import type { ReplicaId } from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import { LIMITS } from '../prophet-config.ts';
import type { ChangeMemberRequest, MemberHealth, ProbeMemberRequest } from '../protocol.ts';
import type { OtherMembers } from '../safety.ts';
import type { MemberGroup } from './local-member.ts';
import {
  changeMembers,
  type GroupView,
  nextSteps,
  rejected,
  withAbsentFoundersReplaced,
  withoutRemoved,
} from './member-changes.ts';
import { VersionUpgrade, type VersionUpgradeOptions } from './version-upgrade.ts';

export interface MemberManagerOptions extends VersionUpgradeOptions {
  readonly observer: Observer;
  readonly group: MemberGroup;
}

export class MemberManager {
  readonly upgrade: VersionUpgrade;
  readonly #options: MemberManagerOptions;
  readonly #startedAt: number;
  readonly #seenAt = new Map<ReplicaId, number>();
  /** Background tasks that are in flight. */
  readonly #running = new Set<string>();

  constructor(options: MemberManagerOptions) {
    this.#options = options;
    this.#startedAt = options.clock.now();
    this.upgrade = new VersionUpgrade(options);
  }

  /**
   * The members' health, smoothed over several observations. A single one is unreliable, because
   * Raft clears its record of active members at every election timeout and refills it one heartbeat
   * later.
   */
  health(): readonly MemberHealth[] {
    const now = this.#options.clock.now();
    return this.#options.group.members().map((replica) => {
      if (replica.isUp) this.#seenAt.set(replica.replicaId, now);
      const seenAt = this.#seenAt.get(replica.replicaId) ?? Number.NEGATIVE_INFINITY;
      const isUp = now - seenAt < LIMITS.memberTimeoutMs;
      return { ...replica, isUp, isCaughtUp: isUp && replica.isCaughtUp };
    });
  }

  /** The voters other than the named member, or undefined if there is no such member. */
  votersBeside(name: string): OtherMembers | undefined {
    const { members, replicas } = this.#view();
    const own = members.filter((member) => member.name === name).map(({ replicaId }) => replicaId);
    if (!replicas.some(({ replicaId }) => own.includes(replicaId))) return undefined;
    const voters = replicas.filter(({ isLearner }) => !isLearner);
    const others = voters.filter(({ replicaId }) => !own.includes(replicaId));
    return { total: voters.length, others };
  }

  /** Starts every task that is due. A failed task is retried in the next round. */
  tick(): void {
    const { machine, group, local, observer } = this.#options;
    const view = this.#view();
    const deadline = this.#options.clock.now() + LIMITS.proposalMs;
    if (this.upgrade.isDue) this.#inBackground('upgrade', () => this.upgrade.raise(deadline));
    if (machine.state.membership === undefined || view.replicas.length === 0) return;
    // Wait for pending changes: one may add a member that, once unlisted, deletes its replica.
    const listed = group.hasPendingChange() ? view.members : withoutRemoved(view);
    if (listed !== view.members) this.#inBackground('unlist', () => this.#put(listed, deadline));
    const step = nextSteps(view).find((candidate) => group.takeStep(candidate));
    if (step !== undefined) observer.log.info({ ...step }, "Changing Prophet's Raft group");
    // The handshake delivers the membership to a joining node, even if it knows no current member.
    for (const member of view.members.filter((other) => !isClaimed(other))) {
      this.#inBackground(`invite ${member.name}`, () => local.askVersions(member));
    }
  }

  /** Starts a transfer to a voter with none of these names. Returns false if there is none. */
  transferLeader(avoided: readonly string[]): boolean {
    const { members, replicas, leader } = this.#view();
    return members
      .filter(
        ({ name, isLeaving, replicaId }) =>
          !isLeaving && replicaId !== leader && !avoided.includes(name),
      )
      .flatMap((member) => replicas.filter(({ replicaId }) => replicaId === member.replicaId))
      .filter(({ isLearner, isCaughtUp }) => !isLearner && isCaughtUp)
      .some(({ replicaId }) =>
        this.#options.group.takeStep({ type: 'transfer-leader', replicaId }),
      );
  }

  /** Resolves when the change is committed. The Raft configuration follows later. */
  async change(request: ChangeMemberRequest, deadline: number): Promise<void> {
    const members = this.#plan(request);
    if (members === undefined) return;
    await this.#put(members, deadline);
    const fields = { action: request.action, member: request.name };
    this.#options.observer.log.info(fields, "Prophet's membership changed");
  }

  /**
   * Returns true if another data directory has claimed the name. An unclaimed name is bound to the
   * requester. Used only after the first membership change.
   */
  async claim({ name, nonce, replicaId }: ProbeMemberRequest, deadline: number): Promise<boolean> {
    const { members } = this.#view();
    const member = stayingMember(members, name);
    if (member === undefined) throw invalid(`Prophet has no member named ${name}`);
    if (isClaimed(member)) return !equalBytes(member.nonce, nonce);
    // A node that does not know its new id would start as a founder, under an old id.
    const isReady = replicaId === member.replicaId && nonce.length > 0;
    if (!isReady || members.some((other) => other.name === name && other.isLeaving)) {
      throw new MatrixError('UNAVAILABLE', `Prophet member ${name} cannot be claimed yet`);
    }
    const claimed = members.map((other) => (other === member ? { ...member, nonce } : other));
    await this.#put(claimed, deadline);
    return false;
  }

  /** Validates the request and returns the new members, or undefined if nothing changes. */
  #plan(request: ChangeMemberRequest): readonly Member[] | undefined {
    const view = this.#view();
    if (view.replicas.length === 0) throw new MatrixError('NOT_LEADER', 'Prophet has a new leader');
    const isNew = this.#options.clock.now() - this.#startedAt < LIMITS.memberTimeoutMs;
    if (isNew && view.replicas.some(({ isUp }) => !isUp)) {
      throw new MatrixError('UNAVAILABLE', "Prophet's new leader has not reached all members yet");
    }
    const members = changeMembers(view, request);
    if (members === view.members) return undefined;
    if (request.action === 'add') this.#checkAddress(request);
    if (request.action !== 'replace') this.#checkJoining(view, request);
    if (this.#options.machine.state.membership !== undefined) return members;
    this.#checkFounders(view);
    return withAbsentFoundersReplaced({ ...view, members });
  }

  /** Checks the leader's `--initial-prophet`, which the first change makes the membership. */
  #checkFounders({ members, replicas, leader }: GroupView): void {
    const { name } = this.#options.local;
    const isLeaderListed = stayingMember(members, name)?.replicaId === leader;
    if (members.length !== replicas.length || !isLeaderListed) {
      throw rejected(`--initial-prophet of ${name} must list the current members and no others`);
    }
    // This founder is about to claim its name. Listing it without a nonce would lock it out.
    const joining = members.find(
      (member) =>
        !isClaimed(member) &&
        replicas.some(({ replicaId, isUp }) => replicaId === member.replicaId && isUp),
    );
    if (joining === undefined) return;
    throw new MatrixError('UNAVAILABLE', `Prophet member ${joining.name} has not joined yet`);
  }

  #checkAddress({ name, address }: ChangeMemberRequest): void {
    const configured = this.#options.local.configured.find((member) => member.name === name);
    if (configured === undefined || configured.address === address) return;
    throw rejected(`--initial-prophet lists ${name} at ${configured.address}, not at ${address}`);
  }

  /**
   * Requires `--join` before the members diverge from the founders, because the founders bootstrap
   * a new cluster if all have empty disks. While the founders are the members, this can happen only
   * after the loss of Prophet. Afterwards it can happen next to a healthy cluster.
   */
  #checkJoining({ members }: GroupView, { isForced }: ChangeMemberRequest): void {
    const { local, machine } = this.#options;
    const founders = machine.state.membership?.founders ?? local.configured;
    const staying = members.filter(({ isLeaving }) => !isLeaving);
    const areFounders =
      staying.length === founders.length &&
      founders.every(({ name }) => stayingMember(staying, name));
    if (!areFounders || local.isJoining || isForced) return;
    throw rejected(
      'After this change, nodes that lose their disks could start a second cluster. Add --join to ' +
        `the configuration of ${founders.map(({ name }) => name).join(', ')}. ` +
        'Then restart them, or repeat this request with --force',
    );
  }

  #view(): GroupView {
    const { machine, local, group } = this.#options;
    const { membership, members: claims, cluster } = machine.state;
    const members =
      membership === undefined
        ? foundersOf(local.configured).map((member) => {
            return { ...member, nonce: claims.get(member.name) ?? EMPTY };
          })
        : resolveMembers(membership, local.configured);
    const { leader } = group.status();
    return { members, replicas: this.health(), leader, nextId: cluster.nextId };
  }

  /** Proposes `members`, which must derive from the current state with no await in between. */
  async #put(members: readonly Member[], deadline: number): Promise<void> {
    const { machine, local, propose } = this.#options;
    const { revision = 0, founders = local.configured } = machine.state.membership ?? {};
    const membership = { revision: revision + 1, members, founders };
    if ((await propose({ type: 'put-membership', membership }, deadline)) > 0) return;
    throw new MatrixError('UNAVAILABLE', "Another change of Prophet's membership came first");
  }

  #inBackground(task: string, work: () => Promise<unknown>): void {
    if (this.#running.has(task)) return;
    this.#running.add(task);
    void work()
      .catch((error: unknown) => {
        if (error instanceof AssertionError) throw error;
        this.#options.observer.log.debug(
          { task, error },
          'Prophet membership task failed; retrying',
        );
      })
      .finally(() => this.#running.delete(task));
  }
}
