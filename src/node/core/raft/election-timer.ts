// The election timeout and the leader lease of one replica. The timeout is randomized for each
// attempt (Raft 5.2). The lease lasts `electionTicks` from the last message of the leader. While it
// holds, the replica supports no other candidate (thesis 4.2.3).

import { between, type Random } from '../../../lib/kernel/random.ts';

/** The passage of time, as the caller of `Raft.tick` has measured it. */
export interface Tick {
  /** The ticks since the last call. */
  readonly ticks: number;
  /** Extends every wait for a peer, because this node is itself slow to send and to receive. */
  readonly graceTicks: number;
}

export const PUNCTUAL_TICK: Tick = { ticks: 1, graceTicks: 0 };

export interface ElectionTiming {
  /** The length of the lease. Election timeouts are less than twice as long. */
  readonly electionTicks: number;
  /** The shortest election timeout. It defaults to `electionTicks`, and must not be less. */
  readonly silenceTicks?: number;
  readonly heartbeatTicks: number;
}

/** Below any grace. It is an integer, because V8 would box every value of a field with infinity. */
const NO_LEASE = -1_000_000;

export class ElectionTimer {
  readonly #options: ElectionTiming & { readonly random: Random };
  #timeout = 0;
  /** Both counters go below zero during the grace. */
  #remaining = 0;
  #lease = NO_LEASE;
  #graceTicks = 0;
  /** True if the timer does not wait for a peer, and so has no grace. */
  #isLeaderLost = false;

  constructor(options: ElectionTiming & { readonly random: Random }) {
    this.#options = options;
    this.reset();
  }

  get isLeased(): boolean {
    return this.#lease + this.#graceTicks > 0;
  }

  /** On a role change: picks a new random timeout and drops the lease. */
  reset(): void {
    const { random, electionTicks, silenceTicks = electionTicks } = this.#options;
    this.#timeout = between(random, silenceTicks, 2 * electionTicks - 1);
    this.#lease = NO_LEASE;
    this.restart();
  }

  /** Restarts the current timeout, for example after granting a vote. */
  restart(): void {
    this.#remaining = this.#timeout;
    this.#isLeaderLost = false;
  }

  leaderContacted(): void {
    this.restart();
    this.#lease = this.#options.electionTicks;
  }

  dropLease(): void {
    this.#lease = NO_LEASE;
  }

  /** The leader is known to be down: times out after a short random delay. */
  lostLeader(ticksMax = this.#roundTicks): void {
    this.#isLeaderLost = true;
    this.#remaining = Math.min(this.#remaining, between(this.#options.random, 1, ticksMax));
  }

  /** Times out after one round of votes at the latest. */
  shorten(): void {
    this.#remaining = Math.min(this.#remaining, this.#roundTicks);
  }

  /** Times out after one round of votes at the earliest. */
  extend(): void {
    this.#remaining = Math.max(this.#remaining, this.#roundTicks);
    this.#isLeaderLost = false;
  }

  /**
   * Accounts for ticks that were not delivered. Leaves at least one tick of the timeout, so that it
   * expires in `tick`.
   */
  skip(ticks: number): void {
    this.#lease -= ticks;
    this.#remaining = Math.max(this.#remaining - ticks, Math.min(this.#remaining, 1));
  }

  /** Returns true when the timeout has expired. */
  tick({ ticks, graceTicks }: Tick): boolean {
    this.#graceTicks = graceTicks;
    this.#lease -= ticks;
    this.#remaining -= ticks;
    return this.#remaining + (this.#isLeaderLost ? 0 : graceTicks) <= 0;
  }

  /** Ample time for a request and its response. */
  get #roundTicks(): number {
    return 2 * this.#options.heartbeatTicks;
  }
}
