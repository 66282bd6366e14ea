// Planted bugs in follower reads: at least one for each event in ADR 0069.

import type { Edit, Mutant } from './mutant.ts';

const FOLLOWER = 'node/core/store/reads/follower-reads.ts';
const LEADER = 'node/core/store/reads/read-indexes.ts';
const QUEUE = 'if (this.#queued.size === 0)';
const APPLY = 'if (replica.readAt(index, [reader])) return;';
const STALE = /A read returned version/;

function responding(by: string): Edit {
  const replace = 'return (leader.term === term ? leader.readableCommit : undefined) ?? NO_INDEX;';
  return { file: LEADER, replace, by };
}

export const FOLLOWER_READS: readonly Mutant[] = [
  {
    name: 'read-index-ignores-term',
    text: 'A follower keeps asking its first leader, which responds whatever the term',
    edits: [
      {
        file: FOLLOWER,
        replace: 'replicaById(replica.meta, replica.leader)',
        by: '(replica.firstLeader ??= replicaById(replica.meta, replica.leader))',
      },
      responding('return leader.readableCommit ?? NO_INDEX;'),
    ],
    scenario: 'replaced-read-index',
    check: STALE,
    runsMax: 15,
  },
  {
    name: 'read-index-spans-transfer',
    text: 'A former leader responds with the last read index of its term',
    edits: [
      responding(
        `if (leader.isLeader) leader.lastRead = { term: leader.term, index: leader.readableCommit };
        return (leader.lastRead?.term === term ? leader.lastRead.index : undefined) ?? NO_INDEX;`,
      ),
    ],
    scenario: 'missed-transfers',
    check: STALE,
    runsMax: 9,
  },
  {
    name: 'hibernating-follower-reads',
    text: 'A hibernating follower serves reads without a read index',
    edits: [
      {
        file: FOLLOWER,
        replace: QUEUE,
        by: `if (follower.isHibernating) return reader.resolve(); ${QUEUE}`,
      },
    ],
    scenario: 'paused-followers',
    check: STALE,
    runsMax: 9,
  },
  {
    name: 'follower-read-before-apply',
    text: 'A follower does not wait until the read index is applied',
    edits: [{ file: FOLLOWER, replace: APPLY, by: 'return reader.resolve();' }],
    check: /^not-linearizable/,
    runsMax: 9,
  },
  {
    name: 'follower-read-spans-split',
    text: 'A follower does not check the generation after it has applied the read index',
    edits: [
      {
        file: 'node/core/store/shard-access.ts',
        replace: 'this.check(address);\n          return',
        by: 'if (!address.isFollowerRead) this.check(address);\nreturn',
      },
    ],
    scenario: 'missed-splits',
    check: STALE,
    runsMax: 12,
  },
  {
    name: 'read-index-counts-learner',
    text: 'A learner serves reads, and its leader counts it towards the quorum',
    edits: [
      { file: 'node/core/raft/raft.ts', replace: ' && core.isVoter(core.id)', by: '' },
      { file: LEADER, replace: " && replicaById(meta, followerId)?.role === 'voter'", by: '' },
    ],
    scenario: 'reading-learners',
    check: STALE,
    runsMax: 12,
  },
  {
    name: 'read-index-counts-failure',
    text: 'A follower serves its reads if the call fails, as to a restarting leader',
    edits: [{ file: FOLLOWER, replace: 'indexes?.[row] ?? NO_INDEX', by: 'indexes?.[row] ?? 1' }],
    scenario: 'paused-followers',
    check: STALE,
    runsMax: 9,
  },
  {
    name: 'read-index-is-lease',
    text: 'A read index stays valid for three ticks',
    edits: [
      { file: FOLLOWER, replace: '  tick(): void {', by: 'ticks = 0;\ntick() {\nthis.ticks += 1;' },
      { file: FOLLOWER, replace: APPLY, by: `replica.leaseEnd = this.ticks + 3; ${APPLY}` },
      {
        file: FOLLOWER,
        replace: QUEUE,
        by: `if (this.ticks < follower.leaseEnd) return reader.resolve(); ${QUEUE}`,
      },
    ],
    scenario: 'paused-followers',
    check: STALE,
    runsMax: 9,
  },
  {
    name: 'read-index-is-heartbeat',
    text: 'A read index counts as contact with the leader',
    edits: [
      {
        file: FOLLOWER,
        replace: APPLY,
        by: `const [from, to] = [replica.leader, replica.replicaId];
        if (from !== 0) replica.receive({ type: 'heartbeat', from, to, term, commit: 0, readSequence: 0 });
        this.#options.contact(replicaById(replica.meta, from)?.storeId ?? 0);
        enqueue(replica); ${APPLY}`,
      },
      {
        file: 'node/core/store/store.ts',
        replace: 'new FollowerReads({',
        by: 'new FollowerReads({ contact: (storeId) => this.#silence.recordContact(storeId),',
      },
    ],
    scenario: 'stalled-read-index',
    check: /whose disk hangs was not replaced/,
    runsMax: 9,
  },
  {
    name: 'follower-read-awaits-disk',
    text: 'A read waits for a follower whose disk hangs',
    edits: [{ file: FOLLOWER, replace: 'APPLY_WAIT_MS = 10;', by: 'APPLY_WAIT_MS = 10_000;' }],
    scenario: 'stalled-followers',
    check: /A follower whose disk hangs has delayed a read/,
    runsMax: 9,
  },
  {
    name: 'key-read-is-stale',
    text: 'A keyspace reads a single key without a read index',
    edits: [
      {
        file: 'node/features/etcd/client/key-reads.ts',
        replace: 'isFollowerRead: true',
        by: 'isStaleRead: true',
      },
    ],
    scenario: 'keyspaces',
    check: /A response has revision/,
    runsMax: 12,
  },
];
