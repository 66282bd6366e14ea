// A leader changes the membership one step at a time (thesis 4.1): it proposes a change only after
// all earlier ones in its log are committed and applied. Two concurrent changes could produce
// disjoint majorities.

import type { LogIndex, ShardId, Term } from '../../../src/lib/kernel/ids.ts';
import type { Message } from '../../../src/node/core/raft/messages.ts';
import { violated } from './violation.ts';

interface Leadership {
  readonly term: Term;
  /** The index of the newest membership change that this leader has sent. */
  newest: LogIndex;
}

export class MemberChanges {
  readonly #byShard = new Map<ShardId, Leadership>();

  sent(shardId: ShardId, message: Message): void {
    if (message.type !== 'append') return;
    const { term, commit, entries } = message;
    let seen = this.#byShard.get(shardId);
    for (const { kind, index, term: proposedIn } of entries) {
      if (kind !== 'conf') continue;
      if (seen === undefined || seen.term < term) seen = { term, newest: 0 };
      if (seen.term > term || index <= seen.newest) continue;
      // Changes from earlier terms may be consecutive, because their leaders committed them.
      if (proposedIn === term && seen.newest > commit) {
        const both = `${seen.newest} and ${index} of shard ${shardId}`;
        violated(`The changes of members ${both} are under way at once, ${commit} is committed`);
      }
      seen.newest = index;
      this.#byShard.set(shardId, seen);
    }
  }
}
