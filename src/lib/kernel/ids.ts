// Numeric identifiers. Prophet allocates store, shard and replica ids as opaque safe integers and
// never reuses them. It never allocates 0, which means "none".

export type StoreId = number;
export type ShardId = number;
export type ReplicaId = number;
export type Term = number;
export type LogIndex = number;

/** Identifies a log entry. An index alone is ambiguous without the entry's term (Raft 5.3). */
export interface EntryId {
  readonly term: Term;
  readonly index: LogIndex;
}

/** The id of Prophet's own Raft group. User shards start at 1. */
export const PROPHET_SHARD: ShardId = 0;

/** Represents an absent id in messages and records. */
export const NO_ID = 0;

/** True if `a` is at least as up to date as `b` (Raft 5.4.1). */
export function isUpToDate(a: EntryId, b: EntryId): boolean {
  return a.term > b.term || (a.term === b.term && a.index >= b.index);
}
