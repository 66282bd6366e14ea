// Adds the durable part of a Ready to the turn's batch, so that the term, vote, commit index and
// entries are written atomically (lesson 1).

import { assert } from '../../../lib/kernel/assert.ts';
import { ByteArena } from '../../../lib/kernel/byte-arena.ts';
import { type LogIndex, NO_ID, type ShardId } from '../../../lib/kernel/ids.ts';
import type { HardState, Ready, SentMessage } from '../raft/messages.ts';
import { putEntries } from './log-store.ts';
import type { ApplyBatch } from './model/state-machine.ts';
import { putHardState } from './shard-records.ts';

export class ReadyWriter {
  readonly #shardId: ShardId;
  readonly #arena = new ByteArena();
  /** The last index on disk. A conflicting append deletes the old tail up to here. */
  #lastOnDisk: LogIndex;
  /**
   * A hard state whose commit index is not on disk yet. It is written with the next entries,
   * because a replica that stores a configuration change must know, even after a crash, that the
   * previous change is committed.
   */
  #hardStateDue: HardState | undefined;

  constructor(shardId: ShardId, lastOnDisk: LogIndex) {
    this.#shardId = shardId;
    this.#lastOnDisk = lastOnDisk;
  }

  /** Resets the last index after a snapshot has replaced the log. */
  restart(lastOnDisk: LogIndex): void {
    this.#lastOnDisk = lastOnDisk;
  }

  write({ hardState, snapshot, mustSync, entries }: Ready, batch: ApplyBatch): void {
    this.#hardStateDue = hardState ?? this.#hardStateDue;
    if (mustSync && this.#hardStateDue !== undefined) {
      // A snapshot's commit index is valid only with its state, so it must not go to the WAL alone.
      putHardState(batch, this.#shardId, this.#hardStateDue, snapshot === undefined);
      this.#hardStateDue = undefined;
    }
    const lastOnDisk = this.#lastOnDisk;
    const first = entries[0];
    if (first !== undefined) {
      assert(first.index <= lastOnDisk + 1, 'The stored log must have no gap');
      putEntries(batch, this.#shardId, { entries, lastOnDisk, arena: this.#arena });
      this.#lastOnDisk = first.index + entries.length - 1;
    }
    if (hardState === undefined || snapshot !== undefined) return;
    assert(hardState.commit <= this.#lastOnDisk, 'The commit index must be within the stored log');
  }
}

/**
 * An uninitialised replica has no entries and persists nothing until it votes, so it leaves no
 * trace if its group abandons it before the snapshot arrives. If a higher term supersedes a vote
 * within the same Ready, that vote is never persisted, so its response must be dropped.
 */
export function withoutVoidVotes(ready: Ready): Ready {
  const { hardState, snapshot, messagesAfterPersist, ...rest } = ready;
  if (hardState === undefined || hardState.vote !== NO_ID || snapshot !== undefined) return ready;
  const isVote = (message: SentMessage): boolean =>
    message.type === 'vote-response' && message.granted;
  return {
    ...rest,
    messagesAfterPersist: messagesAfterPersist.filter((message) => !isVote(message)),
  };
}
