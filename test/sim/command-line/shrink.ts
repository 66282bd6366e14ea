// Shrinks a failing run. It removes faults (delta debugging) and then other parts of the run, for
// as long as the run fails in the same way.

import { PARTS, type Reduction } from '../faults/reduction.ts';

export interface ShrinkOptions {
  /** The reduction to start from. */
  readonly from: Reduction;
  /** The number of faults in the full plan. */
  readonly faults: number;
  readonly nodes: number;
  /** Runs the reduced seed and returns whether it still fails in the same way. */
  readonly stillFails: (reduction: Reduction) => Promise<boolean>;
  readonly onStep: (reduction: Reduction) => void;
}

/** Tried in ascending order. */
const CLIENTS = [1, 2, 4];
const KEYS = [1, 2];
const NODES_MIN = 3;
const FAULTS_MS = [2_000, 5_000, 10_000];

/** Returns the smallest run found that still fails. */
export async function shrink(options: ShrinkOptions): Promise<Reduction> {
  const { nodes, stillFails, onStep } = options;
  let smallest = options.from;
  const tryOut = async (change: Reduction): Promise<boolean> => {
    const candidate = { ...smallest, ...change };
    if (!(await stillFails(candidate))) return false;
    smallest = candidate;
    onStep(smallest);
    return true;
  };
  const all = Array.from({ length: options.faults }, (_, position) => position);
  await fewerFaults(smallest.keep ?? all, (keep) => tryOut({ keep }));
  for (const part of PARTS) await tryOut({ without: [...(smallest.without ?? []), part] });
  await first(CLIENTS, (clients) => tryOut({ clients }));
  await first(KEYS, (keys) => tryOut({ keys }));
  await first(range(NODES_MIN, nodes), (count) => tryOut({ nodes: count }));
  await first(FAULTS_MS, (faultsMs) => tryOut({ faultsMs }));
  // The other reductions may have made more faults unnecessary.
  await fewerFaults(smallest.keep ?? all, (keep) => tryOut({ keep }));
  return smallest;
}

/** Removes ever smaller chunks until no single fault can be removed (Zeller's ddmin). */
async function fewerFaults(
  faults: readonly number[],
  keep: (kept: readonly number[]) => Promise<boolean>,
): Promise<void> {
  let kept = faults;
  if (kept.length > 0 && (await keep([]))) return;
  for (let size = Math.ceil(kept.length / 2); size >= 1;) {
    const before = kept.length;
    for (let at = 0; at < kept.length;) {
      const rest = [...kept.slice(0, at), ...kept.slice(at + size)];
      if (rest.length > 0 && (await keep(rest))) kept = rest;
      else at += size;
    }
    if (size === 1 && kept.length === before) return;
    size = size === 1 ? 1 : Math.ceil(size / 2);
  }
}

async function first<Value>(
  values: readonly Value[],
  works: (value: Value) => Promise<boolean>,
): Promise<void> {
  for (const value of values) if (await works(value)) return;
}

function range(from: number, toExclusive: number): readonly number[] {
  return Array.from({ length: Math.max(0, toExclusive - from) }, (_, at) => from + at);
}
