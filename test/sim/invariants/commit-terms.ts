// A leader commits by counting replicas only for entries of its own term. An older entry on a
// majority can still be overwritten until an entry of the leader's term follows it (Raft 5.4.2,
// figure 8).
//
// A leader has sent every entry that it commits, unless it is the only voter, whose entries cannot
// be overwritten. Only appends reveal the leader's commit index, because a heartbeat caps it at the
// receiver's match index.

import type { LogIndex, ShardId, Term } from '../../../src/lib/kernel/ids.ts';
import type { AppendRequest, HeartbeatRequest } from '../../../src/node/core/raft/messages.ts';
import type { StoredShard, WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

interface Commits {
  /** The highest commit index in any message or on any disk. */
  known: LogIndex;
  /** The term of the newest leader, and the first entry of that term that it sent. */
  term: Term;
  firstOwn: LogIndex | undefined;
}

export class CommitTerms {
  readonly #byShard = new Map<ShardId, Commits>();

  written({ machine, before }: WriteSeen): void {
    for (const shardId of before.keys()) {
      const commits = this.#commits(shardId);
      const shard = machine.shards.get(shardId);
      const safe = shard !== undefined && isOnlyVoter(shard) ? shard.log.keys() : [];
      const applied = shard?.applyState?.applied.index ?? 0;
      commits.known = Math.max(commits.known, shard?.hardState?.commit ?? 0, applied, ...safe);
    }
  }

  /** A follower may learn a commit index from a heartbeat, and later send it as the leader. */
  heartbeatSent(shardId: ShardId, { term, commit }: HeartbeatRequest): void {
    const commits = this.#commits(shardId);
    const isOwn = term === commits.term && commit >= (commits.firstOwn ?? Number.POSITIVE_INFINITY);
    if (isOwn) commits.known = Math.max(commits.known, commit);
  }

  sent(shardId: ShardId, message: AppendRequest): void {
    const { term, commit, entries } = message;
    const commits = this.#commits(shardId);
    if (term > commits.term) Object.assign(commits, { term, firstOwn: undefined });
    if (term < commits.term) return;
    commits.firstOwn ??= entries.find((entry) => entry.term === term)?.index;
    if (commit <= commits.known) return;
    if (commits.firstOwn === undefined || commit < commits.firstOwn) {
      const what = `Replica ${message.from} of shard ${shardId} commits entry ${commit}`;
      violated(`${what} of an older term by counting, in term ${term}`);
    }
    commits.known = commit;
  }

  #commits(shardId: ShardId): Commits {
    let commits = this.#byShard.get(shardId);
    if (commits === undefined) {
      commits = { known: 0, term: 0, firstOwn: undefined };
      this.#byShard.set(shardId, commits);
    }
    return commits;
  }
}

function isOnlyVoter({ meta: record }: StoredShard): boolean {
  const voters = record?.meta.replicas.filter(({ role }) => role === 'voter') ?? [];
  return voters.length === 1 && voters[0]?.replicaId === record?.replicaId;
}
