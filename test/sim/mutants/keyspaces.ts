// Planted bugs in keyspaces. The first six resemble bugs that etcd has had.

import type { Mutant } from './mutant.ts';

const STREAM = 'node/features/etcd/watch/watch-stream.ts';
const SENDER = 'node/features/etcd/watch/event-sender.ts';
const THREAD = 'node/features/etcd/thread-share.ts';
const GROUPS = 'node/features/etcd/client/write-groups.ts';
const CONTENT = 'node/features/etcd/state/content.ts';
const MACHINE = 'node/features/etcd/state/keyspace-machine.ts';

export const KEYSPACES: readonly Mutant[] = [
  {
    name: 'progress-overtakes-events',
    text: "A progress request is answered at once with the leader's revision",
    edits: [
      {
        file: STREAM,
        replace: 'this.#joined?.sender.requestProgress(status.header.revision);',
        by: '{ if (this.#joined && [...this.#watches.values()].every((one) => one.next <= status.header.revision)) sink.send({ header: status.header, watchId: NO_WATCH }); }',
      },
    ],
    scenario: 'keyspaces',
    check: /skips to revision/,
    runsMax: 8,
  },
  {
    name: 'progress-of-future-watch',
    text: 'A watch that starts in the future gets progress',
    edits: [
      {
        file: SENDER,
        replace: 'isIdle && next <= revision + 1 && request.startRevision <= revision',
        by: 'isIdle',
      },
    ],
    scenario: 'keyspaces',
    check: /is told revision/,
    runsMax: 8,
  },
  {
    name: 'watch-goes-back',
    text: 'A watch that is ahead of its node falls back to the revision of that node',
    edits: [
      {
        file: SENDER,
        replace: 'let cost = ITEM_COST;',
        by: 'let cost = ITEM_COST; watch.next = Math.min(watch.next, subscriptions.revision + 1);',
      },
    ],
    scenario: 'keyspaces',
    check: /is told revision/,
    runsMax: 8,
  },
  {
    name: 'compacted-delete-lost',
    text: 'A trim drops the deletes of the compacted revision',
    edits: [
      {
        file: 'node/features/etcd/state/revisions.ts',
        replace: 'this.#log.splice(0, this.#countBefore(to));',
        by: 'this.#log.splice(0, this.#countBefore([...this.changesFrom(to)].every((one) => one.revision !== to.revision || one.version === 0) ? after(to.revision) : to));',
      },
    ],
    scenario: 'keyspaces',
    check: /From revision \d+ to \d+, the watch/,
    runsMax: 8,
  },
  {
    name: 'follower-skips-reads',
    text: 'Only a replica that proposes transactions validates the revisions that they read',
    edits: [
      {
        file: 'node/features/etcd/state/plan-transaction.ts',
        replace: 'checkRevision(revision, this.#state);',
        by: 'if (this.#keyspace.hasProposed) checkRevision(revision, this.#state);',
      },
      {
        file: 'node/features/etcd/leader/keyspace-writes.ts',
        replace: 'const timestamp = needsTime(',
        by: 'machine.hasProposed = true; const timestamp = needsTime(',
      },
    ],
    scenario: 'keyspaces',
    check: /The states of shard .* differ/,
    runsMax: 36,
  },
  {
    name: 'revision-derived',
    text: 'A restart derives the revision from the stored changes',
    edits: [
      {
        file: 'node/features/etcd/state/lifecycle.ts',
        replace: 'await content.load(reader, state);',
        by: 'await content.load(reader, state); this.state.revision = content.lastRevision ?? 0;',
      },
      {
        file: CONTENT,
        replace: '(change) => leases.follow(change));',
        by: '(change) => { leases.follow(change); this.lastRevision = change.revision; });',
      },
    ],
    scenario: 'keyspaces',
    check: /goes back from revision/,
    runsMax: 8,
  },
  {
    name: 'count-of-page',
    text: 'The count of a range stops at its limit',
    edits: [
      {
        file: 'node/features/etcd/leader/range-page.ts',
        replace: '(yield* revisions.index.count(rangeOf(request), position)).live',
        by: 'Math.min(limit || Infinity, (yield* revisions.index.count(rangeOf(request), position)).live)',
      },
    ],
    scenario: 'keyspaces',
    // The response first differs from the model's in a count, and has more keys than its page.
    check: /response and changes\n(.*count: )(\d+)(, kvs: [^\]]*\], more).*\n\1(?!\2,)\d+\3/,
    runsMax: 8,
  },
  {
    name: 'response-from-present',
    text: "The ranges in a transaction's response are read at the newest revision",
    edits: [
      {
        file: 'node/features/etcd/client/transactions.ts',
        replace: 'after(value.revision) : position',
        by: 'after(value.revision) : undefined',
      },
    ],
    scenario: 'keyspaces',
    // The response first differs from the model's within a range.
    check: /response and changes\n(.*responseRange, value: )(\{[^\]]*).*\n\1(?!\2)/,
    runsMax: 8,
  },
  {
    name: 'split-loses-keyspace',
    text: 'A keyspace is reset when a neighbour is split off its shard',
    edits: [
      {
        file: MACHINE,
        replace: 'readonly resizing = RESIZING;',
        by: 'readonly resizing = { ...RESIZING, apply: (...all) => { this.#lifecycle.state = KeyspaceState.decode(EMPTY); this.#isDirty = true; return RESIZING.apply(...all); } };',
      },
    ],
    scenario: 'keyspaces',
    check: /keyspaceNotFound/,
    runsMax: 8,
  },
  {
    name: 'commands-unsliced',
    text: 'A turn applies all steps of its commands',
    edits: [
      {
        file: 'node/core/shard/applier.ts',
        replace: 'if (slice === undefined) return finish(steps);',
        by: 'return finish(steps);',
      },
    ],
    scenario: 'hostile-tenant',
    check: /holds the thread/,
    runsMax: 3,
  },
  {
    name: 'reads-unsliced',
    text: 'A read that has begun runs to its end',
    edits: [
      {
        file: THREAD,
        replace: 'const next = slice.run(steps);',
        by: 'let next = slice.run(steps); while (!next.done) next = steps.next();',
      },
    ],
    scenario: 'hostile-tenant',
    check: /holds the thread/,
    runsMax: 3,
  },
  {
    name: 'one-queue-of-reads',
    text: 'The reads of all keyspaces wait in one queue',
    edits: [
      {
        file: THREAD,
        replace: 'const lanes = this.#queues.get(keyspace);',
        by: "keyspace = ''; const lanes = this.#queues.get(keyspace);",
      },
      // The leader's queue of costly reads would keep that queue short.
      {
        file: 'node/features/etcd/leader/keyspace-reads.ts',
        replace: 'if (cost < COSTLY_MIN) return',
        by: 'return',
      },
    ],
    scenario: 'hostile-tenant',
    check: /A call of the quiet keyspace/,
    runsMax: 8,
  },
  {
    name: 'late-calls-started',
    text: 'An overloaded queue starts its oldest call, however little time that has left',
    edits: [
      {
        file: 'lib/retry/deadline-queue.ts',
        replace: '(hasCancelled ? this.#newest : this.#choose(now));',
        by: 'this.#oldest;',
      },
      {
        file: 'lib/retry/deadline-queue.ts',
        replace: 'if (serial === undefined || isContinued === true) return true;',
        by: 'return true;',
      },
    ],
    scenario: 'overloaded-tenant',
    check: /An overloaded keyspace (completes|applies)/,
    runsMax: 3,
  },
  {
    name: 'overload-as-no-leader',
    text: 'A call that a busy leader has not served is reported as `no leader`',
    edits: [
      {
        file: 'node/features/etcd/etcd-error.ts',
        replace: "case 'OVERLOADED':",
        by: "case 'OVERLOADED': return etcdError('noLeader');",
      },
    ],
    scenario: 'overloaded-tenant',
    check: /A busy keyspace reports no leader/,
    runsMax: 3,
  },
  {
    name: 'spilled-records-loaded',
    text: 'A restart loads the records of a command that is not applied yet',
    edits: [
      {
        file: CONTENT,
        replace: 'revision: progress.revision };\n    await',
        by: 'revision: progress.revision + 1 };\n    await',
      },
    ],
    scenario: 'sliced-commands',
    check: /The states of shard .* differ/,
    runsMax: 8,
  },
  {
    name: 'group-shares-revision',
    text: 'All writes of a group get the revision of the first',
    edits: [
      {
        file: GROUPS,
        replace: 'outcomes[at];',
        by: 'outcomes[at] && { ...outcomes[at], revision: outcomes[0].revision };',
      },
    ],
    scenario: 'write-groups',
    check: /response and changes|Two calls have written|A response has revision/,
    runsMax: 3,
  },
  {
    name: 'group-retried-unstamped',
    text: 'A write that continues alone has lost the stamp that it had in its group',
    edits: [
      {
        file: GROUPS,
        replace: 'value: txn }, session, issuer);',
        by: 'value: txn }, member.mayHaveApplied ? undefined : session, issuer);',
      },
    ],
    scenario: 'write-groups',
    check: /No call and no lease that may have ended explains/,
    runsMax: 90,
  },
  {
    name: 'group-attempt-forgotten',
    text: 'A write that fails alone is reported as not applied, whatever became of its group',
    edits: [{ file: GROUPS, replace: 'member.mayHaveApplied = mayHaveApplied;', by: '' }],
    scenario: 'stranded-groups',
    check: /No call and no lease that may have ended explains/,
    runsMax: 20,
  },
];
