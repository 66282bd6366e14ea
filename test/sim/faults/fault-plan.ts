// Generates the fault plan before a run starts. The seed chooses the kinds of faults, their
// frequencies, and whether they target roles (swarm testing). A run with a few kinds exercises them
// more deeply than a run with all, and a fault that hits a busy leader finds more bugs than one
// that hits a random node.

import { must } from '../../../src/lib/kernel/assert.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { LongTurns } from '../world/long-turns.ts';
import type { Lossiness } from '../world/lossy-transport.ts';
import type { DiskSpeed } from '../world/simulated-disk.ts';
import type { NetworkQuality } from '../world/simulated-network.ts';
import {
  type Aim,
  describeFault,
  type Fault,
  type FaultKind,
  type PlannedFault,
} from './faults.ts';

/** The random choices that are made before a run starts. */
export interface RunPlan {
  readonly faults: readonly PlannedFault[];
  readonly disk: DiskSpeed;
  readonly network: NetworkQuality;
  readonly lossiness: Lossiness;
  /** Parts per million by node, in the order of the nodes. */
  readonly driftsPpm: readonly number[];
  /** The maximum wall clock error of a starting process, in either direction. */
  readonly wallErrorMsMax: number;
}

/** The network after healing. */
export const CALM_NETWORK: NetworkQuality = {
  latencyMicrosMin: 1_000,
  latencyMicrosMax: 2_000,
  slowPerMille: 0,
  breaksPer10000: 0,
};

export const NOTHING_LOST: Lossiness = {
  lostPerMille: 0,
  repeatedPerMille: 0,
  delayedPerMille: 0,
  delayMsMax: 0,
};

/**
 * Fault durations: up to several election timeouts, or long enough for a store to be declared down.
 */
const FAULT_MS_MIN = 50;
const FAULT_MS_MAX = 6_000;
const LONG_FAULT_MS_MAX = 25_000;
/** One in this many faults is long. */
const FAULTS_PER_LONG = 12;
/** The minimum gap between faults, and the limit of the random extra gap that a run chooses. */
const FAULT_GAP_MS_MIN = 100;
const FAULT_GAP_MS_MAX = 4_000;
export const DRIFT_PPM_MAX = 5_000;
const WALL_ERROR_MS_MAX = 3_600_000;
const TURNS_MS = [20, 100, 300, 700];
const SHORT_TURNS = [0, 3, 30];
const SLOW_FACTOR_MIN = 10;
const SLOW_FACTOR_MAX = 100;
/** Disk usage percentages just below and above a node's thresholds, and a full disk. */
const FILLS = [79, 85, 92, 98, 100];
/** On average, a run uses one in this many of the possible kinds. */
const KINDS_PER_DRAWN = [2, 4, 8];
const WEIGHT_MAX = 4;
const AIMED_PERCENTS = [0, 50, 90];

const ROLES: readonly Exclude<Aim, string>[] = [
  { role: 'prophet-leader' },
  { role: 'shard-leader' },
  { role: 'busiest-leader' },
  { next: 'reader' },
  { next: 'snapshot-sender' },
  { next: 'snapshot-receiver' },
  { next: 'splitter' },
];

interface Draw {
  readonly random: Random;
  readonly nodes: readonly string[];
  /** Picks a target. */
  node(): Aim;
  /** How long the fault lasts. */
  ms(): number;
}

const KINDS: Readonly<Record<FaultKind, (draw: Draw) => Fault>> = {
  crash: ({ node, ms }) => ({ type: 'crash', node: node(), downMs: ms() }),
  'crash-in-write': ({ node, ms }) => ({ type: 'crash-in-write', node: node(), downMs: ms() }),
  blackout: ({ ms }) => ({ type: 'blackout', downMs: ms() }),
  'prophet-blackout': ({ ms }) => ({ type: 'prophet-blackout', downMs: ms() }),
  stop: ({ node, ms }) => ({ type: 'stop', node: node(), downMs: ms() }),
  upgrade: ({ ms }) => ({ type: 'upgrade', downMs: ms() }),
  pause: ({ node, ms }) => ({ type: 'pause', node: node(), forMs: ms() }),
  'long-turns': ({ random, node, ms }) => {
    return { type: 'long-turns', node: node(), ...drawTurns(random), forMs: ms() };
  },
  'long-turns-everywhere': ({ random, ms }) => {
    return { type: 'long-turns-everywhere', ...drawTurns(random), forMs: ms() };
  },
  'set-clock': ({ random, node }) => {
    const byMs = between(random, -WALL_ERROR_MS_MAX, WALL_ERROR_MS_MAX);
    return { type: 'set-clock', node: node(), byMs };
  },
  lose: ({ node }) => ({ type: 'lose', node: node() }),
  wipe: ({ random, node, ms }) => {
    const wipe = { type: 'wipe', node: node(), downMs: ms() } as const;
    return chance(random, 1, 2) ? wipe : { ...wipe, returnsMs: ms() };
  },
  'put-back': ({ node }) => ({ type: 'put-back', node: node() }),
  'stall-disk': ({ node, ms }) => ({ type: 'stall-disk', node: node(), forMs: ms() }),
  'slow-disk': ({ random, node, ms }) => {
    const factor = between(random, SLOW_FACTOR_MIN, SLOW_FACTOR_MAX);
    return { type: 'slow-disk', node: node(), factor, forMs: ms() };
  },
  'fill-disk': ({ random, node, ms }) => {
    return { type: 'fill-disk', node: node(), percent: pick(random, FILLS), forMs: ms() };
  },
  'fail-write': ({ node }) => ({ type: 'fail-write', node: node() }),
  'fail-reads': ({ node, ms }) => ({ type: 'fail-reads', node: node(), forMs: ms() }),
  partition: ({ random, nodes, ms }) => {
    const side = nodes.filter(() => chance(random, 1, 2));
    return { type: 'partition', nodes: side, forMs: ms() };
  },
  isolate: ({ node, ms }) => ({ type: 'isolate', node: node(), forMs: ms() }),
  mute: ({ node, ms }) => ({ type: 'mute', node: node(), forMs: ms() }),
  deafen: ({ node, ms }) => ({ type: 'deafen', node: node(), forMs: ms() }),
  'one-way': ({ random, nodes, ms }) => {
    return { type: 'one-way', ...drawPath(random, nodes), forMs: ms() };
  },
  clog: ({ random, nodes, ms }) => {
    return { type: 'clog', ...drawPath(random, nodes), forMs: ms() };
  },
  disconnect: ({ node }) => ({ type: 'disconnect', node: node() }),
  'flip-bit': ({ node }) => ({ type: 'flip-bit', node: node() }),
};

/** The faults that need more than one machine. */
const OF_SEVERAL: ReadonlySet<FaultKind> = new Set<FaultKind>([
  ...(['prophet-blackout', 'lose', 'wipe', 'partition', 'isolate', 'mute'] as const),
  ...(['deafen', 'one-way', 'clog', 'disconnect', 'upgrade', 'flip-bit', 'put-back'] as const),
]);
const OF_DISKS_LOST: ReadonlySet<FaultKind> = new Set<FaultKind>(['lose', 'wipe']);

export interface PlanOptions {
  readonly random: Random;
  readonly nodes: readonly string[];
  /** Faults begin in this span of simulated time. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** Whether disks may be lost permanently. */
  readonly mayLose: boolean;
  /** Whether records may be corrupted. */
  readonly mayDamage: boolean;
}

export function drawPlan(options: PlanOptions): RunPlan {
  const { random, nodes } = options;
  return {
    faults: drawFaults(options),
    disk: {
      writeMicrosMin: 100,
      writeMicrosMax: between(random, 1_000, 10_000),
      slowPerMille: drawRate(random, 10),
    },
    network: {
      latencyMicrosMin: 200,
      latencyMicrosMax: between(random, 1_000, 40_000),
      slowPerMille: drawRate(random, 50),
      breaksPer10000: drawRate(random, 30),
    },
    lossiness: {
      lostPerMille: drawRate(random, 150),
      repeatedPerMille: drawRate(random, 100),
      delayedPerMille: drawRate(random, 150),
      delayMsMax: between(random, 10, 2_000),
    },
    driftsPpm: nodes.map(() => between(random, -DRIFT_PPM_MAX, DRIFT_PPM_MAX)),
    wallErrorMsMax: drawRate(random, WALL_ERROR_MS_MAX),
  };
}

export function describePlan(plan: RunPlan): string {
  const { faults, ...rates } = plan;
  const lines = faults.map(({ atMs, fault }) => `  ${atMs} ms: ${describeFault(fault)}`);
  return [JSON.stringify(rates), ...lines].join('\n');
}

function drawFaults({ random, nodes, fromMs, untilMs, ...may }: PlanOptions): PlannedFault[] {
  const isAlone = nodes.length === 1;
  const kinds = drawKinds(random, { isAlone, ...may });
  if (kinds.length === 0) return [];
  // A single node sends no messages that would reveal its role.
  const aimedPercent = isAlone ? 0 : pick(random, AIMED_PERCENTS);
  const draw: Draw = {
    random,
    nodes,
    node: () => (chance(random, aimedPercent, 100) ? pick(random, ROLES) : pick(random, nodes)),
    ms: () => {
      const isLong = chance(random, 1, FAULTS_PER_LONG);
      return between(random, FAULT_MS_MIN, isLong ? LONG_FAULT_MS_MAX : FAULT_MS_MAX);
    },
  };
  const gapMsMax = between(random, FAULT_GAP_MS_MIN, FAULT_GAP_MS_MAX);
  const drawGap = (): number => between(random, FAULT_GAP_MS_MIN, FAULT_GAP_MS_MIN + gapMsMax);
  const faults: PlannedFault[] = [];
  for (let atMs = fromMs + drawGap(); atMs < untilMs; atMs += drawGap()) {
    faults.push({ atMs, fault: KINDS[pick(random, kinds)](draw) });
  }
  return faults;
}

/** Picks the kinds of faults for a run, and repeats each according to its weight. */
function drawKinds(
  random: Random,
  {
    isAlone,
    mayLose,
    mayDamage,
  }: Pick<PlanOptions, 'mayLose' | 'mayDamage'> & { isAlone: boolean },
): readonly FaultKind[] {
  const share = pick(random, KINDS_PER_DRAWN);
  // The table's type guarantees its keys.
  const kinds = Object.keys(KINDS) as FaultKind[];
  return kinds
    .filter((kind) => !(isAlone && OF_SEVERAL.has(kind)))
    .filter((kind) => mayLose || !OF_DISKS_LOST.has(kind))
    .filter((kind) => mayDamage || kind !== 'flip-bit')
    .filter(() => chance(random, 1, share))
    .flatMap((kind) => Array.from({ length: between(random, 1, WEIGHT_MAX) }, () => kind));
}

/** Picks a direction between two nodes. */
function drawPath(
  random: Random,
  nodes: readonly string[],
): { readonly from: string; readonly to: string } {
  const at = random.below(nodes.length);
  const otherAt = (at + between(random, 1, Math.max(1, nodes.length - 1))) % nodes.length;
  return { from: must(nodes[at], 'In range'), to: must(nodes[otherAt], 'In range') };
}

function drawTurns(random: Random): LongTurns {
  return { turnMs: pick(random, TURNS_MS), shortTurns: pick(random, SHORT_TURNS) };
}

/** Zero in half of all runs. */
function drawRate(random: Random, max: number): number {
  return chance(random, 1, 2) ? 0 : between(random, 1, max);
}

function pick<Thing>(random: Random, things: readonly Thing[]): Thing {
  return must(things[random.below(things.length)], 'The index is in range');
}
