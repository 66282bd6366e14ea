// Linearizable reads that bypass the log (ReadIndex, Raft thesis 6.4). All reads requested in one
// turn share a round. A round is confirmed when a quorum acknowledges a heartbeat that was sent
// after the round began, which proves that no newer leader had committed anything by then.

import { assert } from '../../../lib/kernel/assert.ts';
import type { LogIndex, ReplicaId } from '../../../lib/kernel/ids.ts';
import type { ReadState } from './messages.ts';
import { reachedByMajority } from './quorum.ts';

/** Maximum number of unconfirmed rounds. Bounds memory while the quorum does not respond. */
const ROUNDS_MAX = 1024;

export class Reads {
  /** Incremented for each round. A Raft instance never reuses a number, even across terms. */
  #sequence: number;
  #isOpen = false;
  /** Rounds that were sent but not yet confirmed, oldest first. */
  readonly #waiting: ReadState[] = [];
  readonly #acks = new Map<ReplicaId, number>();

  constructor(sequence: number) {
    this.#sequence = sequence;
  }

  /** The latest round number, from which this replica continues if it leads again. */
  get sequence(): number {
    return this.#sequence;
  }

  /** True if a round is waiting for the next heartbeat broadcast. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** True if no round is open or unconfirmed. */
  get isIdle(): boolean {
    return !this.#isOpen && this.#waiting.length === 0;
  }

  /** The number that heartbeats carry: the latest unconfirmed round, or 0 if there is none. */
  get newest(): number {
    return this.#waiting.at(-1)?.sequence ?? 0;
  }

  /** Joins the open round or opens one. Returns undefined if too many rounds are pending. */
  join(): number | undefined {
    if (this.#isOpen) return this.#sequence;
    if (this.#waiting.length >= ROUNDS_MAX) return undefined;
    this.#isOpen = true;
    this.#sequence += 1;
    return this.#sequence;
  }

  /** Closes the open round, which the heartbeats that are about to be sent will carry. */
  begin(commit: LogIndex): void {
    if (!this.#isOpen) return;
    assert(this.#sequence > this.newest, 'A read round must have a new number');
    this.#isOpen = false;
    this.#waiting.push({ sequence: this.#sequence, index: commit });
  }

  recordAck(id: ReplicaId, sequence: number): void {
    // Ignore a number that has not been sent yet. It would confirm future rounds in advance.
    if (sequence > (this.#isOpen ? this.#sequence - 1 : this.#sequence)) return;
    this.#acks.set(id, Math.max(this.#acks.get(id) ?? 0, sequence));
  }

  /** Removes and returns the rounds that a quorum has confirmed. The leader counts toward each. */
  takeConfirmed(voters: readonly ReplicaId[], self: ReplicaId): ReadState[] {
    const confirmed = reachedByMajority(voters, (id) =>
      id === self ? this.#sequence : (this.#acks.get(id) ?? 0),
    );
    const later = this.#waiting.findIndex((round) => round.sequence > confirmed);
    return this.#waiting.splice(0, later < 0 ? this.#waiting.length : later);
  }

  /** Drops all unconfirmed rounds on loss of leadership, and returns their numbers. */
  drop(): number[] {
    const dropped = this.#waiting.splice(0).map((round) => round.sequence);
    if (this.#isOpen) dropped.push(this.#sequence);
    this.#isOpen = false;
    return dropped;
  }

  /** Discards the acknowledgements of removed members. */
  keepOnly(members: ReadonlySet<ReplicaId>): void {
    for (const id of this.#acks.keys()) if (!members.has(id)) this.#acks.delete(id);
  }
}
