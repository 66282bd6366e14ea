// Planted bugs in Prophet's view of a store: its disk, its zone, and whether it is safe to remove.

import type { Mutant } from './mutant.ts';

export const PLACEMENT: readonly Mutant[] = [
  {
    name: 'removed-store-returns',
    text: 'A decommissioned store rejoins when its old disk returns',
    edits: [
      {
        file: 'node/prophet/state/command-checks.ts',
        replace: "if (store.state === 'removed') {",
        by: 'if (store.id === NO_ID) {',
      },
    ],
    scenario: 'new-disks',
    check: /was removed, and speaks again/,
    runsMax: 6,
  },
  {
    name: 'replaced-store-awaited',
    text: 'A store whose disk was replaced is only treated as unreachable',
    edits: [
      {
        file: 'node/prophet/view/cluster-view.ts',
        replace: "liveness: hasSuccessor ? 'down' : ",
        by: 'liveness: ',
      },
    ],
    scenario: 'new-disks',
    check: /is up for \d+ ms/,
    runsMax: 6,
  },
  {
    // A misplaced first shard would soon be repaired, so the mutant ignores zones everywhere.
    name: 'zones-ignored',
    text: 'Placement ignores zones',
    edits: [
      {
        file: 'node/prophet/policies/siblings.ts',
        replace: 'siblings.zone += 1',
        by: 'siblings.zone = 0',
      },
    ],
    scenario: 'zones',
    check: /two replicas in one of/,
    runsMax: 10,
  },
  {
    name: 'needed-store-may-go',
    text: 'The safety check approves a store that a quorum needs',
    edits: [
      {
        file: 'node/prophet/safety.ts',
        replace: 'left > voters.length / 2',
        by: 'left > 0',
      },
    ],
    scenario: 'restarts-asked-for',
    check: /may go although shard/,
    runsMax: 6,
  },
];
