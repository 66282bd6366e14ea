// One run of a cluster of real nodes. The tests, the command line and the seed search share it, so
// that a seed means the same run everywhere.

import { between, chance, type Random, SeededRandom } from '../../src/lib/kernel/random.ts';
import { AccessAdministrator } from './auth/access-administrator.ts';
import { foreignPeer } from './auth/foreign-peer.ts';
import { POLICY_MAX_AGE_MS } from './auth/grant.ts';
import { BackupAdministrator } from './backup/backup-administrator.ts';
import { BACKUP_KEYS, BACKUP_SHARD_BYTES, runLostCluster } from './backup/lost-cluster.ts';
import { RestoreAdministrator } from './backup/restore-administrator.ts';
import { drawBatchPercent, drawLoad, drawRestMs, STEADY } from './clients/load.ts';
import {
  COUNTER_PREFIXES,
  CounterClients,
  type CounterSettings,
} from './counters/counter-clients.ts';
import { maySpareDisk, maySpareRecords } from './faults/disk-losses.ts';
import type { MayLose } from './faults/fault-injector.ts';
import type { FaultKind, PlannedFault } from './faults/faults.ts';
import { maySpareMember, maySpareProphetRecords } from './faults/member-losses.ts';
import {
  type Additions,
  type DrawnRun,
  flagsOf,
  type Reduction,
  reducePlan,
  reduceRun,
} from './faults/reduction.ts';
import { inspectDisks } from './invariants/disk-inspection.ts';
import { KeyspaceClients, type KeyspaceSettings } from './keyspaces/keyspace-clients.ts';
import { ReadClients, readKeysFrom } from './reads/read-clients.ts';
import {
  type ActorContext,
  type CreateActor,
  type SimulationReport,
  simulate,
} from './simulation.ts';
import { WatchClients, type WatchClientsOptions } from './watches/watch-clients.ts';
import { drawWatchSettings, EXTRA_KEYS } from './watches/watch-settings.ts';
import type { Deployment } from './world/deployment.ts';
import {
  type ClusterSettings,
  drawQuietTicks,
  drawSettings,
  drawZones,
  MAX_REPLICAS,
  makeRealNode,
  USUAL_SETTINGS,
} from './world/real-node.ts';
import { FIVE, FOUR, PROPHETS, SIX, THREE } from './world/topologies.ts';

const FAULTS_MS = 20_000;
/** Long enough for re-replication under faults, and for another loss after that. */
const LONG_FAULTS_MS = 80_000;
/** The recovery time after healing: elections, the longest backoff, and the longest call. */
const CALM_MS_MAX = 20_000;
/** A lost store is declared down after 10 s. Its shards are then re-replicated a few at a time. */
const SETTLE_MS_MAX = 120_000;
const WIPED_MS_MAX = 3_000;
const WIPES_RUN_MS = 10_000;
const CLIENTS = 10;
/** A few keys cause contention. More keys spread over several shards. */
const KEYS = [2, 5, 12];
const SCAN_PERCENT = 5;

/** During membership changes only the administrator destroys disks: it knows when that is safe. */
const DISK_LOSSES: readonly FaultKind[] = ['lose', 'wipe', 'flip-bit', 'put-back'];
const MEMBER_CHANGES_MS = 40_000;
/** Clients take most of a run's time, and Prophet's members do not serve them. */
const MEMBER_CHANGES_CLIENTS = 3;
const AUTH_CLIENTS = 2;
/** A restore is over within seconds, so longer runs would add nothing. */
const RESTORE_FAULTS_MS = 10_000;
const RESTORE_CLIENTS = 4;
const TRANSACTION_KEYS_MIN = 5;
/**
 * Some runs have these, unless a flag other than `--keyspaces` is given. The salt gives each a
 * random generator of its own.
 */
const DRAWN_ADDITIONS = [
  { name: 'watches', salt: 0x5a7c4e5, oneIn: 5, add: withWatches },
  { name: 'merges', salt: 0x3e26e5, oneIn: 3, add: withMerges },
  { name: 'load', salt: 0x10ad, oneIn: 4, add: withLoad },
  { name: 'counters', salt: 0xc0047, oneIn: 4, add: withCounters },
  { name: 'reads', salt: 0x2ead5, oneIn: 4, add: withReads },
] as const;
const WATCHES_CLIENTS = 4;
const MERGES_CLIENTS = 3;
const MERGES_KEYS_MIN = 5;
const COUNTERS_CLIENTS = 4;
const READS_CLIENTS = 3;
const LOAD_KEYS = 12;
const KEYSPACES_CLIENTS = 2;
const KEYSPACES_SALT = 0xe7cd;
/** Frequent faults prevent any keyspace from being created, so most runs delay theirs. */
const KEYSPACES_HEAD_START_MS = 5_000;

/** What a run with `--auth` adds to the nodes' settings, and to its participants. */
export const AUTH = {
  settings: { auth: { maxAgeMs: POLICY_MAX_AGE_MS } },
  actors: [(context: ActorContext) => new AccessAdministrator(context), foreignPeer],
};

interface Workloads {
  readonly watches: WatchClientsOptions | undefined;
  readonly keyspaces: KeyspaceSettings | undefined;
  readonly counters: CounterSettings | undefined;
  readonly reads?: DrawnRun['reads'];
}

/** The participants that these additions need. Throws SimulationFailure. */
export async function actorsOf(
  seed: number,
  additions: Omit<Additions, keyof Workloads>,
  { watches, keyspaces, counters, reads }: Workloads,
): Promise<readonly CreateActor[]> {
  const actors: CreateActor[] = additions.auth === true ? [...AUTH.actors] : [];
  const backUp: CreateActor = (context) => new BackupAdministrator(context);
  // With two administrators, snapshots overlap.
  if (additions.backups === true) actors.push(backUp, backUp);
  if (additions.restores === true) {
    const lost = await runLostCluster(seed);
    actors.push((context) => new RestoreAdministrator(context, lost));
  }
  // A watched keyspace stays awake, so its watches must end before all shards have to hibernate.
  if (keyspaces !== undefined) actors.push((context) => new KeyspaceClients(context, keyspaces));
  if (watches !== undefined) actors.push((context) => new WatchClients(context, watches));
  if (counters !== undefined) actors.push((context) => new CounterClients(context, counters));
  if (reads !== undefined) actors.push((context) => new ReadClients(context, reads));
  return actors;
}

/** The options that all runs share. */
export const EVERY_RUN = {
  prophets: PROPHETS,
  calmMsMax: CALM_MS_MAX,
  settleMsMax: SETTLE_MS_MAX,
  inspect: inspectDisks({ maxReplicas: MAX_REPLICAS }),
};

/** Decides which disks may be lost, depending on whether the run also drains. */
export function lossesOf({ drains }: Pick<ClusterSettings, 'drains'>): MayLose {
  return maySpareDisk({ prophets: PROPHETS, maxReplicas: MAX_REPLICAS, drains });
}

/** Decides which records may be corrupted. */
export const DAMAGE = maySpareRecords({ prophets: PROPHETS, maxReplicas: MAX_REPLICAS });

/** Runs a seed, optionally reduced. Throws SimulationFailure. */
export function runCluster(seed: number, reduction: Reduction = {}): Promise<SimulationReport> {
  let drawn = drawRun(seed);
  if (reduction.wipes === true) drawn = withWipes(drawn);
  if (reduction.auth === true) drawn = withAuth(drawn);
  if (reduction.backups === true) drawn = withBackups(drawn);
  if (reduction.restores === true) drawn = withRestore(drawn);
  if (reduction.transactions === true) drawn = withTransactions(drawn, reduction);
  const { keyspaces, ...others } = reduction;
  let drawsAdditions = flagsOf(others).length === 0;
  if (keyspaces === true) {
    const random = new SeededRandom(seed ^ KEYSPACES_SALT);
    drawn = withKeyspaces(drawn, random);
    if (drawsAdditions && chance(random, 3, 4)) {
      drawn = withLightNativeLoad(drawn);
      drawsAdditions = false;
    }
  }
  for (const { name, salt, oneIn, add } of DRAWN_ADDITIONS) {
    const random = new SeededRandom(seed ^ salt);
    const isDrawn = chance(random, 1, oneIn) && drawsAdditions;
    const isLeftOut = reduction.without?.includes(name) === true;
    if ((isDrawn || reduction[name] === true) && !isLeftOut) drawn = add(drawn, random);
  }
  return runDrawn(seed, drawn, reduction);
}

/** Runs a seed with changes of Prophet's membership. Throws SimulationFailure. */
export function runMemberChanges(seed: number): Promise<SimulationReport> {
  return runDrawn(seed, withMemberChanges(drawRun(seed), new SeededRandom(~seed)), {});
}

/** Runs a seed in which the administrator also splits shards. Throws SimulationFailure. */
export function runManualSplits(seed: number): Promise<SimulationReport> {
  const drawn = drawRun(seed);
  const errands = { ...drawn.errands, splitsAmongKeys: drawn.keys };
  return runDrawn(seed, { ...drawn, errands }, {});
}

async function runDrawn(
  seed: number,
  drawn: DrawnRun,
  reduction: Reduction,
): Promise<SimulationReport> {
  const run = reduceRun(drawn, reduction);
  const { settings, errands, founders, nodes, clients, keys, load, programs, faultsMs } = run;
  const mayHibernate = settings.hashCheckIntervalMs === 0;
  const watches = run.watches && { ...run.watches, keys, mayHibernate };
  const { keyspaces, reads, headStartMs = 0 } = run;
  const counters = run.counters === true ? { firstKey: usedKeys(run) } : undefined;
  const deployment = founders === undefined ? undefined : deploymentOf(nodes, founders);
  return simulate({
    ...EVERY_RUN,
    seed,
    nodes: drawn.nodes,
    absent: drawn.nodes.slice(nodes.length),
    makeNode: makeRealNode({ ...settings, limits: watches?.limits }, deployment),
    faultsMs: drawn.faultsMs,
    faultsEndMs: headStartMs + faultsMs,
    clients,
    keys,
    scanPercent: SCAN_PERCENT,
    hasLaterKeys: watches !== undefined || counters !== undefined || reads !== undefined,
    load,
    programs,
    mayLose: drawn.nodes.length > MAX_REPLICAS ? lossesOf(settings) : undefined,
    // Corruption that is never read persists, so inject it only if consistency checks run.
    mayDamage: settings.hashCheckIntervalMs > 0 ? DAMAGE : undefined,
    ...(deployment && {
      deployment,
      prophets: deployment.candidates,
      mayLose: maySpareMember(MAX_REPLICAS),
      mayDamage: maySpareProphetRecords,
    }),
    plan: (plan) => {
      const wipes = reduction.wipes === true ? drawWipes(seed, drawn) : [];
      const faults = [...plan.faults, ...wipes]
        .filter(({ fault }) => deployment === undefined || !DISK_LOSSES.includes(fault.type))
        .map(({ atMs, fault }) => ({ atMs: headStartMs + atMs, fault }));
      const lossiness = {
        ...plan.lossiness,
        ...(reduction.backups && { delaysBackupCalls: true }),
      };
      return reducePlan({ ...plan, faults, lossiness }, { reduction, nodes });
    },
    errands,
    actors: await actorsOf(seed, reduction, { watches, keyspaces, counters, reads }),
    settings: JSON.stringify({
      ...settings,
      ...errands,
      ...load,
      founders,
      clients,
      keys,
      programs,
      watches,
      keyspaces,
      counters,
      reads,
      nodes: nodes.length,
    }),
  });
}

function deploymentOf(nodes: readonly string[], founders: number): Deployment {
  const candidates = nodes.slice(0, FIVE.length);
  return { candidates, listed: candidates.slice(0, founders), isJoining: false };
}

/** Disables drains, because combining them with membership changes could destroy a needed disk. */
function withMemberChanges(run: DrawnRun, random: Random): DrawnRun {
  const nodes = run.nodes === SIX ? SIX : FIVE;
  return {
    ...run,
    nodes,
    founders: chance(random, 1, 2) ? 1 : PROPHETS.length,
    settings: { ...run.settings, drains: false, releases: 'current' },
    errands: { ...run.errands, drains: false },
    clients: MEMBER_CHANGES_CLIENTS,
    faultsMs: MEMBER_CHANGES_MS,
  };
}

/**
 * Adds a spare store, because a disk may be lost only if another store can take its replicas. The
 * runs are short, so that a search covers many cluster starts.
 */
function withWipes(run: DrawnRun): DrawnRun {
  const nodes = run.nodes.length > MAX_REPLICAS ? run.nodes : FOUR;
  const settings = { ...run.settings, releases: USUAL_SETTINGS.releases };
  return { ...run, settings, nodes, founders: undefined, faultsMs: WIPES_RUN_MS };
}

/** Omits the workload's applications, which have no token. */
function withAuth(run: DrawnRun): DrawnRun {
  const settings = { ...run.settings, ...AUTH.settings, releases: USUAL_SETTINGS.releases };
  return { ...run, settings, programs: false, clients: AUTH_CLIENTS };
}

/** Only a backup of several shards can be torn. Both the nodes and an administrator split them. */
function withBackups(run: DrawnRun): DrawnRun {
  const settings = { ...run.settings, shardCapacityBytes: BACKUP_SHARD_BYTES };
  const errands = { ...run.errands, splitsAmongKeys: BACKUP_KEYS };
  return { ...run, settings, errands, keys: BACKUP_KEYS };
}

/** The checker of backups would take an unfinished check for a delete, so those runs have none. */
function withTransactions(run: DrawnRun, { backups }: Additions): DrawnRun {
  const keys = Math.max(run.keys, TRANSACTION_KEYS_MIN);
  const load = { ...run.load, batchPercent: 40, checkPercent: backups === true ? undefined : 30 };
  return { ...run, keys, load, errands: { ...run.errands, splitsAmongKeys: keys } };
}

/** The workload has fewer clients, so that the run takes about as long as without watches. */
function withWatches(run: DrawnRun, random: Random): DrawnRun {
  const watches = drawWatchSettings(random);
  const splitsAmongKeys = run.keys + EXTRA_KEYS;
  const errands = chance(random, 3, 4) ? { ...run.errands, splitsAmongKeys } : run.errands;
  return { ...run, watches, errands, clients: Math.min(run.clients, WATCHES_CLIENTS) };
}

/** Few clients, because only a shard without recent writes merges. */
function withMerges(run: DrawnRun, random: Random): DrawnRun {
  const keys = Math.max(run.keys, MERGES_KEYS_MIN);
  const splitsAmongKeys = usedKeys({ ...run, keys });
  const limits = { ...run.watches?.limits, historyMs: between(random, 1_000, 2_000) };
  return {
    ...run,
    keys,
    clients: Math.min(run.clients, MERGES_CLIENTS),
    settings: {
      ...run.settings,
      mergeAfterMs: between(random, 20, 200),
      mergesKeys: chance(random, 2, 3),
    },
    errands: { ...run.errands, splitsAmongKeys, pauseMsMax: between(random, 200, 1_000) },
    load: { ...run.load, deletePercent: 25 },
    watches: run.watches && { ...run.watches, limits },
  };
}

/** The windows are short, so that a shard is hot for three of them between two faults. */
function withLoad(run: DrawnRun, random: Random): DrawnRun {
  const settings = { ...run.settings, loadWindowMs: between(random, 200, 800) };
  return { ...run, settings, keys: Math.max(run.keys, LOAD_KEYS) };
}

/** The workload has fewer clients, so that the run takes about as long as without counters. */
function withCounters(run: DrawnRun): DrawnRun {
  const errands = { ...run.errands, splitsAmongKeys: usedKeys(run) + COUNTER_PREFIXES };
  return { ...run, counters: true, errands, clients: Math.min(run.clients, COUNTERS_CLIENTS) };
}

/** The keys follow all others, and an administrator splits shards between them. */
function withReads(run: DrawnRun): DrawnRun {
  const first = usedKeys(run) + (run.counters === true ? COUNTER_PREFIXES : 0);
  const reads = { keys: readKeysFrom(first) };
  const errands = { pauseMsMax: 500, ...run.errands, splitsAmongKeys: first + reads.keys.length };
  return { ...run, reads, errands, clients: Math.min(run.clients, READS_CLIENTS) };
}

function usedKeys({ keys, watches }: DrawnRun): number {
  return keys + (watches === undefined ? 0 : EXTRA_KEYS);
}

/**
 * The checks of keyspaces expect the current cluster version. The native workload has fewer
 * clients.
 */
function withKeyspaces(run: DrawnRun, random: Random): DrawnRun {
  const keyspaces = {
    fromMs: between(random, 0, KEYSPACES_HEAD_START_MS),
    pauseMsMax: between(random, 50, 400),
    hasLargeValues: chance(random, 1, 8),
  };
  const settings = { ...run.settings, releases: USUAL_SETTINGS.releases };
  const headStartMs = chance(random, 2, 3) ? KEYSPACES_HEAD_START_MS : 0;
  const clients = Math.min(run.clients, KEYSPACES_CLIENTS);
  return { ...run, settings, keyspaces, headStartMs, clients };
}

/** Omits the costly parts that ordinary runs cover: native shards, bursts and long fault phases. */
function withLightNativeLoad(run: DrawnRun): DrawnRun {
  const load = { ...STEADY, restMs: run.load.restMs };
  const faultsMs = run.faultsMs === LONG_FAULTS_MS ? FAULTS_MS : run.faultsMs;
  return { ...run, load, faultsMs, keys: 1, programs: false };
}

function withRestore(run: DrawnRun): DrawnRun {
  const settings = { ...run.settings, awaitsRestore: true };
  const load = { keys: BACKUP_KEYS, clients: RESTORE_CLIENTS, faultsMs: RESTORE_FAULTS_MS };
  return { ...run, ...load, settings, founders: undefined };
}

/** Uses a separate random generator, so that the rest of the run stays the same. */
function drawWipes(seed: number, { nodes, faultsMs }: DrawnRun): readonly PlannedFault[] {
  const random = new SeededRandom(~seed);
  return Array.from({ length: between(random, 4, 10) }, () => {
    const node = nodes[random.below(nodes.length)] ?? '';
    const fault = { type: 'wipe', node, downMs: between(random, 50, WIPED_MS_MAX) } as const;
    return { atMs: between(random, 500, faultsMs), fault };
  });
}

function drawRun(seed: number): DrawnRun {
  const random = new SeededRandom(seed);
  const drawn = drawSettings(random);
  const possible = drawn.drains ? [FOUR, FIVE, SIX] : [THREE, FOUR, FIVE, SIX];
  const nodes = possible[random.below(possible.length)] ?? THREE;
  const keys = KEYS[random.below(KEYS.length)] ?? 1;
  const errands = { transfers: chance(random, 1, 2), drains: drawn.drains };
  const steady = drawLoad(random);
  const faultsMs = chance(random, 1, 8) ? LONG_FAULTS_MS : FAULTS_MS;
  // Shards hibernate while the clients are idle, and wake under faults.
  const quietTicks = drawQuietTicks(random);
  const restMs = quietTicks < USUAL_SETTINGS.quietTicks ? drawRestMs(random) : 0;
  const load = { ...steady, restMs, batchPercent: drawBatchPercent(random) };
  const programs = chance(random, 1, 2);
  const settings = { ...drawn, rolesApart: nodes === SIX, quietTicks, zones: drawZones(random) };
  const run = { settings, errands, nodes, clients: CLIENTS, keys, load, programs, faultsMs };
  if (chance(random, 1, 6)) return withMemberChanges(run, random);
  if (!chance(random, 1, 4)) return run;
  // An upgrade may leave behind a store that never registered, so all nodes must be members.
  return { ...run, settings: { ...settings, releases: nodes === THREE ? 'upgraded' : 'reverted' } };
}
