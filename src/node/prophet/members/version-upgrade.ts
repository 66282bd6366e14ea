// Raises the cluster version during one term of Prophet's leader (ADR 0040), in three phases:
//
// 1. Every member and every store reports that it supports the version. Until then any node can
//    go back to its older release.
// 2. Every member stores the version in its data directory, which an older release then rejects.
// 3. The group commits the version. No member can misread that command, or any that follows.

import type { Clock } from '../../../lib/kernel/clock.ts';
import { OLDEST_CLUSTER_VERSION } from '../../../lib/kernel/cluster/cluster-version.ts';
import { isClaimed, type Member, resolveMembers } from '../../../lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import { LIMITS } from '../prophet-config.ts';
import type { Command } from '../state/commands.ts';
import type { ProphetMachine } from '../state/prophet-machine.ts';
import { successorOf } from '../state/succession.ts';
import type { Heartbeats } from '../view/heartbeats.ts';
import type { LocalMember, VersionReport } from './local-member.ts';

export interface VersionUpgradeOptions {
  readonly machine: ProphetMachine;
  readonly local: LocalMember;
  readonly heartbeats: Heartbeats;
  readonly clock: Clock;
  readonly propose: (command: Command, deadline: number) => Promise<number>;
}

/** By the name of the member. Undefined if it has not responded. */
type Reports = ReadonlyMap<string, VersionReport | undefined>;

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
   * Raises nothing while a node is too old or unreachable. Rejects with UNAVAILABLE while the
   * members are storing the version.
   */
  async raise(deadline: number): Promise<void> {
    const { local, propose } = this.#options;
    const { supportedVersion: version, clusterVersion: stored } = local.versions();
    const reports = await this.#fetchVersions();
    const blockers = [
      ...[...reports].flatMap(([name, report]) => blocker(name, report?.supportedVersion, version)),
      // Once a member has stored the version, older stores are rejected anyway.
      ...(stored < version ? this.#storeBlockers(version) : []),
    ];
    this.#blockedBy = [...new Set(blockers)].slice(0, NAMED_MAX).join(', ');
    if (blockers.length > 0) return await this.#logOldestVersion(reports, deadline);
    await local.storeVersion(version);
    const confirmed = await this.#fetchVersions();
    if ([...confirmed.values()].some((report) => (report?.clusterVersion ?? 0) < version)) {
      throw new MatrixError('UNAVAILABLE', `Prophet's members are storing version ${version}`);
    }
    await propose({ type: 'raise-version', version }, deadline);
  }

  /**
   * The previous release does not assume the oldest version. If one of its nodes led without that
   * version in the log, it would reject keyspaces and policy changes while any node is down.
   */
  async #logOldestVersion(reports: Reports, deadline: number): Promise<void> {
    const { machine, propose } = this.#options;
    const members = [...reports.values()].map((report) => report?.supportedVersion);
    const supported = [...members, ...this.#supportedByStore.values()];
    if (machine.hasRaisedVersion || !supported.includes(OLDEST_CLUSTER_VERSION)) return;
    await propose({ type: 'raise-version', version: OLDEST_CLUSTER_VERSION }, deadline);
  }

  async #fetchVersions(): Promise<Reports> {
    const { machine, local } = this.#options;
    const { membership } = machine.state;
    const hasReplica = (member: Member): boolean => membership === undefined || isClaimed(member);
    const pending = resolveMembers(membership, local.configured)
      .filter((member) => hasReplica(member) && member.name !== local.name)
      .map(async (member) => [member.name, await local.askVersions(member)] as const);
    return new Map(await Promise.all(pending));
  }

  #storeBlockers(version: number): readonly string[] {
    const { machine, heartbeats } = this.#options;
    const { state } = machine;
    const now = this.#options.clock.now();
    return [...state.stores.values()].flatMap((store) => {
      const { id, name } = store;
      if (store.state === 'removed' || successorOf(state, store) !== undefined) return [];
      // A store that has just stopped may be rolling back to its older release.
      const isRecent = heartbeats.heartbeatAgeMs(id, now) < LIMITS.safetyTimeoutMs;
      return blocker(name, isRecent ? this.#supportedByStore.get(id) : undefined, version);
    });
  }
}

function blocker(name: string, supported: number | undefined, wanted: number): readonly string[] {
  if (supported === undefined) return [`${name} has not reported its version`];
  return supported < wanted ? [`${name} runs an older release`] : [];
}
