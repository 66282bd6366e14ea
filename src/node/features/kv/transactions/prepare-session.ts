// Reserves stamps for a node's prepares. A transaction gets all that it needs or none, or under
// overload each would lock some shards, and then find no stamp for the others.

import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { WriteSession } from '../../../../lib/kernel/write-session.ts';
import { ROUTING_LIMITS } from '../../../core/routing/routing-limits.ts';
import { AT_ONCE, visitAll } from '../../../core/routing/visit-all.ts';

/** The last admitted transaction may exceed this, so that one with many shards does not starve. */
const RESERVED_MAX = ROUTING_LIMITS.writesOutstanding - AT_ONCE;

export class PrepareSession {
  /** Separate from the node's session, so that prepares leave its stamps to other writes. */
  readonly session: WriteSession;
  #reserved = 0;

  constructor(session: WriteSession) {
    this.session = session;
  }

  /** Like `visitAll`, with one stamp for each visit. Rejects with OVERLOADED before any visit. */
  async visitAll<Group>(
    groups: readonly Group[],
    prepare: (group: Group) => Promise<void>,
  ): Promise<void> {
    if (groups.length > 0 && this.#reserved >= RESERVED_MAX) {
      const text = `Too many batches across shards: ${this.#reserved} of their parts are in flight on this node`;
      throw new MatrixError('OVERLOADED', text);
    }
    let left = groups.length;
    this.#reserved += Math.min(left, AT_ONCE);
    try {
      await visitAll(groups, (group) =>
        prepare(group).finally(() => {
          // A transaction that waits for one shard keeps only one stamp.
          if (left <= AT_ONCE) this.#reserved -= 1;
          left -= 1;
        }),
      );
    } finally {
      this.#reserved -= Math.min(left, AT_ONCE);
    }
  }
}
