// The interfaces that Prophet needs from its node to manage its own Raft group.

import type { Member, MemberAddress } from '../../../lib/kernel/cluster/membership.ts';
import type { ReplicatedGroup } from '../../core/shard/model/state-machine.ts';
import type { MemberHealth, MemberStep } from '../protocol.ts';

export interface MemberGroup extends ReplicatedGroup {
  /** The current Raft configuration if this member is the leader, and otherwise empty. */
  members(): readonly MemberHealth[];
  /** True while the leader's log may hold a configuration change that `members` lacks. */
  hasPendingChange(): boolean;
  /** Starts a step of a membership change. Returns false if it is unsafe or impossible now. */
  takeStep(step: MemberStep): boolean;
}

/** The values of the options that apply to the whole cluster, by their names. */
export type ClusterOptions = Readonly<Record<string, string>>;

export interface VersionReport {
  /** The highest cluster version that the node's release supports. */
  readonly supportedVersion: number;
  /** The cluster version in the node's data directory. A release without it cannot start there. */
  readonly clusterVersion: number;
  readonly clusterOptions?: ClusterOptions;
}

export interface LocalMember {
  readonly name: string;
  /** The members that `--initial-prophet` lists. */
  readonly configured: readonly MemberAddress[];
  /** True if the node was started with `--join`. */
  readonly isJoining: boolean;
  /** How long work has recently waited for the node's event loop and disk. */
  delayMs(): number;
  versions(): VersionReport;
  /** Persists the version and propagates it to all peers. */
  storeVersion(clusterVersion: number): Promise<void>;
  /** Undefined if the member does not respond. Never rejects. */
  askVersions(member: Member): Promise<VersionReport | undefined>;
}
