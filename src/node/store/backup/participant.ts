// A store's side of a cluster snapshot, as its coordinator (`node/backup`) calls it. Every call may
// be repeated, delayed or lost. Failures are MatrixErrors.

import type { SnapshotPage } from '../../../backup/api/snapshot-service.ts';
import type { KeyRange } from '../../../kernel/bytes.ts';
import type { ShardId } from '../../../kernel/ids.ts';

export interface SnapshotParticipant {
  /** Opens the snapshot, wakes all replicas, and reports the leaders that reach their quorum. */
  prepare(id: string): Promise<ShardReports>;
  /**
   * Pins and reports the local leaders. With `pauseMs`, the store first pauses its writes for at
   * most that long. A shard keeps the state that it was first pinned at.
   */
  report(id: string, pauseMs: number | undefined): Promise<ShardReports>;
  /** Pins the local replicas that are in these states, or reach them soon. */
  pin(id: string, states: readonly ShardState[]): Promise<PinnedShards>;
  /** Compares each local leader with its state, by a linearizable read, and resumes its writes. */
  confirm(id: string, states: readonly ShardState[]): Promise<Confirmation>;
  /** Resumes all writes. The snapshot cannot pause them again. */
  resume(id: string): Promise<void>;
  read(id: string, position: PagePosition): Promise<SnapshotPage>;
  renew(id: string, doneShardIds: readonly ShardId[]): Promise<void>;
  release(id: string): Promise<void>;
}

/**
 * Determines the range and the content of a shard: each split raises the generation, and each
 * applied write raises the version.
 */
export interface ShardState {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly lastVersion: number;
}

export interface ShardReport extends ShardState, KeyRange {
  readonly sizeBytes: number;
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

export interface PagePosition {
  readonly shardId: ShardId;
  /** Inclusive. */
  readonly start: Uint8Array;
}

export function isSameState(a: ShardState, b: ShardState): boolean {
  return a.generation === b.generation && a.lastVersion === b.lastVersion;
}
