// Scenarios that each target one class of bugs that random runs would take long to hit. All their
// faults are legal, so a correct node passes every scenario.

import { between, type Random, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { runCluster, runMemberChanges } from '../cluster-run.ts';
import { COUNTER_PREFIXES } from '../counters/counter-clients.ts';
import { NOTHING_LOST } from '../faults/fault-plan.ts';
import type { PlannedFault } from '../faults/faults.ts';
import { HostileTenant } from '../keyspaces/hostile-tenant.ts';
import { LostKeyspace } from '../keyspaces/lost-keyspace.ts';
import { OverloadedTenant } from '../keyspaces/overloaded-tenant.ts';
import { once, simulateScene } from '../scenario.ts';
import type { SimulationReport } from '../simulation.ts';
import { FIVE, FOUR, SIX, THREE } from '../world/topologies.ts';
import { GREEDY_READER_SCENARIOS } from './greedy-reader-scenarios.ts';
import { splitBeforeResolves } from './late-splitter.ts';
import { forbidLockTimeouts } from './lock-timeouts.ts';
import { runLoneFounder } from './lone-founder.ts';
import { MERGE_SCENARIOS } from './merge-scenarios.ts';
import { oldestCallWins, stuckShardIsIsolated } from './progress.ts';
import { RACE_SCENARIOS } from './race-scenarios.ts';
import { READ_SCENARIOS } from './read-scenarios.ts';
import { watchSafety } from './safety-watch.ts';
import { watchSleeper } from './sleeper.ts';
import { SLOW_FOLLOWER } from './slow-follower.ts';
import { watchSuccessors } from './successors.ts';
import type { TargetedScenario } from './targeted-scenario.ts';
import { WATCH_SCENARIOS } from './watch-scenarios.ts';

const BUSIEST = { role: 'busiest-leader' } as const;
const FROM_MS = 500;
const TRANSACTIONS = {
  keys: 4,
  clients: 8,
  pauseMsMax: 20,
  batchPercent: 60,
  checkPercent: 50,
  errands: { splitsAmongKeys: 4, pauseMsMax: 200 },
};

const SCENARIOS = {
  /** A paused leader resumes after it has been replaced. */
  'old-leaders': {
    scene: { keys: 1, clients: 4, faultsMs: 10_000 },
    strikes: [
      [
        { type: 'pause', node: BUSIEST, forMs: 2_500 },
        { type: 'isolate', node: BUSIEST, forMs: 4_000 },
      ],
    ],
    fromMs: 3_000,
    gapMsMax: 8_000,
  },
  /** Responses are lost, so calls are retried. */
  retries: {
    scene: { keys: 2, clients: 8, faultsMs: 5_000 },
    strikes: [[{ type: 'disconnect', node: BUSIEST }]],
    gapMsMax: 200,
  },
  /** The same through the client library, which retries on its own. */
  programs: {
    scene: { keys: 2, clients: 12, pauseMsMax: 10, programs: true, called: [], faultsMs: 5_000 },
    strikes: [
      [{ type: 'disconnect', node: BUSIEST }],
      [{ type: 'crash', node: BUSIEST, downMs: 200 }],
      [{ type: 'isolate', node: BUSIEST, forMs: 3_000 }],
    ],
    gapMsMax: 500,
  },
  /** The same for batches, while splits separate some of their keys. */
  batches: {
    scene: { keys: 4, clients: 8, batchPercent: 60, splits: true, faultsMs: 5_000 },
    strikes: [[{ type: 'disconnect', node: BUSIEST }]],
    gapMsMax: 200,
  },
  /** Batches contend for keys in several shards, while coordinators die and responses are lost. */
  transactions: {
    scene: { ...TRANSACTIONS, programs: true, faultsMs: 4_000 },
    strikes: [
      [{ type: 'disconnect', node: BUSIEST }],
      [{ type: 'disconnect', node: BUSIEST }],
      [{ type: 'crash', node: BUSIEST, downMs: 100 }],
      [{ type: 'pause', node: BUSIEST, forMs: 1_500 }],
    ],
    gapMsMax: 1_500,
  },
  /** Batches lock keys in opposite orders. Nothing fails, but some commands arrive twice. */
  'transaction-conflicts': {
    scene: {
      ...TRANSACTIONS,
      clients: 4,
      batchPercent: 100,
      faultsMs: 2_000,
      lossiness: { ...NOTHING_LOST, repeatsTransactionCalls: true },
      onBegin: forbidLockTimeouts,
    },
    strikes: [[]],
    gapMsMax: 2_000,
  },
  /** Transactions keep locking single keys, of which other calls need several. */
  'hot-keys': {
    scene: { clients: 1, pauseMsMax: 300, actors: [oldestCallWins], faultsMs: 7_000 },
    strikes: [[]],
    gapMsMax: 7_000,
  },
  /** One shard loses its quorum while its transactions have locks in another. */
  'stuck-shard': {
    scene: { clients: 1, pauseMsMax: 300, actors: [stuckShardIsIsolated], faultsMs: 12_000 },
    strikes: [[]],
    gapMsMax: 12_000,
  },
  /** Scans meet several locks in one large shard, while the resolves of some are delayed. */
  'late-resolves': {
    scene: {
      keys: 16,
      clients: 12,
      pauseMsMax: 10,
      scanPercent: 60,
      batchPercent: 100,
      checkPercent: 0,
      faultsMs: 5_000,
      lossiness: { ...NOTHING_LOST, delaysResolves: true },
      errands: { splitsAmongKeys: 6, transfers: true, pauseMsMax: 100 },
    },
    strikes: [[]],
    gapMsMax: 5_000,
  },
  /** Gets and scans meet the locks of acknowledged batches, whose resolves are delayed. */
  'late-reads': {
    scene: {
      ...TRANSACTIONS,
      scanPercent: 30,
      batchPercent: 30,
      checkPercent: 0,
      faultsMs: 4_000,
      lossiness: { ...NOTHING_LOST, delaysResolves: true },
      errands: { splitsAmongKeys: 4, transfers: true, pauseMsMax: 50 },
    },
    strikes: [[]],
    gapMsMax: 4_000,
  },
  /** The library repeats a committed batch at another node, where its conditions now fail. */
  'transaction-retries': {
    scene: {
      ...TRANSACTIONS,
      checkPercent: undefined,
      clients: 12,
      keys: 24,
      pauseMsMax: 5,
      errands: { splitsAmongKeys: 12, pauseMsMax: 20 },
      programs: true,
      called: [],
      faultsMs: 4_000,
    },
    strikes: [[{ type: 'disconnect', node: BUSIEST }]],
    gapMsMax: 400,
  },
  /** Shards split between the commands of transactions. */
  'transaction-splits': {
    scene: {
      ...TRANSACTIONS,
      keys: 12,
      clients: 12,
      faultsMs: 2_000,
      errands: { splitsAmongKeys: 12, pauseMsMax: 50 },
    },
    strikes: [[{ type: 'disconnect', node: BUSIEST }]],
    gapMsMax: 1_000,
  },
  /** Shards split while late resolves leave locks and commit records in them. */
  'commit-splits': {
    scene: {
      clients: 1,
      pauseMsMax: 300,
      actors: [splitBeforeResolves],
      // Only a resolve that goes to another node is delayed.
      errands: { transfers: true, pauseMsMax: 300 },
      lossiness: { ...NOTHING_LOST, delaysResolves: true },
      faultsMs: 28_000,
    },
    strikes: [[]],
    gapMsMax: 28_000,
  },
  /** Snapshots are taken while transactions hold locks. */
  'transaction-backups': {
    scene: { ...TRANSACTIONS, checkPercent: undefined, backups: true, faultsMs: 3_000 },
    strikes: [[{ type: 'disconnect', node: BUSIEST }]],
    gapMsMax: 5_000,
  },
  /** Messages are delayed, duplicated or lost while leaders change. */
  losses: {
    scene: {
      keys: 2,
      clients: 8,
      pauseMsMax: 20,
      faultsMs: 5_000,
      lossiness: {
        lostPerMille: 150,
        repeatedPerMille: 200,
        delayedPerMille: 200,
        delayMsMax: 100,
      },
    },
    strikes: [[{ type: 'crash', node: BUSIEST, downMs: 200 }]],
    gapMsMax: 2_500,
  },
  /** Leaders crash while one of their followers lags. */
  laggards: {
    scene: {
      keys: 2,
      clients: 4,
      pauseMsMax: 20,
      faultsMs: 5_000,
      lossiness: { lostPerMille: 300, repeatedPerMille: 0, delayedPerMille: 0, delayMsMax: 0 },
    },
    strikes: [[{ type: 'crash', node: BUSIEST, downMs: 200 }]],
    fromMs: 1_500,
    gapMsMax: 1_500,
  },
  /** Processes crash while a turn applies only part of the committed entries. */
  restarts: {
    scene: { keys: 2, clients: 8, oneByOne: true, faultsMs: 6_000 },
    strikes: THREE.map((node) => [{ type: 'crash', node, downMs: 300 }] as const),
    gapMsMax: 2_000,
  },
  /** Leaders crash before the followers have all their entries, which are sent one by one. */
  elections: {
    scene: { keys: 2, clients: 6, pauseMsMax: 20, oneByOne: true, faultsMs: 6_000 },
    strikes: [
      [{ type: 'crash', node: BUSIEST, downMs: 300 }],
      [{ type: 'mute', node: BUSIEST, forMs: 2_000 }],
      [{ type: 'deafen', node: BUSIEST, forMs: 2_500 }],
    ],
    gapMsMax: 3_000,
  },
  /** One node is isolated, so every commit needs the leader's own disk, which is slow. */
  'bare-majorities': {
    scene: { keys: 2, clients: 12, pauseMsMax: 60, faultsMs: 8_000 },
    strikes: [
      [
        { type: 'isolate', node: 'three', forMs: 3_000 },
        { type: 'slow-disk', node: BUSIEST, factor: 5, forMs: 1_000 },
      ],
    ],
    fromMs: 2_500,
    gapMsMax: 2_000,
  },
  /** Many calls wait for each new leader, whose first entry is often lost or late. */
  'new-leaders': {
    scene: {
      keys: 6,
      clients: 16,
      pauseMsMax: 100,
      oneByOne: true,
      faultsMs: 10_000,
      lossiness: { lostPerMille: 100, repeatedPerMille: 0, delayedPerMille: 300, delayMsMax: 100 },
    },
    strikes: [[{ type: 'crash', node: BUSIEST, downMs: 200 }]],
    fromMs: 2_000,
    gapMsMax: 1_500,
  },
  /** A new leader has a backlog to apply, one entry in each slow turn, while reads arrive. */
  'slow-new-leaders': {
    scene: {
      keys: 6,
      clients: 16,
      pauseMsMax: 20,
      oneByOne: true,
      faultsMs: 6_000,
      errands: { transfers: true, pauseMsMax: 100 },
    },
    strikes: THREE.map((node) => [{ type: 'slow-disk', node, factor: 10, forMs: 1_000 }] as const),
    gapMsMax: 1_000,
  },
  /** Shards split during scans, and the splitting node pauses or crashes. */
  splits: {
    scene: {
      keys: 12,
      clients: 10,
      pauseMsMax: 30,
      splits: true,
      scanPercent: 50,
      faultsMs: 3_000,
    },
    strikes: [
      [{ type: 'crash-in-write', node: { next: 'splitter' }, downMs: 300 }],
      [{ type: 'pause', node: { next: 'splitter' }, forMs: 2_000 }],
    ],
    gapMsMax: 1_000,
  },
  /** An administrator keeps splitting shards under reads and writes of many keys. */
  'manual-splits': {
    scene: {
      keys: 24,
      clients: 10,
      pauseMsMax: 10,
      scanPercent: 40,
      errands: { splitsAmongKeys: 24, pauseMsMax: 100 },
      faultsMs: 3_500,
    },
    strikes: [[]],
    gapMsMax: 3_500,
  },
  /** All machines repeatedly lose power during writes. */
  blackouts: {
    scene: {
      keys: 8,
      clients: 10,
      pauseMsMax: 20,
      logEntriesMax: 16,
      splits: true,
      faultsMs: 12_000,
    },
    strikes: [[{ type: 'blackout', downMs: 200 }]],
    gapMsMax: 3_000,
  },
  /** Logs are so short that a restarted node needs a snapshot. */
  snapshots: {
    scene: { keys: 12, logEntriesMax: 4, faultsMs: 8_000 },
    strikes: THREE.map((node) => [{ type: 'crash', node, downMs: 1_000 }] as const),
    gapMsMax: 3_000,
  },
  /** Stores learn of the first shard at different times. */
  beginnings: {
    scene: { nodes: FIVE, keys: 2, clients: 2, faultsMs: 2_500 },
    strikes: FIVE.map((node) => [{ type: 'deafen', node, forMs: 400 }] as const),
    fromMs: 0,
    gapMsMax: 500,
  },
  /** Shards split while one store lags. */
  'late-splits': {
    scene: {
      keys: 12,
      clients: 12,
      pauseMsMax: 20,
      splits: true,
      logEntriesMax: 4,
      faultsMs: 3_000,
    },
    strikes: THREE.map((node) => [{ type: 'slow-disk', node, factor: 50, forMs: 1_000 }] as const),
    gapMsMax: 1_000,
  },
  'failed-writes': {
    scene: { keys: 2, clients: 8, faultsMs: 6_000 },
    strikes: [[{ type: 'fail-write', node: BUSIEST }]],
    gapMsMax: 2_000,
  },
  /** Prophet members return with an empty disk during an election. */
  'wiped-members': {
    scene: { nodes: FOUR, keys: 2, clients: 4, faultsMs: 10_000 },
    strikes: [
      [{ type: 'wipe', node: 'one', downMs: 300 }],
      [{ type: 'wipe', node: 'two', downMs: 300 }],
      [{ type: 'crash', node: { role: 'prophet-leader' }, downMs: 1_000 }],
    ],
    gapMsMax: 3_000,
  },
  /** A Prophet member loses a disk that the other members have recorded, but no leader. */
  'early-wipes': {
    scene: {
      nodes: FOUR,
      keys: 2,
      clients: 2,
      faultsMs: 7_000,
      // All founders have started by then, but Prophet may have no leader yet.
      faults: [once({ type: 'crash', node: 'one', downMs: 5_000 }, 1_250)],
    },
    // Only the first wipe that the cluster can tolerate takes place.
    strikes: [[{ type: 'wipe', node: 'one', downMs: 300 }]],
    fromMs: 3_000,
    gapMsMax: 1_000,
  },
  /** A machine is restored from a snapshot while others restart. */
  'older-copies': {
    scene: { keys: 2, clients: 6, faultsMs: 25_000 },
    strikes: [
      [{ type: 'put-back', node: 'one' }],
      [{ type: 'put-back', node: BUSIEST }],
      [{ type: 'crash', node: 'two', downMs: 500 }],
      [{ type: 'isolate', node: 'three', forMs: 3_000 }],
    ],
    fromMs: 2_000,
    gapMsMax: 4_000,
  },
  /** Replicas move while the disks are slow. */
  moves: {
    scene: { nodes: FOUR, keys: 6, clients: 3, splits: true, drains: true, faultsMs: 15_000 },
    strikes: [
      FOUR.map((node) => ({ type: 'slow-disk', node, factor: 100, forMs: 1_500 }) as const),
    ],
    fromMs: 3_000,
    gapMsMax: 5_000,
  },
  /** The shards of a lost store are re-replicated while one disk after another is slow. */
  replacements: {
    scene: { nodes: FOUR, keys: 6, clients: 3, splits: true, faultsMs: 18_000 },
    strikes: [
      [{ type: 'lose', node: 'four' }],
      ...THREE.map((node) => [{ type: 'slow-disk', node, factor: 50, forMs: 1_000 }] as const),
    ],
    fromMs: 1_500,
    gapMsMax: 1_000,
  },
  /** A store comes back with a new disk, and much later with the old one. */
  'new-disks': {
    scene: {
      nodes: SIX,
      rolesApart: true,
      keys: 2,
      clients: 4,
      faultsMs: 18_000,
      onBegin: watchSuccessors('one'),
    },
    strikes: [[{ type: 'wipe', node: 'six', downMs: 300, returnsMs: 7_000 }]],
    fromMs: 5_000,
    gapMsMax: 20_000,
  },
  /** The old disk of a store returns as soon as the new one has registered. */
  'old-disks': {
    scene: { nodes: SIX, rolesApart: true, keys: 2, clients: 4, faultsMs: 12_000 },
    strikes: [[{ type: 'wipe', node: 'six', downMs: 300, returnsMs: 1 }]],
    fromMs: 5_000,
    gapMsMax: 10_000,
  },
  /** As many zones as replicas, and more stores. */
  zones: {
    scene: { nodes: FIVE, zones: 3, keys: 2, clients: 2, faultsMs: 2_000 },
    strikes: [[{ type: 'disconnect', node: BUSIEST }]],
    gapMsMax: 2_000,
  },
  /** One of three stores is down at times, while a client keeps asking which others may restart. */
  'restarts-asked-for': {
    scene: {
      nodes: SIX,
      rolesApart: true,
      keys: 2,
      clients: 4,
      faultsMs: 15_000,
      onBegin: watchSafety('one'),
    },
    strikes: [[{ type: 'crash', node: 'six', downMs: 8_000 }]],
    fromMs: 4_000,
    gapMsMax: 12_000,
  },
  /** One process is paused in an otherwise healthy cluster. */
  sleepers: {
    scene: { keys: 2, faultsMs: 9_000, onBegin: watchSleeper('three') },
    strikes: [[{ type: 'pause', node: 'three', forMs: 3_000 }]],
    fromMs: 3_000,
    gapMsMax: 4_000,
  },
  /** Upgrades that never reach the last member, and are reverted. */
  'reverted-upgrades': {
    scene: { nodes: FOUR, releases: 'reverted', keys: 2, clients: 2, faultsMs: 8_000 },
    strikes: [[{ type: 'upgrade', downMs: 200 }]],
    fromMs: 1_500,
    gapMsMax: 4_000,
  },
  /** Access is revoked while the stores serve their shards but cannot reach Prophet. */
  revocations: {
    scene: { nodes: SIX, rolesApart: true, auth: true, keys: 2, clients: 2, faultsMs: 14_000 },
    strikes: [[{ type: 'partition', nodes: THREE, forMs: 20_000 }]],
    fromMs: 5_000,
    gapMsMax: 20_000,
  },
  /** Leaders change and messages are late while snapshots of a few shards are taken. */
  backups: {
    scene: {
      backups: true,
      splits: true,
      keys: 5,
      clients: 6,
      pauseMsMax: 20,
      faultsMs: 5_000,
      lossiness: { ...NOTHING_LOST, delaysBackupCalls: true },
      errands: { transfers: true, pauseMsMax: 60 },
    },
    strikes: [[{ type: 'disconnect', node: BUSIEST }]],
    gapMsMax: 5_000,
  },
  /** Followers lag while snapshots are taken. */
  'lagging-backups': {
    scene: {
      backups: true,
      keys: 5,
      clients: 6,
      pauseMsMax: 20,
      faultsMs: 4_000,
      lossiness: { ...NOTHING_LOST, delayedPerMille: 300, delayMsMax: 100 },
    },
    strikes: [[]],
    gapMsMax: 4_000,
  },
  /** Connections break during a restore, and clients write as soon as it has finished. */
  restores: {
    scene: { restores: true, keys: 12, clients: 4, faultsMs: 8_000 },
    strikes: [[{ type: 'disconnect', node: BUSIEST }]],
    gapMsMax: 2_000,
  },
  /** Nodes restart while a keyspace is in use, and its neighbours are created and deleted. */
  keyspaces: {
    scene: {
      keys: 1,
      clients: 1,
      pauseMsMax: 200,
      keyspaces: { fromMs: 1_000, pauseMsMax: 100, hasLargeValues: false },
      faultsMs: 8_000,
    },
    strikes: THREE.map((node) => [{ type: 'crash', node, downMs: 100 }] as const),
    fromMs: 3_000,
    gapMsMax: 2_000,
  },
  /** Two of a keyspace's three nodes fail, and come back after it may have been given up. */
  'lost-keyspace': {
    scene: {
      nodes: [...SIX, 'seven', 'eight'],
      rolesApart: true,
      keys: 1,
      clients: 1,
      pauseMsMax: 300,
      actors: [(context) => new LostKeyspace(context)],
      faultsMs: 50_000,
    },
    strikes: [[]],
    gapMsMax: 50_000,
  },
  /** Leaders crash while a keyspace gets many bursts of small writes. */
  'write-groups': {
    scene: {
      keys: 1,
      clients: 1,
      pauseMsMax: 200,
      keyspaces: { fromMs: 1_000, pauseMsMax: 10, hasLargeValues: false },
      faultsMs: 6_000,
    },
    strikes: THREE.map((node) => [{ type: 'crash', node, downMs: 600 }] as const),
    fromMs: 2_500,
    gapMsMax: 600,
  },
  /** A keyspace loses its quorum while a group commits, until the group's writes have timed out. */
  'stranded-groups': {
    scene: {
      keys: 1,
      clients: 1,
      pauseMsMax: 500,
      keyspaces: { fromMs: 1_000, pauseMsMax: 10, hasLargeValues: false },
      lossiness: { ...NOTHING_LOST, delayedPerMille: 1_000, delayMsMax: 40 },
      faults: [4_000, 12_000, 20_000].flatMap((atMs) => [
        { atMs, fault: { type: 'crash', node: { role: 'follower' }, downMs: 4_000 } },
        { atMs, fault: { type: 'crash', node: BUSIEST, downMs: 4_000 } },
      ]),
      faultsMs: 24_000,
    },
    strikes: [[]],
    gapMsMax: 24_000,
  },
  /** One keyspace sends costly requests beside a quiet one. Nothing fails. */
  'hostile-tenant': {
    scene: {
      keys: 1,
      clients: 1,
      pauseMsMax: 200,
      actors: [(context) => new HostileTenant(context)],
      faultsMs: 4_000,
    },
    strikes: [[]],
    gapMsMax: 4_000,
  },
  /** A keyspace gets ten times the costly calls that it can serve. Nothing fails. */
  'overloaded-tenant': {
    scene: {
      keys: 1,
      clients: 1,
      pauseMsMax: 200,
      oneByOne: true,
      actors: [(context) => new OverloadedTenant(context)],
      faultsMs: 12_000,
    },
    strikes: [[]],
    gapMsMax: 12_000,
  },
  /** Replicas restart while they are within a command, of which they have written a part. */
  'sliced-commands': {
    scene: {
      keys: 1,
      clients: 1,
      pauseMsMax: 200,
      oneByOne: true,
      logEntriesMax: 8,
      keyspaces: { fromMs: 1_000, pauseMsMax: 20, hasLargeValues: false },
      faultsMs: 6_000,
    },
    strikes: THREE.map((node) => [{ type: 'crash', node, downMs: 300 }] as const),
    fromMs: 2_500,
    gapMsMax: 1_000,
  },
  /** Connections break while clients increment and touch keys in several shards. */
  counters: {
    scene: {
      keys: 1,
      clients: 1,
      pauseMsMax: 200,
      counters: true,
      errands: { splitsAmongKeys: 1 + COUNTER_PREFIXES, pauseMsMax: 400 },
      faultsMs: 4_000,
    },
    strikes: [[{ type: 'disconnect', node: BUSIEST }]],
    gapMsMax: 300,
  },
  'slow-follower': SLOW_FOLLOWER,
  ...READ_SCENARIOS,
  ...GREEDY_READER_SCENARIOS,
  ...WATCH_SCENARIOS,
  ...MERGE_SCENARIOS,
  ...RACE_SCENARIOS,
} satisfies Readonly<Record<string, TargetedScenario>>;

export type ScenarioName = keyof typeof SCENARIOS | 'member-changes' | 'lone-founder';

export const SCENARIO_NAMES = [
  ...Object.keys(SCENARIOS),
  'member-changes',
  'lone-founder',
] as readonly ScenarioName[];

/** Runs the scenario with this seed, or a random run if none is named. Throws SimulationFailure. */
export function runTargetedScenario(
  name: ScenarioName | undefined,
  seed: number,
): Promise<SimulationReport> {
  // No such mutant needs these workloads, which would take the place of other clients.
  if (name === undefined)
    return runCluster(seed, { without: ['watches', 'merges', 'counters', 'reads'] });
  if (name === 'member-changes') return runMemberChanges(seed);
  if (name === 'lone-founder') return runLoneFounder(seed);
  const scenario: TargetedScenario = SCENARIOS[name];
  return simulateScene({
    ...scenario.scene,
    seed,
    faults: drawFaults(new SeededRandom(seed), scenario),
  });
}

function drawFaults(
  random: Random,
  { scene, strikes, fromMs = FROM_MS, gapMsMax }: TargetedScenario,
): readonly PlannedFault[] {
  const faults = [...(scene.faults ?? [])];
  const untilMs = scene.faultsMs ?? 0;
  for (let atMs = fromMs; atMs < untilMs; atMs += between(random, 1, gapMsMax)) {
    const strike = strikes[random.below(strikes.length)] ?? [];
    faults.push(...strike.map((fault) => ({ atMs, fault })));
  }
  return faults;
}
