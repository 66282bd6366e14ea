// The node that currently leads a key range. This is only a hint: any node accepts any request.

import type { KeyRange } from './bytes.ts';

export interface Place extends KeyRange {
  /** `host:port`, or empty if the leader is unknown. */
  readonly address: string;
}
