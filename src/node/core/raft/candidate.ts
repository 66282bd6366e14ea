// The pre-candidate and candidate roles. An election starts with a pre-vote, which changes no
// state, so that a partitioned replica cannot disrupt a healthy leader (thesis 9.6). Only a replica
// that wins the pre-vote campaigns in a new term.

import { assert } from '../../../lib/kernel/assert.ts';
import type { ReplicaId, Term } from '../../../lib/kernel/ids.ts';
import { isUpToDate, NO_ID } from '../../../lib/kernel/ids.ts';
import type { Core, Transition } from './core.ts';
import type { Tick } from './election-timer.ts';
import type { Message, PreVoteRequest, PreVoteResponse, VoteResponse } from './messages.ts';
import { voteResult } from './quorum.ts';

export class Candidate {
  readonly role: 'pre-candidate' | 'candidate';
  readonly leader: ReplicaId = NO_ID;
  readonly isHibernating = false;
  readonly #core: Core;
  readonly #votes = new Map<ReplicaId, boolean>();

  constructor(core: Core, role: 'pre-candidate' | 'candidate') {
    assert(core.isVoter(core.id), 'Only a voter may campaign');
    assert(!core.isInstalling, 'A replica must not campaign before its snapshot is durable');
    this.#core = core;
    this.role = role;
  }

  /** Requests votes from all other voters. A sole voter wins its pre-vote immediately. */
  start(isTransfer: boolean): Transition | undefined {
    const core = this.#core;
    for (const id of core.peers()) if (core.isVoter(id)) this.#request(id, isTransfer);
    if (this.role === 'pre-candidate') this.#votes.set(core.id, true);
    return this.#count();
  }

  /**
   * Repeats the pre-vote request to a rival that has a shorter log and so cannot win. The rival has
   * probably ignored the first one, because its lease still held.
   */
  remind(rival: ReplicaId): void {
    const isAwaited = this.#core.isVoter(rival) && !this.#votes.has(rival);
    if (this.role === 'pre-candidate' && isAwaited) this.#request(rival, false);
  }

  /** Orders two pre-candidates the same way on both: by their logs, and then by their ranks. */
  isOutrankedBy({ from, last, term }: PreVoteRequest): boolean {
    const { id, log } = this.#core;
    return !isUpToDate(log.last, last) || rankOf(from, term) > rankOf(id, term);
  }

  step(message: Message): Transition | undefined {
    if (message.type !== 'vote-response' && message.type !== 'pre-vote-response') return undefined;
    if (!this.#isCurrentResponse(message)) return undefined;
    // Only the first response of each voter counts, so duplicates have no effect.
    if (!this.#votes.has(message.from)) this.#votes.set(message.from, message.granted);
    return this.#count();
  }

  tick(tick: Tick): Transition | undefined {
    if (!this.#core.timer.tick(tick)) return undefined;
    // The configuration may have changed since the election started.
    if (this.#core.canCampaign()) return { to: 'pre-candidate' };
    return { to: 'follower', leader: NO_ID };
  }

  /** Counts the candidate's own vote once it is durable. */
  persisted(): Transition | undefined {
    if (this.role === 'candidate' && this.#core.hasDurableVoteForSelf()) {
      this.#votes.set(this.#core.id, true);
    }
    return this.#count();
  }

  confChanged(): Transition | undefined {
    if (!this.#core.isVoter(this.#core.id)) return { to: 'follower', leader: NO_ID };
    return this.#count();
  }

  #request(to: ReplicaId, isTransfer: boolean): void {
    const core = this.#core;
    const header = core.header(to);
    const { last } = core.log;
    if (this.role === 'candidate') core.send({ ...header, type: 'vote', last, isTransfer });
    else core.send({ ...header, type: 'pre-vote', term: core.term + 1, last });
  }

  /** False for a response to an earlier election or to the other election phase. */
  #isCurrentResponse(message: VoteResponse | PreVoteResponse): boolean {
    if (this.role === 'candidate') return message.type === 'vote-response';
    if (message.type !== 'pre-vote-response') return false;
    return !message.granted || message.term === this.#core.term + 1;
  }

  #count(): Transition | undefined {
    switch (voteResult(this.#core.conf.voters, this.#votes)) {
      case 'pending':
        return undefined;
      case 'lost':
        return { to: 'follower', leader: NO_ID };
      case 'won':
        return this.role === 'candidate'
          ? { to: 'leader' }
          : { to: 'candidate', isTransfer: false };
    }
  }
}

/** A Fibonacci hash. By plain ids, one store would win the ties of all shards. */
function rankOf(id: ReplicaId, term: Term): number {
  return Math.imul(id + term, 0x9e37_79b1);
}
