// The targeted scenarios for merges. Shards merge as soon as they are empty, and an administrator
// keeps splitting them at the same keys.

import { NOTHING_LOST } from '../faults/fault-plan.ts';
import type { Fault } from '../faults/faults.ts';
import type { Scene } from '../scenario.ts';
import { EXTRA_KEYS } from '../watches/watch-settings.ts';
import { SIX, THREE } from '../world/topologies.ts';
import { raceMerges } from './merge-racer.ts';
import type { TargetedScenario } from './targeted-scenario.ts';
import { NOBODY } from './watch-scenarios.ts';

const MERGING: Scene = {
  keys: 6,
  clients: 3,
  scanPercent: 10,
  deletePercent: 30,
  mergeAfterMs: 20,
  faultsMs: 8_000,
  errands: { splitsAmongKeys: 6, pauseMsMax: 100 },
};

const RACING: Scene = { keys: 1, clients: 1, pauseMsMax: 300 };

const DISCONNECTS = THREE.map((node): readonly Fault[] => [{ type: 'disconnect', node }]);

export const MERGE_SCENARIOS = {
  merges: { scene: { ...MERGING, batchPercent: 20 }, strikes: DISCONNECTS, gapMsMax: 3_000 },
  /** Messages are lost, so a store learns of a merge before the last deletes of its source. */
  'lagging-merges': {
    scene: { ...MERGING, logEntriesMax: 64, lossiness: { ...NOTHING_LOST, lostPerMille: 60 } },
    strikes: DISCONNECTS,
    gapMsMax: 3_000,
  },
  /** Locks and commit records stay in shards that have no keys. */
  'locked-merges': {
    scene: { ...MERGING, batchPercent: 40, lossiness: { ...NOTHING_LOST, delaysResolves: true } },
    strikes: DISCONNECTS,
    gapMsMax: 3_000,
  },
  /** Neighbours are on different stores, so a frozen shard outlives its merge. */
  'distant-merges': {
    scene: {
      ...MERGING,
      nodes: SIX,
      keys: 12,
      mergeAfterMs: 400,
      errands: { splitsAmongKeys: 12, pauseMsMax: 60 },
    },
    strikes: [[{ type: 'prophet-blackout', downMs: 50 }], ...DISCONNECTS],
    gapMsMax: 8_000,
  },
  /** A put follows each freeze, while a slow disk lets a replica of the source lag. */
  'raced-merges': {
    scene: {
      ...RACING,
      mergeAfterMs: 5,
      oneByOne: true,
      actors: [raceMerges({ keptMs: 1_200 })],
      faultsMs: 12_000,
    },
    strikes: [[{ type: 'slow-disk', node: 'three', factor: 20, forMs: 12_000 }]],
    fromMs: 2_000,
    gapMsMax: 12_000,
  },
  /** A put follows the freeze of a shard that has moved away from its neighbour. */
  'raced-distant-merges': {
    scene: {
      ...RACING,
      nodes: SIX,
      mergeAfterMs: 400,
      actors: [raceMerges({ keptMs: 4_000 })],
      faultsMs: 8_000,
    },
    strikes: [[]],
    gapMsMax: 8_000,
  },
  /** Responses are lost, so writes and merges are retried after the shards have changed. */
  'retried-merges': {
    scene: { ...MERGING, clients: 8, lossiness: { ...NOTHING_LOST, losesResponses: true } },
    strikes: DISCONNECTS,
    gapMsMax: 3_000,
  },
  /** A shard changes and merges between two polls. */
  'watched-merges': {
    scene: {
      ...MERGING,
      clients: 1,
      pauseMsMax: 250,
      watches: { ...NOBODY, watchers: 8, pauseMs: 2_500, limits: { historyMs: 1_000 } },
    },
    strikes: DISCONNECTS,
    gapMsMax: 5_000,
  },
  'leased-merges': {
    scene: {
      ...MERGING,
      keys: 1,
      clients: 1,
      watches: { ...NOBODY, leaseHolders: 2 },
      errands: { splitsAmongKeys: 1 + EXTRA_KEYS, pauseMsMax: 100 },
    },
    strikes: DISCONNECTS,
    gapMsMax: 5_000,
  },
  'cold-merges': {
    scene: { ...MERGING, mergesKeys: true, deletePercent: 10, batchPercent: 20 },
    strikes: DISCONNECTS,
    gapMsMax: 3_000,
  },
  'distant-cold-merges': {
    scene: { ...MERGING, mergesKeys: true, deletePercent: 10, nodes: SIX, keys: 12 },
    strikes: DISCONNECTS,
    gapMsMax: 8_000,
  },
  /** Keys with TTLs move between shards whose clocks differ. */
  'expiring-cold-merges': {
    scene: {
      ...MERGING,
      mergesKeys: true,
      keys: 1,
      clients: 1,
      watches: { ...NOBODY, ttlWriters: 2 },
      errands: { splitsAmongKeys: 1 + EXTRA_KEYS, pauseMsMax: 100 },
    },
    strikes: DISCONNECTS,
    gapMsMax: 5_000,
  },
  'watched-cold-merges': {
    scene: {
      ...MERGING,
      mergesKeys: true,
      clients: 1,
      pauseMsMax: 250,
      watches: { ...NOBODY, watchers: 2, limits: { historyMs: 1_000 } },
    },
    strikes: DISCONNECTS,
    gapMsMax: 5_000,
  },
} satisfies Readonly<Record<string, TargetedScenario>>;
