// Planted bugs that let a reader cost others their disk or their own snapshots.

import type { Mutant } from './mutant.ts';

const BLOB_SNAPSHOTS = 'node/core/storage/blob-engine/blob-snapshots.ts';

export const GREEDY_READERS: readonly Mutant[] = [
  {
    name: 'snapshot-pins-everything',
    text: 'A snapshot pins the blob files of keys outside its range',
    edits: [{ file: BLOB_SNAPSHOTS, replace: 'lowerBound(values, start)', by: '0' }],
    scenario: 'retaining-snapshots',
    check: /retains nothing was ended/,
    runsMax: 3,
  },
  {
    name: 'snapshot-pins-nothing',
    text: 'A blob file is deleted although a snapshot sees a value in it',
    edits: [{ file: BLOB_SNAPSHOTS, replace: 'this.#pin(this.#open, replaced);', by: '' }],
    scenario: 'retaining-snapshots',
    check: /has lost a value/,
    runsMax: 3,
  },
  {
    name: 'snapshot-outlasts-space',
    text: 'A snapshot keeps its blob files although the disk is short of space',
    edits: [{ file: BLOB_SNAPSHOTS, replace: 'void this.#space.check();', by: '' }],
    scenario: 'retaining-snapshots',
    check: /keeps space that writers need/,
    runsMax: 3,
  },
  {
    name: 'snapshots-unshared',
    text: 'All users count as one against the limit on snapshots',
    edits: [
      {
        file: 'node/features/kv/reads/read-snapshots.ts',
        replace: 'call.credential?.user',
        by: "''",
      },
    ],
    scenario: 'hoarded-snapshots',
    check: /One user holds all snapshots/,
    runsMax: 3,
  },
];
