// Planted bugs in consensus: votes, terms, commits, reads and membership.

import type { Mutant } from './mutant.ts';

/** Raft confirms a read only when a store round cannot, which is too rare to reveal its bugs. */
const WITHOUT_STORE_ROUNDS = {
  file: 'node/core/store/reads/store-rounds.ts',
  replace: 'peers === undefined ||',
  by: 'true ||',
};

export const CONSENSUS: readonly Mutant[] = [
  {
    name: 'ack-before-sync',
    text: 'A follower acknowledges entries before they are synced',
    edits: [
      {
        file: 'node/core/raft/outbox.ts',
        replace: "message.type === 'append-response' ||",
        by: '',
      },
    ],
    scenario: 'elections',
    check: /which is not on the disk/,
    runsMax: 4,
  },
  {
    name: 'vote-before-sync',
    text: 'A vote is sent before it is synced',
    edits: [
      { file: 'node/core/raft/outbox.ts', replace: "message.type === 'vote-response' ||", by: '' },
    ],
    scenario: 'elections',
    check: /its vote in term/,
    runsMax: 4,
  },
  {
    // Turns run one at a time, so a leader never sees a quorum before its own write completes.
    // Counting itself early is harmful only if it also delays the write, which alone is legal.
    name: 'leader-counts-unsynced',
    text: 'A leader counts itself for entries that it writes only a turn later',
    edits: [
      {
        file: 'node/core/raft/raft.ts',
        replace: 'const entries = log.takeUnstable();',
        by: "const isLater = this.#role.role === 'leader' && (this.isOdd = !this.isOdd);\nconst entries = isLater ? [] : log.takeUnstable();",
      },
    ],
    scenario: 'bare-majorities',
    check: /on no majority of disks/,
    runsMax: 12,
  },
  {
    name: 'vote-forgotten',
    text: 'A restart loses the vote',
    edits: [
      {
        file: 'node/core/raft/core.ts',
        replace: 'this.#vote = state.hardState.vote;',
        by: 'this.#vote = NO_ID;',
      },
    ],
    scenario: 'elections',
    check: /A vote was changed within its term/,
    runsMax: 20,
  },
  {
    name: 'second-vote',
    text: 'A replica votes for every candidate',
    edits: [
      {
        file: 'node/core/raft/raft.ts',
        replace: 'return vote === NO_ID && this.#role.leader === NO_ID;',
        by: 'return true;',
      },
    ],
    scenario: 'losses',
    check: /already voted for/,
    runsMax: 25,
  },
  {
    name: 'vote-for-short-log',
    text: 'A candidate with an outdated log is elected',
    edits: [
      {
        file: 'node/core/raft/raft.ts',
        replace: '= isUpToDate(request.last, core.log.last);',
        by: '= true;',
      },
    ],
    scenario: 'laggards',
    check: /applied another entry/,
    runsMax: 25,
  },
  {
    name: 'old-term-committed',
    text: 'A leader commits entries of older terms by counting replicas',
    edits: [{ file: 'node/core/raft/leader.ts', replace: ' || log.term(stored) !== term', by: '' }],
    scenario: 'elections',
    check: /of an older term by counting/,
    runsMax: 25,
  },
  {
    name: 'learners-counted',
    text: 'Learners count towards the commit quorum',
    edits: [
      {
        file: 'node/core/raft/replication.ts',
        replace: 'reachedByMajority(this.#core.conf.voters, (id) => this.#stored(id))',
        by: 'reachedByMajority(this.#core.peers().concat(this.#core.id), (id) => this.#stored(id))',
      },
    ],
    scenario: 'replacements',
    check: /on no majority of disks/,
    runsMax: 15,
  },
  {
    name: 'half-is-majority',
    text: 'Half of the voters count as a quorum',
    edits: [
      {
        file: 'node/core/raft/quorum.ts',
        replace: 'Math.floor(count / 2) + 1',
        by: 'Math.ceil(count / 2)',
      },
    ],
    scenario: 'moves',
    check: /on no majority of disks/,
    runsMax: 9,
  },
  {
    name: 'two-changes',
    text: 'A membership change is proposed while another is pending',
    edits: [
      {
        file: 'node/core/raft/leader.ts',
        replace: "if (kind === 'conf' && this.hasPendingConf) return undefined;",
        by: '',
      },
    ],
    scenario: 'moves',
    check: /are under way at once/,
    runsMax: 20,
  },
  {
    name: 'read-unasked',
    text: 'A leader serves reads without confirmation from a quorum',
    edits: [
      {
        file: 'node/core/raft/reads.ts',
        replace: '(this.#acks.get(id) ?? 0)',
        by: 'this.#sequence',
      },
      WITHOUT_STORE_ROUNDS,
    ],
    scenario: 'old-leaders',
    check: /^not-linearizable/,
    runsMax: 12,
  },
  {
    name: 'read-context-reused',
    text: 'All read rounds of a leader have the same number',
    edits: [
      {
        file: 'node/core/raft/reads.ts',
        replace: 'this.#sequence += 1;',
        by: 'this.#sequence = 1;',
      },
      WITHOUT_STORE_ROUNDS,
    ],
    scenario: 'old-leaders',
    check: /^not-linearizable/,
    runsMax: 12,
  },
  {
    name: 'new-leader-reads',
    text: 'A new leader serves reads before it has committed an entry',
    edits: [
      {
        file: 'node/core/raft/leader.ts',
        replace: 'return this.isReadReady ? this.#reads.join() : undefined;',
        by: 'return this.#reads.join();',
      },
    ],
    scenario: 'new-leaders',
    check: /^not-linearizable/,
    runsMax: 18,
  },
  {
    name: 'backlog-unbounded',
    text: 'A leader sends entries to a follower however many it has not applied',
    edits: [
      {
        file: 'node/core/raft/progress.ts',
        replace: ' + (this.#report.backlog?.bytes ?? 0)',
        by: '',
      },
    ],
    scenario: 'slow-follower',
    check: /unapplied entries/,
    runsMax: 2,
  },
  {
    name: 'backlog-caught-up',
    text: 'A follower counts as caught up once it has stored the entries',
    edits: [
      {
        file: 'node/core/raft/progress.ts',
        replace: ' && !this.lagsBehind(expected.applied)',
        by: '',
      },
    ],
    scenario: 'slow-follower',
    check: /counts as caught up/,
    runsMax: 2,
  },
  {
    name: 'backlog-leads',
    text: 'A replica with a backlog keeps the leadership that it has won',
    edits: [{ file: 'node/core/raft/leader.ts', replace: 'this.#yieldIfBehind(ticks);', by: '' }],
    scenario: 'slow-follower',
    check: /after the failover/,
    runsMax: 4,
  },
];
