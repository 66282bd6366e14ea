// Raises the cluster version during one term of Prophet's leader (ADR 0040), in three phases:
//
// 1. Every member and every store reports that it supports the version. Until then any node can
//    go back to its older release.
// 2. Every member stores the version in its data directory, which an older release then rejects.
// 3. The group commits the version. No member can misread that command, or any that follows.

import type { Clock } from '../../../lib/kernel/clock.ts';
import { isClaimed, type Member, resolveMembers } from '../../../lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import { LIMITS } from '../prophet-config.ts';
import type { Command } from '../state/commands.ts';
import type { ProphetMachine } from '../state/prophet-machine.ts';
import { successorOf } from '../state/succession.ts';
import type { Heartbeats } from '../view/heartbeats.ts';
import type { LocalMember, VersionReport } from './local-member.ts';
import { rejected } from './member-changes.ts';

export interface VersionUpgradeOptions {
  readonly machine: ProphetMachine;
  readonly local: LocalMember;
  readonly heartbeats: Heartbeats;
  readonly clock: Clock;
  readonly propose: (command: Command, deadline: number) => Promise<number>;
}

const NAMED_MAX = 5;

export class VersionUpgrade {
  readonly #options: VersionUpgradeOptions;
  readonly #supportedByStore = new Map<StoreId, number>();
  #blockedBy = '';

  constructor(options: VersionUpgradeOptions) {
    this.#options = options;
  }

  /** Whether the leader's release supports a higher version than the cluster has. */
  get isDue(): boolean {
    const { machine, local } = this.#options;
    return machine.state.clusterVersion < local.versions().supportedVersion;
  }

  /** Why the last attempt did not raise the version, or '' if no upgrade is due. */
  get blockedBy(): string {
    return this.isDue ? this.#blockedBy : '';
  }

  noteStore(storeId: StoreId, supportedVersion: number): void {
    this.#supportedByStore.set(storeId, supportedVersion);
  }

  /**
   * Rejects with PRECONDITION_FAILED while a node is too old or unreachable. A membership change
   * passes the members that are `down`, because a lost member could never be replaced if it had to
   * agree. In that case these members, and the stores that are down, are ignored.
   */
  async raise(deadline: number, down?: readonly string[]): Promise<void> {
    const { local, propose } = this.#options;
    const { supportedVersion: version, clusterVersion: stored } = local.versions();
    const reports = await this.#fetchVersions(down);
    const blockers = [
      ...[...reports].flatMap(([name, report]) => blocker(name, report?.supportedVersion, version)),
      // Once a member has stored the version, older stores are rejected anyway.
      ...(stored < version ? this.#storeBlockers(version, down) : []),
    ];
    this.#blockedBy = [...new Set(blockers)].slice(0, NAMED_MAX).join(', ');
    if (blockers.length > 0) {
      const text = `Cluster version ${version} is not available yet: ${this.#blockedBy}`;
      throw this.#awaitsHeartbeat() ? new MatrixError('UNAVAILABLE', text) : rejected(text);
    }
    await local.storeVersion(version);
    const confirmed = await this.#fetchVersions(down);
    if ([...confirmed.values()].some((report) => (report?.clusterVersion ?? 0) < version)) {
      throw new MatrixError('UNAVAILABLE', `Prophet's members are storing version ${version}`);
    }
    await propose({ type: 'raise-version', version }, deadline);
  }

  /** True if a store has just registered or the leader is new, so that the caller should retry. */
  #awaitsHeartbeat(): boolean {
    const { machine, heartbeats, clock } = this.#options;
    return [...machine.state.stores.keys()].some(
      (id) =>
        !this.#supportedByStore.has(id) &&
        heartbeats.heartbeatAgeMs(id, clock.now()) < LIMITS.safetyTimeoutMs,
    );
  }

  async #fetchVersions(
    down: readonly string[] = [],
  ): Promise<ReadonlyMap<string, VersionReport | undefined>> {
    const { machine, local } = this.#options;
    const { membership } = machine.state;
    const hasReplica = (member: Member): boolean => membership === undefined || isClaimed(member);
    const pending = resolveMembers(membership, local.configured)
      .filter((member) => hasReplica(member) && ![local.name, ...down].includes(member.name))
      .map(async (member) => [member.name, await local.askVersions(member)] as const);
    return new Map(await Promise.all(pending));
  }

  #storeBlockers(version: number, down: readonly string[] | undefined): readonly string[] {
    const { machine, heartbeats } = this.#options;
    const { state } = machine;
    const now = this.#options.clock.now();
    return [...state.stores.values()].flatMap((store) => {
      const { id, name } = store;
      if (store.state === 'removed' || successorOf(state, store) !== undefined) return [];
      // A store that has just stopped may be rolling back to its older release.
      const isRecent = heartbeats.heartbeatAgeMs(id, now) < LIMITS.safetyTimeoutMs;
      const isDown = down?.includes(name) === true || heartbeats.liveness(id, now) === 'down';
      if (down !== undefined && isDown && !isRecent) return [];
      return blocker(name, isRecent ? this.#supportedByStore.get(id) : undefined, version);
    });
  }
}

function blocker(name: string, supported: number | undefined, wanted: number): readonly string[] {
  if (supported === undefined) return [`${name} has not reported its version`];
  return supported < wanted ? [`${name} runs an older release`] : [];
}
