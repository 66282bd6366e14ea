// Planted bugs in a replica: applying entries, sessions, splits and persistent state.

import type { Mutant } from './mutant.ts';

export const SHARDS: readonly Mutant[] = [
  {
    name: 'term-without-vote',
    text: 'Term and vote are written in separate batches',
    edits: [
      {
        file: 'node/core/shard/ready-writer.ts',
        replace: 'putHardState(batch, this.#shardId, this.#hardStateDue, snapshot === undefined);',
        by: '{\nconst due = this.#hardStateDue;\nconst isNew = due.term !== this.termWritten;\nputHardState(batch, this.#shardId, isNew ? { ...due, vote: NO_ID } : due, true);\nthis.termWritten = due.term;\n}',
      },
    ],
    scenario: 'elections',
    check: /its vote in term/,
    runsMax: 4,
  },
  {
    name: 'applied-twice',
    text: 'A restart applies the entries in the log again',
    edits: [
      {
        file: 'node/core/shard/replica.ts',
        replace: 'applied: log.applied.index }',
        by: 'applied: log.truncated.index }',
      },
    ],
    scenario: 'restarts',
    check: /went back from applied index/,
    runsMax: 6,
  },
  {
    name: 'applied-index-late',
    text: 'The applied index is written a turn after the applied state',
    edits: [
      {
        file: 'node/core/shard/replica.ts',
        replace: '{ applied: this.#flushing,',
        by: '{ applied: this.#flushed,',
      },
    ],
    scenario: 'snapshots',
    check: /The states of shard .* differ/,
    runsMax: 4,
  },
  {
    name: 'log-cut-above-durable',
    text: 'The log is truncated beyond the applied index',
    edits: [
      { file: 'node/core/shard/log-compaction.ts', replace: '    status.applied,\n', by: '' },
    ],
    scenario: 'snapshots',
    check: /Cannot compact to index/,
    runsMax: 4,
  },
  {
    name: 'cut-without-state',
    text: 'Entries are truncated while their applied state is only in memory',
    edits: [
      {
        file: 'node/core/shard/replica.ts',
        replace: 'this.#applier.flush(turn.batch);',
        by: 'if (!isCompacted) this.#applier.flush(turn.batch);',
      },
    ],
    scenario: 'snapshots',
    check: /The states of shard .* differ/,
    runsMax: 4,
  },
  {
    name: 'unflushed-members',
    text: 'Shard metadata reaches the disk without the state applied before it',
    edits: [
      {
        file: 'node/core/shard/applier.ts',
        replace: '    turn.checkpoint();\n    this.#wantsFlush = true;',
        by: '    turn.checkpoint();',
      },
    ],
    scenario: 'blackouts',
    check: /The states of shard .* differ/,
    runsMax: 12,
  },
  {
    name: 'unflushed-unread',
    text: 'A get misses unflushed values',
    edits: [
      {
        file: 'node/features/kv/keys/read-requests.ts',
        replace: 'machine.read(key, this.#options.flushed)',
        by: 'this.#options.flushed.get(key)',
      },
    ],
    scenario: 'restarts',
    check: /^not-linearizable/,
    runsMax: 4,
  },
  {
    name: 'plain-put-again',
    text: 'A retried put is applied again on the fast path',
    edits: [
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: 'session?.results.isNew(sequence, acknowledgedBelow) !== true',
        by: 'session === undefined',
      },
    ],
    scenario: 'retries',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    name: 'no-epoch-at-apply',
    text: 'Epoch and range are not checked when a write is applied',
    edits: [
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: 'command.generation !== meta.epoch.generation || !isInRange',
        by: 'false',
      },
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: 'if (!areAllInRange)',
        by: 'if (!areAllInRange && writes.length > 1)',
      },
    ],
    scenario: 'late-splits',
    check: /The states of shard .* differ/,
    runsMax: 12,
  },
  {
    name: 'no-precondition',
    text: 'Preconditions of writes are ignored',
    edits: [
      {
        file: 'node/features/kv/state/shard-values.ts',
        replace: '= holds(write.precondition, current)',
        by: '= true',
      },
    ],
    scenario: 'retries',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    name: 'no-dedup',
    text: 'A retried write is applied again',
    edits: [
      {
        file: 'node/features/machine/sessions.ts',
        replace: 'if (result !== undefined)',
        by: 'if (false)',
      },
    ],
    scenario: 'retries',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    name: 'heads-outlive-state',
    text: 'The value metadata cache survives a snapshot installation',
    edits: [
      {
        file: 'node/features/kv/state/shard-values.ts',
        replace: 'this.#metadata.clear();',
        by: '',
      },
    ],
    scenario: 'moves',
    check: /The states of shard .* differ/,
    runsMax: 12,
  },
  {
    name: 'torn-batch',
    text: 'The first write of a batch is skipped',
    edits: [
      {
        file: 'node/features/kv/state/shard-values.ts',
        replace: 'this.#write(one, version);',
        by: 'if (found.length === 1 || one !== found[0]) this.#write(one, version);',
      },
    ],
    scenario: 'batches',
    check: /^not-linearizable/,
    runsMax: 4,
  },
  {
    name: 'batch-despite-conditions',
    text: 'A batch is applied although only some of its preconditions hold',
    edits: [
      { file: 'node/features/kv/state/kv-machine.ts', replace: 'found.every(', by: 'found.some(' },
    ],
    scenario: 'batches',
    check: /^not-linearizable/,
    runsMax: 4,
  },
  {
    name: 'forgotten-batch',
    text: 'A session does not record the results of batches',
    edits: [
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: 'this.#sessions.record(',
        by: "if (command.type !== 'batch') this.#sessions.record(",
      },
    ],
    scenario: 'batches',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    name: 'split-without-hard-state',
    text: 'A split does not write the hard state of the new shards',
    edits: [
      {
        file: 'node/core/shard/split-apply.ts',
        replace: 'putHardState(batch, meta.id, firstHardState(batch, meta.id));',
        by: '',
      },
    ],
    scenario: 'splits',
    check: /is above term/,
    runsMax: 4,
  },
  {
    name: 'split-forgets-version',
    text: 'A new shard restarts its version counter',
    edits: [
      {
        file: 'node/features/kv/state/resizing/kv-resizing.ts',
        replace: '{ lastVersion: before.lastVersion, sizeBytes',
        by: '{ lastVersion: 0, sizeBytes',
      },
    ],
    scenario: 'manual-splits',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    // The mutant also makes new replicas campaign more often. That alone is harmless, but it makes
    // the race more likely.
    name: 'first-vote-forgotten',
    text: 'A split overwrites a vote that the new replica has already cast',
    edits: [
      {
        file: 'node/core/shard/split-apply.ts',
        replace: 'if (bytes === undefined) return first;',
        by: 'return first;',
      },
      {
        file: 'node/core/store/store.ts',
        replace: 'EARLY_ELECTION_TICKS = 6',
        by: 'EARLY_ELECTION_TICKS = 1',
      },
    ],
    scenario: 'beginnings',
    check: /A term went back/,
    runsMax: 36,
  },
  {
    name: 'removed-id-returns',
    text: 'The id of a removed replica can return',
    edits: [{ file: 'node/core/shard/shard-records.ts', replace: 'replicaId + 1);', by: '0);' }],
    scenario: 'moves',
    check: /come back/,
    runsMax: 20,
  },
  {
    name: 'split-unreserved',
    text: 'The range of a new shard is not reserved until it is opened',
    edits: [{ file: 'node/core/shard/split-apply.ts', replace: 'turn.reserve(meta);', by: '' }],
    scenario: 'splits',
    check: /already has a replica on this store/,
    runsMax: 12,
  },
];
