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
  /** The event is part of the initial listing: it reports an existing key, not a change. */
  readonly isInitial?: true;
  /** The key was deleted because its TTL or lease expired. */
  readonly isExpired?: true;
}

export interface WatchResult {
  /** In order for each key. Empty if the wait has ended without a change. */
  readonly events: readonly WatchEvent[];
  /** URL-safe text from which the next poll continues after the last of these events. */
  readonly token: string;
  /** True while `initial` has not reported all keys yet. */
  readonly isListing: boolean;
}
