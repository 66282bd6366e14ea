// Request and result types of a watch. A watch is a series of polls, linked by their tokens.

import type { KeyRange } from '../../kernel/bytes.ts';

export interface WatchRequest extends KeyRange {
  /** Continues after the result that had this token. The range must be the same. */
  readonly token?: string | undefined;
  /** Begins with the keys that exist. Ignored with a token. */
  readonly initial?: boolean | undefined;
  /** How long to wait if there is no change yet. A poll without a token never waits. */
  readonly waitMs: number;
}

export interface WatchEvent {
  readonly type: 'put' | 'delete';
  readonly key: Uint8Array;
  /** Empty for a delete. */
  readonly value: Uint8Array;
  readonly version: number;
  /** The put reports a key that existed, and not a change. */
  readonly isInitial?: true;
  /** The key was deleted because its TTL or lease expired. */
  readonly isExpired?: true;
}

export interface WatchResult {
  /** In order for each key. Empty if the wait has ended without a change. */
  readonly events: readonly WatchEvent[];
  /** Stands for all events up to the last one here. It is URL-safe text. */
  readonly token: string;
  /** True while `initial` has not reported all keys yet. */
  readonly isListing: boolean;
}
