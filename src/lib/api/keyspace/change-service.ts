// Reads the changes of a keyspace in order, for backups. Failures are MatrixErrors.

import { ByteReader, ByteWriter } from '../../kernel/byte-codec.ts';
import { numberIn, stringIn } from '../../kernel/json-reader.ts';
import { type JsonOf, listOf, optional } from '../../kernel/json-shape.ts';
import { decodeKeyspaceContent, encodeKeyspaceContent } from './keyspace-codec.ts';
import type { KeyspaceContent, ReadLimit } from './keyspace-service.ts';

export const CLUSTER_IDENTITY = {
  clusterId: stringIn,
  /** Differs between clusters with the same id. */
  instanceId: optional(stringIn),
};

export type ClusterIdentity = JsonOf<typeof CLUSTER_IDENTITY>;

export const KEYSPACE_HEAD = {
  ...CLUSTER_IDENTITY,
  /** 16 hex digits that change when the keyspace is created again, or its cluster recovered. */
  historyId: stringIn,
  revision: numberIn,
  /** The node's time after it read the revision. All changes up to the revision are older. */
  at: numberIn,
  /** The newest epochs, oldest first. Nodes of 0.2.0 omit this and `configTag`. */
  epochs: optional(listOf({ id: stringIn, revision: numberIn })),
  /** 16 hex digits that change with anything that a backup holds besides keys and leases. */
  configTag: optional(stringIn),
};

export type KeyspaceHead = JsonOf<typeof KEYSPACE_HEAD>;

/** The point just before this change. Sub-revisions number the changes of a revision from 0. */
export interface ChangePosition {
  readonly revision: number;
  readonly subRevision: number;
}

/**
 * The revisions that one leader wrote, from `revision` until the next epoch. The id is random, so a
 * revision and the id of its epoch identify the whole history up to that revision, even in a
 * cluster that has returned to copies of its volumes and uses its revisions and Raft terms again.
 */
export interface Epoch {
  /** 16 hex digits. All are zero for the revisions before the first recorded epoch. */
  readonly id: string;
  readonly revision: number;
}

/** What is known about the history up to `revision`. */
export interface History {
  readonly revision: number;
  readonly epochs: readonly Epoch[];
}

export const ZERO_EPOCH: Epoch = { id: '0'.repeat(16), revision: 0 };

export interface ChangeQuery {
  readonly name: string;
  readonly from: ChangePosition;
  readonly lastRevision: number;
  /** The id of the epoch that `lastRevision` must belong to. */
  readonly epoch?: string | undefined;
}

/**
 * `keys` are the changes in order, and a deletion has version 0. `leases` are the leases of those
 * keys, except for those that have ended.
 */
export interface ChangePage extends KeyspaceContent {
  readonly next: ChangePosition;
}

/** `head` and `read` fail with NOT_FOUND or PRECONDITION_FAILED unless the keyspace is open. */
export interface ChangeService {
  /** Tells a deleted keyspace from one of another cluster. The keyspace need not exist. */
  identify(name: string, limit: ReadLimit): Promise<ClusterIdentity>;
  /** Linearizable. */
  head(name: string, limit: ReadLimit): Promise<KeyspaceHead>;
  /**
   * Fails with HISTORY_GONE if the first change is compacted. With `epoch`, it also does if
   * `lastRevision` belongs to another epoch or is in the future.
   */
  read(query: ChangeQuery, limit: ReadLimit): Promise<ChangePage>;
}

/** The position at which exactly the changes up to this revision are visible. */
export function positionAfter(revision: number): ChangePosition {
  return { revision: revision + 1, subRevision: 0 };
}

/** Undefined if the revision is older than all the epochs, which must be sorted oldest first. */
export function epochAt(epochs: readonly Epoch[], revision: number): string | undefined {
  return epochs.findLast((epoch) => epoch.revision <= revision)?.id;
}

export function isEpochId(text: string): boolean {
  return /^[0-9a-f]{16}$/.test(text);
}

/** Compares the two up to the lower revision. */
export function compareHistories(a: History, b: History): 'same' | 'diverged' | 'unknown' {
  const revision = Math.min(a.revision, b.revision);
  const [first, second] = [epochAt(a.epochs, revision), epochAt(b.epochs, revision)];
  if (first === undefined || second === undefined) return 'unknown';
  return first === second ? 'same' : 'diverged';
}

/** Whether the epochs prove that the later history contains the earlier one. */
export function continues(later: History, earlier: History): boolean {
  return earlier.revision <= later.revision && compareHistories(later, earlier) === 'same';
}

/** Whether the keyspace has come from the earlier head, and was not rolled back or recreated. */
export function descendsFrom(head: KeyspaceHead, earlier: KeyspaceHead): boolean {
  if (head.historyId !== earlier.historyId) return false;
  if (!head.epochs || !earlier.epochs) return earlier.revision <= head.revision;
  return continues({ ...head, epochs: head.epochs }, { ...earlier, epochs: earlier.epochs });
}

export function comparePositions(a: ChangePosition, b: ChangePosition): number {
  return a.revision - b.revision || a.subRevision - b.subRevision;
}

export function encodeChangePage({ next, ...content }: ChangePage): Uint8Array {
  const bytes = encodeKeyspaceContent(content);
  const writer = new ByteWriter(16 + bytes.length);
  return writer.u64(next.revision).u64(next.subRevision).raw(bytes).finish();
}

/** The keys and values are views of `bytes`. Throws DecodeError. */
export function decodeChangePage(bytes: Uint8Array): ChangePage {
  const reader = new ByteReader(bytes);
  const next = { revision: reader.u64(), subRevision: reader.u64() };
  return { next, ...decodeKeyspaceContent(reader.rest()) };
}
