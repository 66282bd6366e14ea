// Retains the log for the receivers of a large snapshot until they have caught up (ADR 0004). Such
// a snapshot takes minutes, so under load the usual window would make each one need the next.
//
// The retention outlasts the stream, which times out during a long installation. It also ignores
// whether the receiver is active, because a replica does not respond while it installs a snapshot.

import type { LogIndex, ReplicaId } from '../../../lib/kernel/ids.ts';
import type { Raft } from '../raft/raft.ts';

export interface RetainedLog {
  /** The last entry of the snapshot. */
  readonly index: LogIndex;
  /** The retention ends when the log outgrows this size. */
  readonly bytesMax: number;
}

export class CatchUpRetention {
  readonly #raft: Raft;
  readonly #byReceiver = new Map<ReplicaId, RetainedLog>();

  constructor(raft: Raft) {
    this.#raft = raft;
  }

  get isEmpty(): boolean {
    return this.#byReceiver.size === 0;
  }

  add(receiver: ReplicaId, retained: RetainedLog): void {
    this.#byReceiver.set(receiver, retained);
  }

  /** Drops finished retentions, and returns the highest index that compaction may remove. */
  update({ isLogOver }: { readonly isLogOver: boolean }): LogIndex {
    let limit = Number.POSITIVE_INFINITY;
    if (this.isEmpty) return limit;
    const { progress, logBytes, truncated } = this.#raft.status();
    for (const [receiver, { index, bytesMax }] of this.#byReceiver) {
      const match = progress?.get(receiver)?.match;
      const needed = Math.max(index, match ?? 0);
      const isUseless = match === undefined || needed < truncated.index;
      const hasCaughtUp = match === needed && !isLogOver;
      if (isUseless || hasCaughtUp || logBytes > bytesMax) this.#byReceiver.delete(receiver);
      else limit = Math.min(limit, needed);
    }
    return limit;
  }
}
