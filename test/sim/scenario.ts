// Runs a scripted list of faults on an otherwise reliable network and disks, to test the impact of
// one kind of fault and the state of the cluster afterwards.

import type { Operation } from '../../src/lib/verify/history.ts';
import type { ProphetState } from '../../src/node/prophet/state/command-checks.ts';
import { STEADY } from './clients/load.ts';
import { AUTH, actorsOf, DAMAGE, EVERY_RUN, lossesOf } from './cluster-run.ts';
import type { Errands } from './faults/administrator.ts';
import { findAllDamage } from './faults/disk-corruption.ts';
import { CALM_NETWORK, NOTHING_LOST } from './faults/fault-plan.ts';
import type { Fault, PlannedFault } from './faults/faults.ts';
import type { Additions } from './faults/reduction.ts';
import { readProphet } from './invariants/disk-inspection.ts';
import type { KeyspaceSettings } from './keyspaces/keyspace-clients.ts';
import { type CreateActor, type RunSeen, type SimulationReport, simulate } from './simulation.ts';
import { EXTRA_KEYS, type WatchSettings } from './watches/watch-settings.ts';
import type { Lossiness } from './world/lossy-transport.ts';
import { type ClusterSettings, makeRealNode, USUAL_SETTINGS } from './world/real-node.ts';
import { THREE } from './world/topologies.ts';

export interface Scene
  extends Omit<Additions, 'wipes' | 'watches' | 'merges' | 'load' | 'keyspaces' | 'reads'> {
  /** The seed for all delays. Defaults to 1. */
  readonly seed?: number;
  readonly nodes?: readonly string[];
  /** Makes shards small enough that the keys split them. */
  readonly splits?: boolean;
  /** See ClusterSettings. */
  readonly mergeAfterMs?: number;
  /** See ClusterSettings. */
  readonly mergesKeys?: boolean;
  /** See Load. */
  readonly deletePercent?: number;
  /** The number of entries that the log retains. */
  readonly logEntriesMax?: number;
  /** The interval of consistency checks. They are off by default. */
  readonly hashCheckIntervalMs?: number;
  readonly rolesApart?: boolean;
  /** See ClusterSettings. */
  readonly zones?: number;
  /** An administrator drains stores and cancels the drains. */
  readonly drains?: boolean;
  /** See ClusterSettings. */
  readonly oneByOne?: boolean;
  /** See ClusterSettings. */
  readonly releases?: ClusterSettings['releases'];
  /** See ClusterSettings. */
  readonly limits?: ClusterSettings['limits'];
  readonly keys?: number;
  readonly clients?: number;
  /** Longest pause of a client between two calls. */
  readonly pauseMsMax?: number;
  /**
   * The percentage of calls that are scans, 0 by default. A partial scan leaves the other keys
   * unknown.
   */
  readonly scanPercent?: number;
  /** The percentage of calls that are batches, 0 by default. */
  readonly batchPercent?: number;
  readonly checkPercent?: number | undefined;
  /** Whether clients also call through the client library. Off by default. */
  readonly programs?: boolean;
  /** The nodes that clients call. Defaults to all. */
  readonly called?: readonly string[];
  readonly watches?: WatchSettings;
  readonly keyspaces?: KeyspaceSettings;
  /** Further participants. */
  readonly actors?: readonly CreateActor[];
  readonly faults?: readonly PlannedFault[];
  /** Loses, delays or duplicates individual Raft messages. Off by default. */
  readonly lossiness?: Lossiness;
  /** What the administrator does besides drains. Nothing by default. */
  readonly errands?: Partial<Omit<Errands, 'drains'>>;
  /** The duration of the fault phase. */
  readonly faultsMs?: number;
  /** Called at the start of the run, to attach an observer. */
  readonly onBegin?: (run: RunSeen) => void;
}

export interface SceneSeen extends SimulationReport {
  readonly history: readonly Operation[];
  /** The machines that remain at the end. */
  readonly machines: readonly string[];
  /** Prophet's stored state at the end. */
  readonly prophet: ProphetState;
}

const FAULTS_MS = 20_000;
const CLIENTS = 6;
const KEYS = 5;
const SPLITTING_BYTES = 40;

/** Throws SimulationFailure. */
export async function runScene(scene: Scene): Promise<SceneSeen> {
  let run: RunSeen | undefined;
  const report = await simulateScene({
    ...scene,
    onBegin: (seen) => {
      run = seen;
      scene.onBegin?.(seen);
    },
  });
  const disks = run?.world.disks() ?? new Map();
  return {
    ...report,
    history: run?.history.operations() ?? [],
    machines: [...disks.keys()],
    prophet: await readProphet(disks, await findAllDamage(disks)),
  };
}

/** Like `runScene`, but returns only the report. */
export async function simulateScene(scene: Scene): Promise<SimulationReport> {
  const {
    seed = 1,
    nodes = THREE,
    keys = KEYS,
    faultsMs = FAULTS_MS,
    clients = CLIENTS,
    drains = false,
    keyspaces,
  } = scene;
  const mayHibernate = (scene.hashCheckIntervalMs ?? 0) === 0;
  const watches = scene.watches && { ...scene.watches, keys, mayHibernate };
  const firstKey = keys + (watches === undefined ? 0 : EXTRA_KEYS);
  const counters = scene.counters === true ? { firstKey } : undefined;
  return simulate({
    ...EVERY_RUN,
    mayLose: lossesOf({ drains }),
    mayDamage: DAMAGE,
    errands: { transfers: false, ...scene.errands, drains },
    seed,
    faultsMs,
    clients,
    called: scene.called,
    programs: scene.programs ?? false,
    pauseMsMax: scene.pauseMsMax,
    nodes,
    makeNode: makeRealNode({
      ...USUAL_SETTINGS,
      ...(scene.splits === true && { shardCapacityBytes: SPLITTING_BYTES }),
      ...(scene.logEntriesMax !== undefined && { logEntriesMax: scene.logEntriesMax }),
      hashCheckIntervalMs: scene.hashCheckIntervalMs ?? 0,
      mergeAfterMs: scene.mergeAfterMs ?? 0,
      mergesKeys: scene.mergesKeys,
      drains,
      rolesApart: scene.rolesApart ?? false,
      zones: scene.zones ?? 0,
      oneByOne: scene.oneByOne ?? false,
      releases: scene.releases ?? 'current',
      ...(scene.auth === true && AUTH.settings),
      awaitsRestore: scene.restores ?? false,
      limits: { ...watches?.limits, ...scene.limits },
    }),
    actors: [
      ...(await actorsOf(seed, scene, { watches, keyspaces, counters })),
      ...(scene.actors ?? []),
    ],
    hasLaterKeys: watches !== undefined || counters !== undefined,
    keys,
    scanPercent: scene.scanPercent ?? 0,
    load: {
      ...STEADY,
      batchPercent: scene.batchPercent ?? 0,
      checkPercent: scene.checkPercent,
      deletePercent: scene.deletePercent,
    },
    ...(scene.onBegin !== undefined && { onBegin: scene.onBegin }),
    plan: () => ({
      faults: scene.faults ?? [],
      disk: { writeMicrosMin: 500, writeMicrosMax: 5_000, slowPerMille: 0 },
      network: CALM_NETWORK,
      lossiness: scene.lossiness ?? NOTHING_LOST,
      driftsPpm: [],
      wallErrorMsMax: 0,
    }),
  });
}

export function once(fault: Fault, atMs: number): PlannedFault {
  return { atMs, fault };
}

/** Repeats a fault at a fixed interval. */
export function repeated(
  fault: Fault,
  times: { readonly fromMs: number; readonly everyMs: number; readonly count: number },
): readonly PlannedFault[] {
  const { fromMs, everyMs, count } = times;
  return Array.from({ length: count }, (_, at) => ({ atMs: fromMs + at * everyMs, fault }));
}

/** Counts the successful calls that ended in this span of simulated time. */
export function successesIn(
  { history }: SceneSeen,
  span: { readonly fromMs: number; readonly untilMs: number },
): number {
  return history.filter(
    ({ ending, endMs = 0 }) => ending.type === 'ok' && endMs >= span.fromMs && endMs < span.untilMs,
  ).length;
}

/** The highest latency of any call, successful or not, that started at or after `fromMs`. */
export function slowestCallMs({ history }: SceneSeen, since: { readonly fromMs: number }): number {
  const calls = history.filter(({ startMs }) => startMs >= since.fromMs);
  return Math.max(0, ...calls.map(({ startMs, endMs }) => (endMs ?? Infinity) - startMs));
}
