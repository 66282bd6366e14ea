// The fault plan of a run: rounds of faults, each followed by a quiet period. It is generated from
// the seed before the run starts. The same seed, nodes, kinds and duration give the same plan, but
// the actual timing differs between runs.

import { must, unreachable } from '../../../src/lib/kernel/assert.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import { describeFault, type Fault, type FaultKind } from './fault.ts';

export interface PlannedFault {
  /** Relative to the start of the run. */
  readonly atMs: number;
  readonly fault: Fault;
}

export interface PlanOptions {
  readonly random: Random;
  readonly nodes: number;
  readonly kinds: readonly FaultKind[];
  readonly durationMs: number;
  /** The nodes whose disk can be filled, and the nodes that may restart with an empty disk. */
  readonly fillable: readonly number[];
  readonly wipeable: readonly number[];
}

type FaultOptions = Omit<PlanOptions, 'kinds' | 'durationMs'>;

/** Lets the load reach a steady state before the first fault. */
const QUIET_MS = 2_000;
const CALM_MS_MIN = 3_000;
const CALM_MS_MAX = 9_000;
/** Most faults end before a store counts as down (10 s), but some last longer. */
const SHORT_MS_MIN = 300;
const SHORT_MS_MAX = 5_000;
const LONG_MS_MAX = 14_000;
/** The faults of one round begin within this time of each other. */
const APART_MS_MAX = 1_500;
const ROUND_KINDS_MAX = 3;
const HOUR_MS = 3_600_000;

/** Returns faults in time order. A round has each kind at most once, and rounds do not overlap. */
export function drawPlan(options: PlanOptions): readonly PlannedFault[] {
  const { random, durationMs } = options;
  const kinds = options.kinds.filter(
    (kind) =>
      !(kind === 'full-disk' && options.fillable.length === 0) &&
      !(kind === 'wipe' && options.wipeable.length === 0),
  );
  const plan: PlannedFault[] = [];
  let atMs = QUIET_MS;
  while (kinds.length > 0) {
    const round = drawRound(options, kinds, atMs);
    const endMs = Math.max(...round.map((planned) => planned.atMs + planned.fault.forMs));
    if (endMs > durationMs) break;
    plan.push(...round);
    atMs = endMs + between(random, CALM_MS_MIN, CALM_MS_MAX);
  }
  return plan;
}

/** Prints one line per fault. The faults of one round begin together or overlap. */
export function describePlan(plan: readonly PlannedFault[]): string {
  return plan
    .map(({ atMs, fault }) => `${seconds(atMs).padStart(9)}  ${describeFault(fault)}`)
    .join('\n');
}

export function seconds(milliseconds: number): string {
  return `${(milliseconds / 1_000).toFixed(1)} s`;
}

/** Returns faults of different kinds that begin at `atMs` or soon after, in time order. */
export function drawRound(
  options: FaultOptions,
  kinds: readonly FaultKind[],
  atMs: number,
): readonly PlannedFault[] {
  const { random } = options;
  const count = chance(random, 2, 3) ? 1 : between(random, 2, ROUND_KINDS_MAX);
  const left = [...kinds];
  const round: PlannedFault[] = [];
  while (round.length < count && left.length > 0) {
    const [kind] = left.splice(random.below(left.length), 1);
    const afterMs = round.length === 0 ? 0 : between(random, 0, APART_MS_MAX);
    const fault = drawFault(options, must(kind, 'The index is in range'));
    round.push({ atMs: atMs + afterMs, fault });
  }
  return round.sort((a, b) => a.atMs - b.atMs);
}

function drawFault(options: FaultOptions, kind: FaultKind): Fault {
  const { random, nodes } = options;
  const forMs = chance(random, 4, 5)
    ? between(random, SHORT_MS_MIN, SHORT_MS_MAX)
    : between(random, SHORT_MS_MAX, LONG_MS_MAX);
  switch (kind) {
    case 'kill':
    case 'restart':
    case 'pause':
      return { kind, forMs, nodes: drawNodes(options) };
    case 'partition':
      return drawPartition(options, forMs);
    case 'slow-line': {
      const line = { delayMs: between(random, 20, 400), lossPercent: random.below(11) };
      return { kind, forMs, nodes: drawNodes(options), line };
    }
    case 'full-disk':
      return drawFullDisk(options, forMs);
    case 'slow-disk': {
      // Either slow, or effectively hung: longer than an election timeout.
      const syncMs = chance(random, 2, 3) ? between(random, 20, 500) : 60_000;
      return { kind, forMs, nodes: drawNodes(options), syncMs };
    }
    case 'wipe':
      return { kind, forMs, node: drawOne(random, options.wipeable) };
    case 'clock': {
      const jumpMs = between(random, -HOUR_MS, HOUR_MS);
      const error = { jumpMs, driftPpm: between(random, -100_000, 100_000) };
      return { kind, forMs, nodes: drawNodes(options), error };
    }
    case 'transfer': {
      const count = chance(random, 1, 2) ? 'all' : between(random, 1, 3);
      return { kind, forMs, node: random.below(nodes), count };
    }
    case 'split':
      return { kind, forMs, count: between(random, 2, 6) };
    default:
      return unreachable(kind);
  }
}

/** The disk becomes completely or almost full. */
function drawFullDisk({ random, fillable }: FaultOptions, forMs: number): Fault {
  const percent = chance(random, 1, 2) ? 100 : between(random, 85, 99);
  return { kind: 'full-disk', forMs, node: drawOne(random, fillable), percent };
}

/** Usually picks one node, and sometimes several or all. Returns them in ascending order. */
function drawNodes({ random, nodes }: FaultOptions): readonly number[] {
  const all = Array.from({ length: nodes }, (_, index) => index);
  if (chance(random, 1, 8)) return all;
  const count = chance(random, 1, 3) ? between(random, Math.min(2, nodes), nodes) : 1;
  return drawSome(random, all, count);
}

/** Either isolates some nodes from all others, or blocks one direction between two groups. */
function drawPartition({ random, nodes }: FaultOptions, forMs: number): Fault {
  const all = Array.from({ length: nodes }, (_, index) => index);
  const from = drawSome(random, all, between(random, 1, Math.max(1, nodes - 1)));
  const others = all.filter((node) => !from.includes(node));
  const isOneWay = chance(random, 1, 2);
  const count = isOneWay ? between(random, Math.min(1, others.length), others.length) : nodes;
  return { kind: 'partition', forMs, from, to: drawSome(random, others, count), isOneWay };
}

function drawSome(random: Random, from: readonly number[], count: number): readonly number[] {
  const left = [...from];
  while (left.length > count) left.splice(random.below(left.length), 1);
  return left;
}

function drawOne(random: Random, from: readonly number[]): number {
  return must(from[random.below(from.length)], 'The index is in range');
}
