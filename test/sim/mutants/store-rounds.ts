// Planted bugs in the confirmation of reads between stores: one for each event in ADR 0064.

import type { Edit, Mutant } from './mutant.ts';

const ROUNDS = 'node/core/store/reads/store-rounds.ts';
const MISSING = 'const missing = Math.ceil(unasked.length / 2);';
const STALE = /A read returned version/;

function confirming(by: string): Edit {
  const replace = 'return replica.isActive && replica.term === terms[row];';
  return { file: 'node/core/store/reads/confirm-terms.ts', replace, by };
}

export const STORE_ROUNDS: readonly Mutant[] = [
  {
    name: 'round-ignores-term',
    text: 'A store confirms a leader whatever the term of its replica',
    edits: [confirming('return replica.isActive;')],
    scenario: 'stalled-leaders',
    check: STALE,
    runsMax: 12,
  },
  {
    name: 'round-spans-transfer',
    text: 'A store confirms a leader during the term that follows its own',
    edits: [confirming('return replica.isActive && replica.term <= terms[row] + 1;')],
    scenario: 'unheard-transfers',
    check: STALE,
    runsMax: 9,
  },
  {
    name: 'hibernating-reads',
    text: 'A hibernating leader serves reads without confirmation',
    edits: [
      {
        file: ROUNDS,
        replace: MISSING,
        by: 'const missing = replica.isHibernating ? 0 : 1;',
      },
    ],
    scenario: 'paused-readers',
    check: STALE,
    runsMax: 9,
  },
  {
    name: 'round-before-apply',
    text: 'A confirmed read does not wait until its index is applied',
    edits: [
      {
        file: 'node/core/shard/replica.ts',
        replace: 'const isApplied = index <= this.#applier.applied.index;',
        by: 'const isApplied = true;',
      },
    ],
    scenario: 'slow-new-leaders',
    check: /^not-linearizable/,
    runsMax: 48,
  },
  {
    name: 'round-of-new-leader',
    text: 'A new leader starts a store round before it has committed an entry',
    edits: [{ file: 'node/core/raft/raft.ts', replace: ' && this.#role.isReadReady;', by: ';' }],
    scenario: 'new-leaders',
    check: /^not-linearizable/,
    runsMax: 18,
  },
  {
    name: 'round-asks-learners',
    text: 'A learner confirms reads, even before it has the data',
    edits: [
      { file: ROUNDS, replace: "one.role === 'voter' && ", by: '' },
      { file: ROUNDS, replace: MISSING, by: 'const missing = 1;' },
      confirming('return replica.term === terms[row];'),
    ],
    scenario: 'lone-learners',
    check: STALE,
    runsMax: 12,
  },
  {
    name: 'round-counts-failure',
    text: 'A call that fails, as to a restarting store, confirms its reads',
    edits: [
      {
        file: ROUNDS,
        replace: 'let confirmed: readonly boolean[] = [];',
        by: 'let confirmed = groups.map(() => true);',
      },
    ],
    scenario: 'restarting-voters',
    check: STALE,
    runsMax: 12,
  },
  {
    name: 'round-is-lease',
    text: 'A confirmation stays valid for three ticks',
    edits: [
      { file: ROUNDS, replace: '  tick(): void {', by: 'ticks = 0;\ntick() {\nthis.ticks += 1;' },
      {
        file: ROUNDS,
        replace: 'const isUnchanged =',
        by: 'if (missing === 0) replica.leaseEnd = this.ticks + 3;\nconst isUnchanged =',
      },
      {
        file: ROUNDS,
        replace: MISSING,
        by: 'const missing = this.ticks < replica.leaseEnd ? 0 : 1;',
      },
    ],
    scenario: 'paused-readers',
    check: STALE,
    runsMax: 9,
  },
  {
    name: 'round-is-heartbeat',
    text: 'A store round counts as contact with the leader',
    edits: [
      confirming(
        `const [from, to, term] = [replica.leader, replica.replicaId, terms[row]];
        if (from !== 0) replica.receive({ type: 'heartbeat', from, to, term, commit: 0, readSequence: 0 });
        return replica.isActive && replica.term === term;`,
      ),
      {
        file: 'node/core/store/store.ts',
        replace: 'return confirmTerms(this.#host, query);',
        by: `for (const replica of query.shardIds.map((id) => this.#host.get(id)))
          for (const { replicaId, storeId } of replica?.meta.replicas ?? [])
            if (replicaId === replica.leader) this.#silence.recordContact(storeId);
        return confirmTerms(this.#host, query);`,
      },
    ],
    scenario: 'stalled-readers',
    check: /whose disk hangs was not replaced/,
    runsMax: 9,
  },
];
