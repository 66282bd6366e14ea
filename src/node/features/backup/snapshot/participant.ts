// A store's side of a cluster snapshot, as its coordinator (`attempt.ts`) calls it. Every call may
// be repeated, delayed or lost. Failures are MatrixErrors.

import type {
  ClusterSnapshotPage,
  PageRequest,
} from '../../../../lib/backup/api/snapshot-service.ts';
import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';

export interface ClusterSnapshotParticipant {
  /** Opens the snapshot, wakes all replicas, and reports the leaders that reach their quorum. */
  prepare(id: string): Promise<ShardReports>;
  /**
   * Pins and reports the local leaders. With `pauseMs`, the store first pauses its writes for at
   * most that long. A shard keeps the state that it was first pinned at.
   */
  report(id: string, pauseMs: number | undefined): Promise<ShardReports>;
  /** Pins the local replicas that are in these states, or reach them soon. */
  pin(id: string, states: readonly WantedState[]): Promise<PinnedShards>;
  /** Compares each local leader with its state, by a linearizable read, and resumes its writes. */
  confirm(id: string, states: readonly ShardState[]): Promise<Confirmation>;
  /** Resumes all writes. The snapshot cannot pause them again. */
  resume(id: string): Promise<void>;
  read(id: string, position: PagePosition): Promise<ClusterSnapshotPage>;
  renew(id: string, doneShardIds: readonly ShardId[]): Promise<void>;
  release(id: string): Promise<void>;
}

/**
 * Determines the range and the content of a shard: each split raises the generation, and each
 * change of its values or locks raises the version.
 */
export interface ShardState {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly lastVersion: number;
}

export interface WantedState extends ShardState {
  /** The ids of the transactions whose locks in this shard count as written. */
  readonly committed: readonly Uint8Array[];
}

export interface ShardReport extends ShardState, KeyRange {
  readonly sizeBytes: number;
  /** The ids of the transactions that hold locks in the shard. */
  readonly lockedBy: readonly Uint8Array[];
  /** The ids of the transactions whose commit records the shard holds. */
  readonly commits: readonly Uint8Array[];
}

export interface ShardReports {
  /** Random, and different for each start of a node. */
  readonly processId: string;
  readonly shards: readonly ShardReport[];
}

export interface PinnedShards {
  readonly processId: string;
  readonly shardIds: readonly ShardId[];
}

export interface Confirmation {
  readonly unchangedShardIds: readonly ShardId[];
  readonly changedShardIds: readonly ShardId[];
}

export type PagePosition = Pick<PageRequest, 'shardId' | 'start'>;

export function isSameState(a: ShardState, b: ShardState): boolean {
  return a.generation === b.generation && a.lastVersion === b.lastVersion;
}
