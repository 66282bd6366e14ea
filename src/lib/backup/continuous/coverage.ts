// What a continuous backup can restore of one keyspace. Times are milliseconds since 1970.

export interface Coverage {
  /** The age of the newest state that the location can restore. It starts at 0 with the process. */
  readonly lagMs: number;
  /** Absent until the follower has found or saved changes in the location. */
  readonly period?: CoveredPeriod | undefined;
  /** Why the follower currently fails. */
  readonly problem?: string | undefined;
  /** A keyspace that is followed by name does not exist. It may be deleted, or lost. */
  readonly isMissing?: boolean | undefined;
}

export interface CoveredPeriod {
  /** The oldest moment that can be restored. */
  readonly from: number;
  /** Every moment from this one on can be restored. */
  readonly gaplessFrom: number;
  readonly until: number;
}
