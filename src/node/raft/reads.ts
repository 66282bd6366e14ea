// Linearizable reads without touching the log (ReadIndex, Raft thesis 6.4). All reads asked for in
// one turn form a round. A round is confirmed when a majority of the voters answered a heartbeat
// that left after the round began: then no newer leader can have committed anything before it.

import type { LogIndex, ReplicaId } from '../../kernel/ids.ts';
import type { ReadState } from './messages.ts';
import { reachedByMajority } from './quorum.ts';

/** Rounds that may wait at once; without an answer for that long, more only eats memory. */
const ROUNDS_MAX = 1024;

export class Reads {
  /** Grows by one with each round; a core never gives a number twice, whatever the term. */
  #sequence: number;
  #isOpen = false;
  /** Rounds on their way, oldest first. */
  readonly #waiting: ReadState[] = [];
  readonly #acks = new Map<ReplicaId, number>();
  #quorum: readonly ReplicaId[] | undefined;

  constructor(sequence: number) {
    this.#sequence = sequence;
  }

  /** The newest number given, for the next leadership to go on from. */
  get sequence(): number {
    return this.#sequence;
  }

  /** True when reads wait for the next broadcast. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** True when nobody waits for an answer. */
  get isIdle(): boolean {
    return !this.#isOpen && this.#waiting.length === 0;
  }

  /** What a heartbeat carries: the newest round on its way, 0 when none waits. */
  get newest(): number {
    return this.#waiting.at(-1)?.sequence ?? 0;
  }

  /** The followers whose answers confirmed the last round; undefined where all must be asked. */
  get quorum(): readonly ReplicaId[] | undefined {
    return this.#quorum;
  }

  /** Joins the open round or begins one. Undefined when too many wait. */
  join(): number | undefined {
    if (this.#isOpen) return this.#sequence;
    if (this.#waiting.length >= ROUNDS_MAX) return undefined;
    this.#isOpen = true;
    this.#sequence += 1;
    return this.#sequence;
  }

  /** The open round leaves with the heartbeats that are sent now. */
  begin(commit: LogIndex): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#waiting.push({ sequence: this.#sequence, index: commit });
  }

  recordAck(id: ReplicaId, sequence: number): void {
    // Nobody can confirm a round that has not begun, and such a number would stand for all later
    // ones.
    if (sequence > (this.#isOpen ? this.#sequence - 1 : this.#sequence)) return;
    this.#acks.set(id, Math.max(this.#acks.get(id) ?? 0, sequence));
  }

  /** Takes out what a majority has confirmed; the leader itself agrees with all. */
  takeConfirmed(voters: readonly ReplicaId[], self: ReplicaId): ReadState[] {
    const confirmed = reachedByMajority(voters, (id) =>
      id === self ? this.#sequence : (this.#acks.get(id) ?? 0),
    );
    const later = this.#waiting.findIndex((round) => round.sequence > confirmed);
    const rounds = this.#waiting.splice(0, later < 0 ? this.#waiting.length : later);
    if (rounds.length > 0) {
      this.#quorum = voters.filter((id) => (this.#acks.get(id) ?? -1) >= confirmed);
    }
    return rounds;
  }

  /** The leadership ends: what was not confirmed never will be. */
  drop(): number[] {
    const dropped = this.#waiting.splice(0).map((round) => round.sequence);
    if (this.#isOpen) dropped.push(this.#sequence);
    this.#isOpen = false;
    return dropped;
  }

  /** Forgets members that left. */
  keepOnly(members: ReadonlySet<ReplicaId>): void {
    this.#quorum = undefined;
    for (const id of this.#acks.keys()) if (!members.has(id)) this.#acks.delete(id);
  }
}
