// Planted bugs in histories and watches.

import type { Mutant } from './mutant.ts';

const HISTORY = 'node/features/kv/state/history/history.ts';
const COLLECTOR = 'node/features/kv/watch/collect-events.ts';
/** This second safeguard would hide a wrong range, unless a cached route is stale. */
const NO_CUT_AT_ROUTES = { file: COLLECTOR, replace: '...cutAtShards(piece, known)', by: 'piece' };

export const WATCHES: readonly Mutant[] = [
  {
    name: 'token-is-one-number',
    text: 'A token has one position for all shards',
    edits: [
      {
        file: 'node/features/kv/watch/watch-token.ts',
        replace: 'last?.position === piece.position',
        by: 'last !== undefined',
      },
    ],
    scenario: 'watches',
    check: /reports \[.*\] after \[/,
    runsMax: 20,
  },
  {
    name: 'split-without-origin',
    text: 'A new shard does not name the shard that has its earlier changes',
    edits: [
      {
        file: HISTORY,
        replace: 'isKept, bytesMax, originEnd, merged',
        by: 'isKept, bytesMax, merged',
      },
    ],
    scenario: 'slow-watches',
    check: /gets HISTORY_GONE/,
    runsMax: 10,
  },
  {
    name: 'page-past-shard',
    text: "A shard's position is taken for keys beyond the shard",
    edits: [
      NO_CUT_AT_ROUTES,
      { file: COLLECTOR, replace: 'earlierEnd(piece.end, page.shard.end)', by: 'piece.end' },
      {
        file: COLLECTOR,
        replace: 'if (rest !== undefined) await read({ ...rest, position });',
        by: '',
      },
    ],
    scenario: 'slow-watches',
    check: /gets HISTORY_GONE/,
    runsMax: 10,
  },
  {
    name: 'version-as-position',
    text: 'The version of a change serves as its position in the history',
    edits: [
      {
        file: HISTORY,
        replace: '{ position: this.position, events: this.#events }',
        by: '{ position: this.#events.at(-1).version, events: this.#events }',
      },
    ],
    scenario: 'watches',
    check: /Watch .* misses \[/,
    runsMax: 20,
  },
  {
    name: 'position-of-origin',
    text: 'A read of the changes before a split returns the newest position of the old shard',
    edits: [{ file: HISTORY, replace: 'Math.min(upTo, this.position)', by: 'this.position' }],
    scenario: 'slow-watches',
    check: /gets HISTORY_GONE/,
    runsMax: 10,
  },
  {
    name: 'origin-range-uncut',
    text: 'A read of the changes before a split includes the keys of other new shards',
    edits: [
      NO_CUT_AT_ROUTES,
      {
        file: 'node/features/kv/watch/history-reader.ts',
        replace: 'intersectRanges(request.range, shard)',
        by: 'request.range',
      },
    ],
    scenario: 'slow-watches',
    check: /reports \[.*\] after \[/,
    runsMax: 15,
  },
  {
    name: 'watch-wakes-shard',
    text: 'Each read of a history takes a Raft round, so a watched shard never hibernates',
    edits: [
      {
        file: 'node/features/kv/watch/history-requests.ts',
        replace: 'if (!history.covers(after)) await',
        by: 'await',
      },
      {
        file: 'node/core/store/reads/store-rounds.ts',
        replace: 'peers === undefined ||',
        by: 'true ||',
      },
    ],
    scenario: 'idle-watches',
    check: /Watched shards stay awake/,
    runsMax: 3,
  },
];
