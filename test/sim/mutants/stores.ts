// Planted bugs in the store: turns, snapshots, removals, disks, requests and timing.

import type { Mutant } from './mutant.ts';

export const STORES: readonly Mutant[] = [
  {
    name: 'sync-failure-ignored',
    text: 'A failed write counts as successful',
    edits: [
      {
        file: 'node/core/store/turn-loop.ts',
        replace: 'await engine.write(operations, needed);',
        by: 'await engine.write(operations).catch(() => {});',
      },
    ],
    scenario: 'failed-writes',
    check: /on no majority of disks/,
    runsMax: 6,
  },
  {
    // A correct count contradicts the stale scans before the history is checked.
    name: 'stale-scans',
    text: 'A cached scan misses later writes',
    edits: [{ file: 'node/core/store/turn-loop.ts', replace: 'written(operations);', by: '' }],
    scenario: 'splits',
    check: /A node counts \d+ keys/,
    runsMax: 10,
  },
  {
    name: 'uncleared-snapshot',
    text: 'A snapshot is installed without clearing the old state',
    edits: [
      {
        file: 'node/core/store/replicas/snapshot-install.ts',
        replace: '[...old, ...kindOf(meta).stateRanges(meta), log]',
        by: '[log]',
      },
    ],
    scenario: 'snapshots',
    check: /The states of shard .* differ/,
    runsMax: 10,
  },
  {
    // Prophet's view is correct but stale, which is harmful once its age is ignored. The mutant
    // also polls more often, which alone is harmless but makes the race more likely.
    name: 'removed-by-prophet',
    text: "A live replica is removed because Prophet's list does not name it",
    edits: [
      {
        file: 'node/integrity/stale-replicas/stale-replicas.ts',
        replace: 'const successor =',
        by: 'for (const one of routes) if (one.id === meta.id) store.acceptProof(one); const successor =',
      },
      {
        file: 'node/integrity/stale-replicas/stale-replicas.ts',
        replace: 'LEADERLESS_MS = 5000',
        by: 'LEADERLESS_MS = -1',
      },
      {
        file: 'node/integrity/stale-replicas/stale-replicas.ts',
        replace: 'SCAN_MS = 5000',
        by: 'SCAN_MS = 50',
      },
      {
        file: 'node/core/store/replicas/lifecycle.ts',
        replace: 'if (proof.epoch.confVersion <= known.meta.epoch.confVersion) return;',
        by: '',
      },
    ],
    scenario: 'moves',
    check: /which is still a member/,
    runsMax: 25,
  },
  {
    name: 'wiped-disk-votes',
    text: 'A Prophet member votes after it has lost its disk',
    edits: [
      {
        file: 'node/integrity/disk-identity/prophet-start.ts',
        replace: 'return response.hasTakenPart;',
        by: 'return false;',
      },
      {
        file: 'node/integrity/disk-identity/member-history.ts',
        replace: "return response.hasOtherDisk ? 'other-disk' : 'remembered';",
        by: "return 'remembered';",
      },
    ],
    scenario: 'wiped-members',
    check: /and now is on disk/,
    runsMax: 10,
  },
  {
    name: 'early-votes-forgotten',
    text: 'Only the leader records the disk with which a Prophet member first voted',
    edits: [
      {
        file: 'node/integrity/disk-identity/member-history.ts',
        replace: "return response.hasOtherDisk ? 'other-disk' : 'remembered';",
        by: "return 'remembered';",
      },
    ],
    scenario: 'early-wipes',
    check: /and now is on disk/,
    runsMax: 9,
  },
  {
    name: 'older-copy-votes',
    text: 'A node continues with an older copy of its disk',
    edits: [
      {
        file: 'lib/kernel/cluster/incarnation.ts',
        replace: 'if (incarnation <= known) return incarnation === known;',
        by: 'return true;',
      },
    ],
    scenario: 'older-copies',
    check: /lost its disk/,
    runsMax: 10,
  },
  {
    name: 'no-epoch-at-read',
    text: 'Epoch and range are not checked when a read is executed',
    edits: [
      {
        file: 'node/core/store/shard-access.ts',
        replace: '          this.check(address);',
        by: '',
      },
    ],
    scenario: 'manual-splits',
    check: /A node counts \d+ keys/,
    runsMax: 9,
  },
  {
    name: 'ticks-in-a-burst',
    text: 'Late ticks fire in a burst',
    edits: [
      {
        file: 'lib/kernel/clock.ts',
        replace: '    timer = clock.after(intervalMs, run);',
        by: '    const due = (timer.due ?? clock.now()) + intervalMs;\ntimer = Object.assign(clock.after(Math.max(0, due - clock.now()), run), { due });',
      },
    ],
    scenario: 'sleepers',
    check: /asks for votes although its leader is alive/,
    runsMax: 6,
  },
  {
    // The sender waits after a split, which makes this race rare. The mutant also removes that
    // delay, which alone is harmless.
    name: 'overlapping-snapshot',
    text: 'A snapshot that overlaps another shard is accepted',
    edits: [
      {
        file: 'node/core/store/replicas/replica-host.ts',
        replace: 'return other === undefined ? undefined : ',
        by: 'return undefined;\n',
      },
      {
        file: 'node/core/store/snapshots/snapshot-sender.ts',
        replace: 'SPLIT_GRACE_MS = 10_000',
        by: 'SPLIT_GRACE_MS = 0',
      },
    ],
    scenario: 'late-splits',
    check: /The states of shard .* differ/,
    runsMax: 12,
  },
  {
    name: 'scan-ends-at-shard',
    text: 'A scan ends at the end of its first shard',
    edits: [
      {
        file: 'node/features/kv/keys/read-requests.ts',
        replace: 'const next = nextStart({ scan, read: readable,',
        by: 'const next = !hasMore && !lock ? undefined : nextStart({ scan, read: readable,',
      },
    ],
    scenario: 'manual-splits',
    check: /^not-linearizable/,
    runsMax: 6,
  },
  {
    name: 'count-of-one-shard',
    text: 'A count includes only the last shard',
    edits: [
      { file: 'node/features/kv/keys/range-requests.ts', replace: 'count += ', by: 'count = ' },
    ],
    scenario: 'manual-splits',
    check: /A node counts \d+ keys/,
    runsMax: 6,
  },
  {
    name: 'unknown-called-failed',
    text: 'A write with an unknown outcome is reported as not applied',
    edits: [
      {
        file: 'node/core/routing/leader-search.ts',
        replace: 'this.isWrite = call.operation.isWrite(call.request);',
        by: 'this.isWrite = false;',
      },
    ],
    scenario: 'elections',
    check: /^not-linearizable/,
    runsMax: 20,
  },
];
