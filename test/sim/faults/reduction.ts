// Less than what a seed draws: a failing run is cut down until nothing more can be left out, and
// what is left can be named on a command line. The seed still draws everything first, so that what
// stays is what it was.

import { type Load, STEADY } from '../clients/load.ts';
import { type ClusterSettings, USUAL_SETTINGS } from '../world/real-node.ts';
import type { Errands } from './administrator.ts';
import { CALM_NETWORK, NOTHING_LOST, type RunPlan } from './fault-plan.ts';
import type { Fault } from './faults.ts';

/** What is left out stays as it was drawn. */
export interface Reduction {
  /** The positions in the plan, from 0, of the faults that stay. */
  readonly keep?: readonly number[];
  readonly without?: readonly Part[];
  readonly clients?: number;
  readonly keys?: number;
  /** The first so many nodes. */
  readonly nodes?: number;
  /** Simulated time with clients and faults. */
  readonly faultsMs?: number;
  /** The one thing that can be more: disks are wiped, whatever else the seed draws. */
  readonly wipes?: boolean;
}

/** What a seed draws beside its plan. */
export interface DrawnRun {
  readonly settings: ClusterSettings;
  readonly errands: Errands;
  /** With how many members Prophet starts in a run that changes them; absent in other runs. */
  readonly founders?: number | undefined;
  readonly nodes: readonly string[];
  readonly clients: number;
  readonly keys: number;
  readonly load: Load;
  /** Some calls go through the client library. */
  readonly programs: boolean;
  readonly faultsMs: number;
}

/** Harm that is spread over the whole run. */
const RATES = {
  lossiness: { lossiness: NOTHING_LOST },
  network: { network: CALM_NETWORK },
  disk: { disk: { writeMicrosMin: 500, writeMicrosMax: 5_000, slowPerMille: 0 } },
  drift: { driftsPpm: [] },
  'wall-errors': { wallErrorMsMax: 0 },
} satisfies Record<string, Partial<RunPlan>>;
type Rate = keyof typeof RATES;

/** What makes replicas and leaderships move, and calls come unevenly. */
const MOVES = {
  transfers: (run) => ({ ...run, errands: { ...run.errands, transfers: false } }),
  drains: (run) => withSetting({ ...run, errands: { ...run.errands, drains: false } }, 'drains'),
  splits: (run) => withSetting(run, 'shardCapacityBytes'),
  'short-logs': (run) => withSetting(run, 'logEntriesMax'),
  'uneven-load': (run) => ({ ...run, load: STEADY }),
  programs: (run) => ({ ...run, programs: false }),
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

export function reduceRun(drawn: DrawnRun, reduction: Reduction): DrawnRun {
  const { without = [], nodes = drawn.nodes.length, ...rest } = reduction;
  const moved = without.reduce((run, part) => (isMove(part) ? MOVES[part](run) : run), drawn);
  const { clients = drawn.clients, keys = drawn.keys, faultsMs = drawn.faultsMs } = rest;
  return { ...moved, nodes: drawn.nodes.slice(0, nodes), clients, keys, faultsMs };
}

/** `nodes` are those that are left: what befalls others is left out. */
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

/**
 * A fault may also name a machine by what it does at that moment: then it befalls one of those
 * left.
 */
function isAbout(fault: Fault, nodes: readonly string[]): boolean {
  const { node, from, to } = { node: '', from: '', to: '', ...fault };
  return [node, from, to].every(
    (name) => name === '' || typeof name !== 'string' || nodes.includes(name),
  );
}
