// What Prophet needs from the node that it runs on in order to manage its own group.

import type { Member, MemberAddress } from '../../../kernel/membership.ts';
import type { ReplicatedGroup } from '../../shard/model/state-machine.ts';
import type { MemberHealth, MemberStep } from '../protocol.ts';

export interface MemberGroup extends ReplicatedGroup {
  /** The Raft configuration at this moment, while this member leads; empty otherwise. */
  members(): readonly MemberHealth[];
  /** False if the step is unsafe or impossible now. */
  takeStep(step: MemberStep): boolean;
}

export interface VersionReport {
  /** The highest cluster version that the node's release supports. */
  readonly supportedVersion: number;
  /** The cluster version in its data directory: no release that lacks it can start there. */
  readonly clusterVersion: number;
}

export interface LocalMember {
  readonly name: string;
  /** From `--initial-prophet`. */
  readonly configured: readonly MemberAddress[];
  /** It was started with `--join`. */
  readonly isJoining: boolean;
  versions(): VersionReport;
  /** Stores the version durably and passes it on to all peers. */
  storeVersion(clusterVersion: number): Promise<void>;
  /** Undefined if the member does not respond. Never rejects. */
  askVersions(member: Member): Promise<VersionReport | undefined>;
}
