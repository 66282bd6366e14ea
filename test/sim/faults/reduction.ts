// Describes a reduced run in terms that fit on a command line, for shrinking a failure. The seed
// still generates the full run first, so that the remaining parts are unchanged.

import { type Load, STEADY } from '../clients/load.ts';
import type { KeyspaceSettings } from '../keyspaces/keyspace-clients.ts';
import type { ReadSettings } from '../reads/read-clients.ts';
import type { WatchSettings } from '../watches/watch-settings.ts';
import { type ClusterSettings, USUAL_SETTINGS } from '../world/real-node.ts';
import type { Errands } from './administrator.ts';
import { CALM_NETWORK, NOTHING_LOST, type RunPlan } from './fault-plan.ts';
import type { Fault } from './faults.ts';

/**
 * The flags that add to every run, regardless of its seed:
 * - `wipes`: disks are wiped.
 * - `auth`: users gain and lose access, and a peer of another cluster calls.
 * - `backups`: administrators create backups.
 * - `restores`: the cluster is restored from a backup of another one.
 * - `transactions`: clients send many batches with checks, while shards split between their keys.
 * - `watches`: further clients watch, write keys with TTLs and leases, and take locks.
 * - `merges`: clients delete often, and shards merge while an administrator splits them.
 * - `load`: shards split by load, and Prophet balances it.
 * - `keyspaces`: further clients use the etcd API, while keyspaces are created and deleted.
 * - `counters`: further clients increment and touch keys.
 * - `reads`: further clients use consistent reads, snapshots and transactions with scans.
 */
export const ADDITIONS = [
  'wipes',
  'auth',
  'backups',
  'restores',
  'transactions',
  'watches',
  'merges',
  'load',
  'keyspaces',
  'counters',
  'reads',
] as const;
export type Additions = { readonly [Name in (typeof ADDITIONS)[number]]?: boolean };

/** An omitted field keeps the value that the seed chose. */
export interface Reduction extends Additions {
  /** The zero-based positions in the plan of the faults to keep. */
  readonly keep?: readonly number[];
  readonly without?: readonly Part[];
  readonly clients?: number;
  readonly keys?: number;
  /** Keeps only this many nodes, counted from the first. */
  readonly nodes?: number;
  /** Simulated time with clients and faults. */
  readonly faultsMs?: number;
}

/** The choices of a seed other than the fault plan. */
export interface DrawnRun {
  readonly settings: ClusterSettings;
  readonly errands: Errands;
  /** Prophet's initial number of members. Set only in runs with membership changes. */
  readonly founders?: number | undefined;
  readonly nodes: readonly string[];
  readonly clients: number;
  readonly keys: number;
  readonly load: Load;
  /** Some calls go through the client library. */
  readonly programs: boolean;
  readonly watches?: WatchSettings | undefined;
  readonly counters?: boolean;
  readonly reads?: ReadSettings | undefined;
  readonly keyspaces?: KeyspaceSettings;
  /** Delays all planned faults, and the end of the fault phase. */
  readonly headStartMs?: number;
  readonly faultsMs: number;
}

/** Background faults that last for the whole run. */
const RATES = {
  lossiness: { lossiness: NOTHING_LOST },
  network: { network: CALM_NETWORK },
  disk: { disk: { writeMicrosMin: 500, writeMicrosMax: 5_000, slowPerMille: 0 } },
  drift: { driftsPpm: [] },
  'wall-errors': { wallErrorMsMax: 0 },
} satisfies Record<string, Partial<RunPlan>>;
type Rate = keyof typeof RATES;

/** Features that move replicas and leaderships or make the load uneven. */
const MOVES = {
  transfers: (run) => ({ ...run, errands: { ...run.errands, transfers: false } }),
  drains: (run) => withSetting({ ...run, errands: { ...run.errands, drains: false } }, 'drains'),
  splits: (run) => withSetting(run, 'shardCapacityBytes'),
  merges: (run) => withSetting(run, 'mergeAfterMs'),
  load: (run) => withSetting(run, 'loadWindowMs'),
  'short-logs': (run) => withSetting(run, 'logEntriesMax'),
  'uneven-load': (run) => ({ ...run, load: STEADY }),
  programs: (run) => ({ ...run, programs: false }),
  watches: (run) => ({ ...run, watches: undefined }),
  counters: (run) => ({ ...run, counters: false }),
  reads: (run) => ({ ...run, reads: undefined }),
  'one-by-one': (run) => withSetting(run, 'oneByOne'),
  sleep: (run) => withSetting(run, 'quietTicks'),
  zones: (run) => withSetting(run, 'zones'),
  'member-changes': (run) => ({ ...run, founders: undefined }),
  'old-releases': (run) => withSetting(run, 'releases'),
} satisfies Record<string, (run: DrawnRun) => DrawnRun>;
type Move = keyof typeof MOVES;

export type Part = Rate | Move;

export const PARTS: readonly Part[] = [
  ...(Object.keys(RATES) as Rate[]),
  ...(Object.keys(MOVES) as Move[]),
];

/** The command-line flags of the additions that are on. */
export function flagsOf(additions: Additions): readonly string[] {
  return ADDITIONS.filter((name) => additions[name] === true).map((name) => `--${name}`);
}

/** Keeps only the additions that `isOn` selects. */
export function additionsWhere(isOn: (name: keyof Additions) => boolean | undefined): Additions {
  return Object.fromEntries(ADDITIONS.filter(isOn).map((name) => [name, true]));
}

export function reduceRun(drawn: DrawnRun, reduction: Reduction): DrawnRun {
  const { without = [], nodes = drawn.nodes.length, ...rest } = reduction;
  const moved = without.reduce((run, part) => (isMove(part) ? MOVES[part](run) : run), drawn);
  const { clients = drawn.clients, keys = drawn.keys, faultsMs = drawn.faultsMs } = rest;
  return { ...moved, nodes: drawn.nodes.slice(0, nodes), clients, keys, faultsMs };
}

/** `nodes` are the remaining nodes. Faults that target other nodes are dropped. */
export function reducePlan(
  plan: RunPlan,
  { reduction, nodes }: { readonly reduction: Reduction; readonly nodes: readonly string[] },
): RunPlan {
  const { keep, without = [] } = reduction;
  const rates = without.map((part): Partial<RunPlan> => (isMove(part) ? {} : RATES[part]));
  const faults = plan.faults.filter(
    ({ fault }, position) => (keep?.includes(position) ?? true) && isAbout(fault, nodes),
  );
  return Object.assign({ ...plan, faults }, ...rates) as RunPlan;
}

function isMove(part: Part): part is Move {
  return part in MOVES;
}

function withSetting(run: DrawnRun, setting: keyof ClusterSettings): DrawnRun {
  return { ...run, settings: { ...run.settings, [setting]: USUAL_SETTINGS[setting] } };
}

/** A fault that selects its machine by role or trigger always applies to the remaining nodes. */
function isAbout(fault: Fault, nodes: readonly string[]): boolean {
  const { node, from, to } = { node: '', from: '', to: '', ...fault };
  return [node, from, to].every(
    (name) => name === '' || typeof name !== 'string' || nodes.includes(name),
  );
}
