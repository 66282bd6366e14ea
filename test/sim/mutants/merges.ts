// Planted bugs in merges and counters.

import type { Mutant } from './mutant.ts';

const VALUES = 'node/features/kv/state/shard-values.ts';
const PARTICIPANT = 'node/features/kv/state/resizing/merge-participant.ts';

export const MERGES: readonly Mutant[] = [
  {
    name: 'freeze-unchecked',
    text: 'A shard freezes although it was written since the leader found it empty',
    edits: [
      {
        file: PARTICIPANT,
        replace: 'this.canFreeze && lastVersion === this.#options.values.lastVersion',
        by: "this.phase === 'idle'",
      },
    ],
    scenario: 'merges',
    check: /^not-linearizable/,
    runsMax: 15,
  },
  {
    name: 'freeze-with-transaction',
    text: 'A shard freezes with a lock or commit record',
    edits: [
      {
        file: PARTICIPANT,
        replace: 'table.allLocks().length + table.allCommits().length === 0',
        by: 'true',
      },
    ],
    scenario: 'locked-merges',
    check: /^not-linearizable/,
    runsMax: 15,
  },
  {
    name: 'freeze-with-lease',
    text: 'A shard freezes with a lease',
    edits: [
      {
        file: 'node/features/kv/resizing/local-merges.ts',
        replace: 'leases.entries.length > 0',
        by: 'false',
      },
    ],
    scenario: 'leased-merges',
    check: /keeps a record of .* from merged shard/,
    runsMax: 15,
  },
  {
    name: 'frozen-shard-writes',
    text: 'A write that follows the freeze in the log is applied',
    edits: [
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: "this.merges.phase === 'frozen'",
        by: 'false',
      },
    ],
    scenario: 'raced-merges',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    name: 'frozen-shard-reads',
    text: 'A frozen shard serves reads',
    edits: [
      {
        file: 'node/core/store/shard-access.ts',
        replace: 'if (replica.isFrozen)',
        by: 'if (false)',
      },
    ],
    scenario: 'raced-distant-merges',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    name: 'merge-repeated',
    text: 'A merge is applied again after a split at the same key',
    edits: [
      { file: PARTICIPANT, replace: ' || this.#startGeneration > source.generation', by: '' },
      // A leader sends its merge only once, which makes duplicates too rare for a short search.
      {
        file: 'node/features/kv/resizing/merger.ts',
        replace: 'this.#handedOver.add(replica);',
        by: '',
      },
    ],
    scenario: 'distant-merges',
    check: /which is still a member/,
    runsMax: 15,
  },
  {
    name: 'merge-keeps-generation',
    text: "The target's generation does not exceed that of the source",
    edits: [
      {
        file: PARTICIPANT,
        replace: 'Math.max(generation, source.generation) + 1',
        by: 'generation + 1',
      },
    ],
    scenario: 'merges',
    check: /Not every node serves/,
    runsMax: 15,
  },
  {
    name: 'merge-keeps-version',
    text: "The target's version counter stays below that of the source",
    edits: [{ file: PARTICIPANT, replace: 'values.raiseVersion(lastVersion);', by: '' }],
    scenario: 'merges',
    check: /^not-linearizable/,
    runsMax: 15,
  },
  {
    name: 'merge-drops-sessions',
    text: "The target does not take over the source's sessions",
    edits: [{ file: PARTICIPANT, replace: 'sessions.absorb(source.sessions, flushed);', by: '' }],
    scenario: 'retried-merges',
    check: /^not-linearizable/,
    runsMax: 15,
  },
  {
    name: 'merge-without-waiting',
    text: 'A merge is applied while the store still has keys of a lagging source',
    edits: [
      {
        file: 'node/core/store/replicas/merge-gate.ts',
        replace: 'host.conflict(shardId, merged) !== undefined',
        by: 'false',
      },
    ],
    scenario: 'lagging-merges',
    check: /The states of shard .* differ/,
    runsMax: 15,
  },
  {
    name: 'merge-keeps-cache',
    text: 'The target uses cached versions of the keys of a lagging source',
    edits: [{ file: PARTICIPANT, replace: 'values.clearCache();', by: '' }],
    scenario: 'raced-merges',
    check: /The states of shard .* differ/,
    runsMax: 12,
  },
  {
    name: 'lagging-source-unswept',
    text: 'A replica of the source is deleted without the keys that it still has',
    edits: [
      {
        file: 'node/core/store/replicas/lifecycle.ts',
        replace: 'replica?.isFrozen === true && replica.machine.counters?.keys === 0',
        by: 'true',
      },
    ],
    scenario: 'lagging-merges',
    check: /keeps a record of .* from merged shard/,
    runsMax: 15,
  },
  {
    name: 'merge-hides-changes',
    text: 'A watch continues past the changes of a merged shard',
    edits: [
      {
        file: 'node/features/kv/watch/history-requests.ts',
        replace: 'merged.some((one) => after < one.floor)',
        by: 'false',
      },
    ],
    scenario: 'watched-merges',
    check: /never reports/,
    runsMax: 25,
  },
  {
    name: 'merged-replica-stays',
    text: 'A replica of a merged shard stays on a store without the target',
    edits: [
      {
        file: 'node/integrity/stale-replicas/stale-replicas.ts',
        replace: 'proof?.isLive === true',
        by: 'false',
      },
    ],
    scenario: 'raced-distant-merges',
    check: /is frozen/,
    runsMax: 6,
  },
  {
    name: 'split-stays-exact',
    text: 'The estimated counters of a split count as exact',
    edits: [
      {
        file: 'node/features/kv/state/shard-counters.ts',
        replace: "=== 'exact' ? 'counting' : this.accuracy",
        by: '',
      },
    ],
    scenario: 'merges',
    check: /Expected a non-negative safe integer|keeps a record of .* from merged shard/,
    runsMax: 15,
  },
  {
    name: 'merge-drops-keys',
    text: 'The target does not store the keys of the source',
    edits: [{ file: PARTICIPANT, replace: 'values.adopt(key)', by: 'void key' }],
    scenario: 'cold-merges',
    check: /A node counts \d+ keys/,
    runsMax: 15,
  },
  {
    name: 'merge-renumbers-keys',
    text: 'A key gets a new version in a merge',
    edits: [
      {
        file: VALUES,
        replace: '{ version, value, ...lifetime }',
        by: '{ version: this.#lastVersion, value, ...lifetime }',
      },
    ],
    scenario: 'cold-merges',
    check: /as version \d+, which was/,
    runsMax: 15,
  },
  {
    name: 'merge-keeps-deadline',
    text: 'The deadline of a moved key stays on the clock of the source',
    edits: [
      {
        file: 'node/features/kv/resizing/local-merges.ts',
        replace: 'replica.machine.clock.remainingMs(deadline)',
        by: 'deadline',
      },
    ],
    scenario: 'expiring-cold-merges',
    check: /outlives its TTL or lease/,
    runsMax: 15,
  },
  {
    name: 'merge-without-time',
    text: 'The TTL of a moved key counts from an old timestamp of the target',
    edits: [
      {
        file: 'node/features/kv/state/resizing/kv-resizing.ts',
        replace: 'clock.advance(timestamp)',
        by: 'clock.advance(0)',
      },
    ],
    scenario: 'expiring-cold-merges',
    check: /ms early/,
    runsMax: 15,
  },
  {
    name: 'merge-reports-keys',
    text: 'A watch sees the moved keys as changes',
    edits: [
      { file: VALUES, replace: 'this.#store(key, { version,', by: 'this.put(key, { version,' },
    ],
    scenario: 'watched-cold-merges',
    check: /reports \[.*\] after \[/,
    runsMax: 15,
  },
  {
    name: 'cold-source-unswept',
    text: 'A frozen replica is deleted without its keys',
    edits: [
      {
        file: 'node/core/store/replicas/lifecycle.ts',
        replace: ' && replica.machine.counters?.keys === 0',
        by: '',
      },
    ],
    scenario: 'distant-cold-merges',
    check: /keeps a record of .* from merged shard/,
    runsMax: 15,
  },
];
