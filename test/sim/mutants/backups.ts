// Planted bugs in cluster snapshots, backups and restores.

import type { Mutant } from './mutant.ts';

const ATTEMPT = 'node/features/backup/snapshot/attempt.ts';
const PARTICIPANT = 'node/features/backup/snapshot/store-participant.ts';
const CONFIRMED_LOOP = 'for (const shardId of result.unchangedShardIds)';
const NO_CONFIRMATION = {
  file: ATTEMPT,
  replace: 'await this.#confirm(states, deadline);',
  by: '',
};

export const BACKUPS: readonly Mutant[] = [
  {
    name: 'resumed-one-by-one',
    text: 'A snapshot confirms and resumes each shard as soon as it has reported',
    edits: [
      {
        file: ATTEMPT,
        replace: 'this.#participant(storeId).report(id, pauseLeftMs());',
        by: `this.#participant(storeId).report(id, pauseLeftMs()).then(async (reports) => {
          const { unchangedShardIds } = await this.#participant(storeId).confirm(id, reports.shards);
          const shards = reports.shards.filter(({ shardId }) => unchangedShardIds.includes(shardId));
          return { ...reports, shards };
        });`,
      },
      NO_CONFIRMATION,
    ],
    scenario: 'backups',
    check: /is not the state of one instant/,
    runsMax: 12,
  },
  {
    name: 'confirmation-ignored',
    text: 'A snapshot counts a shard that has changed as confirmed',
    edits: [
      {
        file: ATTEMPT,
        replace: CONFIRMED_LOOP,
        by: 'for (const shardId of [...result.unchangedShardIds, ...result.changedShardIds])',
      },
    ],
    scenario: 'backups',
    check: /is not the state of one instant/,
    runsMax: 12,
  },
  {
    name: 'new-leader-confirms',
    text: 'A leader confirms the report of its predecessor without comparing it',
    // Only the coordinator knows which store reported a shard, so the bug is planted there.
    edits: [
      { file: ATTEMPT, replace: 'shards.map(stateOf)', by: 'shards' },
      {
        file: ATTEMPT,
        replace: CONFIRMED_LOOP,
        by: `const moved = result.changedShardIds.filter((id) => unconfirmed.get(id)?.storeId !== storeId);
          for (const shardId of [...result.unchangedShardIds, ...moved])`,
      },
    ],
    scenario: 'backups',
    check: /is not the state of one instant/,
    runsMax: 50,
  },
  {
    name: 'pinned-before-applied',
    text: 'A follower is pinned before it has applied the reported version',
    edits: [
      {
        file: PARTICIPANT,
        replace: 'if (isBehind(current, wanted)) return false;',
        by: `if (isBehind(current, wanted)) {
          this.#snapshots.pin(id, {
            shard: { ...current, lastVersion: wanted.lastVersion },
            locks: replica.machine.transactions.allLocks(),
            stamp: replica.machine.clock.timestamp,
          });
          return true;
        }`,
      },
    ],
    scenario: 'lagging-backups',
    check: /is not the state of one instant|has a wrong or missing value/,
    runsMax: 6,
  },
  {
    name: 'changed-shard-skipped',
    text: 'A backup reuses the chunks of a shard that has changed',
    edits: [
      {
        file: ATTEMPT,
        replace: 'tagOf(shard, this',
        by: 'tagOf({ ...shard, lastVersion: 0 }, this',
      },
    ],
    scenario: 'backups',
    check: /has a wrong or missing value/,
    runsMax: 12,
  },
  {
    name: 'versions-from-manifest',
    text: 'A restored cluster continues with the versions of the backup',
    edits: [
      {
        file: 'lib/backup/restore/version-floor.ts',
        replace: 'return Math.max(timeFloor, versionsAbove ?? 0);',
        by: 'return highest;',
      },
    ],
    scenario: 'restores',
    check: /but the restored one responded/,
    runsMax: 12,
  },
  {
    name: 'load-after-finish',
    text: 'A late load is applied after the restore has finished',
    edits: [
      {
        file: 'node/features/kv/state/restore/restore-state.ts',
        replace: 'if (!isRestoring(state) ||',
        by: "if (state.phase === 'finished' && action === 'load') return true;\nif (!isRestoring(state) ||",
      },
      // Keeps the shard open, so that only the lost write reveals the bug.
      {
        file: 'node/features/kv/state/kv-machine.ts',
        replace: "this.#restore = { phase: 'loading', backupId };",
        by: "if (isRestoring(this.#restore)) this.#restore = { phase: 'loading', backupId };",
      },
    ],
    scenario: 'restores',
    check: /^not-linearizable/,
    runsMax: 12,
  },
  {
    name: 'restoring-shard-serves',
    text: 'A shard serves reads while it is being restored',
    edits: [
      {
        file: 'node/features/kv/kv-shards.ts',
        replace: 'if (this.isClosed(replica)) throw closedError(state.phase);',
        by: "if (state.phase === 'unwritten') throw closedError(state.phase);",
      },
    ],
    scenario: 'restores',
    check: /served during the restore/,
    runsMax: 12,
  },
];
