// The node's service for administrators and the operator, independent of HTTP.

import type { RequestTotals } from '../../../lib/api/admin/activity.ts';
import type { Cluster, Member, Safety, Store } from '../../../lib/api/admin/cluster.ts';
import type { Complete } from '../../../lib/kernel/json-shape.ts';
import type { KeyspaceReport, SplitResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { CallContext } from '../../core/routing/call-context.ts';
import type { Epoch, ReplicaDescriptor } from '../../core/shard/model/shard-meta.ts';
import type { ClusterEvent, EventQuery } from '../../prophet/events/event-log.ts';
import type { LoadReport } from '../../prophet/protocol.ts';
import type { Health } from '../../server/routes/probes.ts';

export interface ShardView {
  readonly id: number;
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly epoch: Epoch;
  readonly replicas: readonly ReplicaDescriptor[];
  /** The leader's store, or 0 if it is unknown. */
  readonly leaderStoreId: number;
  readonly sizeBytes: number;
  readonly keys: number;
  /** Absent for a shard without recent requests, and in a list of local replicas. */
  readonly load?: Omit<LoadReport, 'shardId'> | undefined;
}

export interface ShardQuery {
  readonly isLocal: boolean;
  /** Starts with the shard that holds this key. Defaults to the first shard. */
  readonly start?: Uint8Array | undefined;
  /** Defaults to no limit. */
  readonly limit?: number | undefined;
}

/** `Complete` makes the optional fields required: only older releases omit them. */
export type SafetyView = Complete<Safety> & { readonly storeId: number };
export type MemberView = Member & Complete<Pick<Member, 'id' | 'state'>>;
export interface ClusterView extends Complete<Cluster> {
  readonly prophet: Omit<Cluster['prophet'], 'members'> & { members: readonly MemberView[] };
}

export type MemberChange = {
  readonly name: string;
  /** Confirms that the founders are configured with `--join`, although they started without it. */
  readonly isForced?: boolean | undefined;
} & (
  | { readonly action: 'add'; readonly address: string }
  | {
      readonly action: 'remove' | 'replace';
      /** The change is a no-op if the name now has a different id. Defaults to the current id. */
      readonly id?: number | undefined;
    }
);

export interface EventsView {
  /** Oldest first. */
  readonly events: readonly ClusterEvent[];
  /** The Prophet members whose events are missing. */
  readonly unreachable: readonly string[];
}

/** The key-value requests that clients have sent to one node, and the usage of its keyspaces. */
export interface NodeStats {
  readonly name: string;
  readonly uptimeMs: number;
  readonly reads: RequestTotals;
  readonly writes: RequestTotals;
  readonly keyspaces: readonly KeyspaceReport[];
}

export interface ClusterStats {
  readonly nodes: readonly NodeStats[];
  /** The nodes that did not respond. */
  readonly unreachable: readonly string[];
}

export interface AdminService {
  /** This node's store id, or 0 before it has one. */
  readonly storeId: number;
  /** The shards that Prophet knows, or with `isLocal` the replicas on this node, in key order. */
  shards(query: ShardQuery, context: CallContext): Promise<readonly ShardView[]>;
  stores(context: CallContext): Promise<readonly Store[]>;
  cluster(context: CallContext): Promise<ClusterView>;
  events(query: EventQuery, context: CallContext): Promise<EventsView>;
  stats(): Promise<ClusterStats>;
  health(): Health;
  safety(storeId: number, context: CallContext): Promise<SafetyView>;
  /** Starts moving all replicas off the store. Rejects if that could never finish (lesson 11). */
  drain(storeId: number, context: CallContext): Promise<void>;
  cancelDrain(storeId: number, context: CallContext): Promise<void>;
  /** Resolves when Prophet has accepted the change; `cluster` shows its progress. */
  changeMember(change: MemberChange, context: CallContext): Promise<void>;
  /** Splits the shard that holds the key, so that a shard starts at the key. Idempotent. */
  split(key: Uint8Array, context: CallContext): Promise<SplitResponse>;
  /** Transfers the shard's leadership to its replica on the given store. */
  transferLeader(
    request: { readonly shardId: number; readonly storeId: number },
    context: CallContext,
  ): Promise<void>;
}
