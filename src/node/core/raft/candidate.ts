// The pre-candidate and candidate roles. An election starts with a pre-vote, which changes no
// state, so that a partitioned replica cannot disrupt a healthy leader (thesis 9.6). Only a replica
// that wins the pre-vote campaigns in a new term.

import { assert } from '../../../lib/kernel/assert.ts';
import type { ReplicaId } from '../../../lib/kernel/ids.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { Core, Transition } from './core.ts';
import type { Message, PreVoteResponse, VoteResponse } from './messages.ts';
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
    for (const id of core.peers().filter((peer) => core.isVoter(peer))) {
      const header = core.header(id);
      const { last } = core.log;
      if (this.role === 'candidate') core.send({ ...header, type: 'vote', last, isTransfer });
      else core.send({ ...header, type: 'pre-vote', term: core.term + 1, last });
    }
    if (this.role === 'pre-candidate') this.#votes.set(core.id, true);
    return this.#count();
  }

  step(message: Message): Transition | undefined {
    if (message.type !== 'vote-response' && message.type !== 'pre-vote-response') return undefined;
    if (!this.#isCurrentResponse(message)) return undefined;
    // Only the first response of each voter counts, so duplicates have no effect.
    if (!this.#votes.has(message.from)) this.#votes.set(message.from, message.granted);
    return this.#count();
  }

  tick(): Transition | undefined {
    if (!this.#core.timer.tick()) return undefined;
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
