// The command line of a chaos run.

import { parseArgs } from 'node:util';
import { parseDuration } from '../../src/lib/kernel/quantity.ts';
import { orUsageError, readNumber, UsageError } from '../harness/usage-error.ts';
import { FAULT_KINDS, type FaultKind } from './faults/fault.ts';

export interface ChaosOptions {
  readonly durationMs: number;
  readonly seed: number;
  readonly nodes: number;
  readonly kinds: readonly FaultKind[];
  readonly network: 'auto' | 'proxies';
  /** The path of the history file. Without it, no history is written. */
  readonly history: string | undefined;
  /** The path of the file for test/chaos/porcupine. */
  readonly transfers: string | undefined;
  readonly isKept: boolean;
}

const NODES_MIN = 3;
const NODES_MAX = 9;
const SEEDS = 1_000_000;
const DURATION_MS_MIN = 5_000;
const DURATION_MS_MAX = 86_400_000;

export const HELP = `Injects faults into a cluster of real processes, and checks linearizability, transactions, locks and watches.

  npm run chaos -- [options]

  --duration TIME    how long to inject faults, from 5s to 24h (default 1m)
  --seed N           repeat the fault plan of this seed (default: random)
  --nodes N          from ${NODES_MIN} to ${NODES_MAX}; the first three run Prophet, the others only store data (default 4)
  --faults KINDS     any of ${FAULT_KINDS.join(',')} (default: all that this machine supports)
  --network KIND     auto: network namespaces if available; proxies: TCP proxies on loopback (default auto)
  --history FILE     write every request and response as JSON lines (src/lib/verify/history-file.ts)
  --transfers FILE   write the history of the transfers workload, for test/chaos/porcupine
  --keep             keep the data directories and logs, and print their location

Exit codes: 0 passed, 1 failed, 2 usage error, 130 interrupted.
`;

export function parseOptions(
  argv: readonly string[],
  drawSeed: () => number,
): ChaosOptions | 'help' {
  const { values } = orUsageError(() => parse(argv));
  if (values.help === true) return 'help';
  const { network } = values;
  if (network !== 'auto' && network !== 'proxies') {
    throw new UsageError(`--network ${network} is not known: use auto or proxies`);
  }
  return {
    durationMs: readDuration(values.duration),
    seed:
      values.seed === undefined
        ? drawSeed() % SEEDS
        : readNumber('seed', values.seed, { min: 0, max: 2 ** 32 - 1 }),
    nodes: readNumber('nodes', values.nodes, { min: NODES_MIN, max: NODES_MAX }),
    kinds: readKinds(values.faults),
    network,
    history: values.history,
    transfers: values.transfers,
    isKept: values.keep === true,
  };
}

/** Returns the command that repeats a plan, regardless of which faults another machine supports. */
export function commandFor({ durationMs, seed, nodes, kinds, network }: ChaosOptions): string {
  const parts = [
    `--duration ${durationText(durationMs)}`,
    `--seed ${seed}`,
    `--nodes ${nodes}`,
    `--faults ${kinds.join(',')}`,
    ...(network === 'auto' ? [] : [`--network ${network}`]),
  ];
  return `npm run chaos -- ${parts.join(' ')}`;
}

/** Formats a duration in the largest unit that represents it exactly. */
function durationText(milliseconds: number): string {
  if (milliseconds % 60_000 === 0) return `${milliseconds / 60_000}m`;
  return milliseconds % 1_000 === 0 ? `${milliseconds / 1_000}s` : `${milliseconds}ms`;
}

function parse(argv: readonly string[]) {
  return parseArgs({
    args: [...argv],
    options: {
      duration: { type: 'string', default: '1m' },
      seed: { type: 'string' },
      nodes: { type: 'string', default: '4' },
      faults: { type: 'string', default: FAULT_KINDS.join(',') },
      network: { type: 'string', default: 'auto' },
      history: { type: 'string' },
      transfers: { type: 'string' },
      keep: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
}

function readDuration(text: string): number {
  const durationMs = parseDuration(text);
  if (durationMs !== undefined && durationMs >= DURATION_MS_MIN && durationMs <= DURATION_MS_MAX) {
    return durationMs;
  }
  throw new UsageError(`--duration ${text} is not a duration from 5s to 24h, such as 5m`);
}

/**
 * Deduplicates the kinds and sorts them like `FAULT_KINDS`, so their order cannot change a plan.
 */
function readKinds(text: string): readonly FaultKind[] {
  const names = text.split(',').map((name) => name.trim());
  const unknown = names.find((name) => !FAULT_KINDS.some((kind) => kind === name));
  if (unknown === undefined) return FAULT_KINDS.filter((kind) => names.includes(kind));
  throw new UsageError(
    `--faults ${JSON.stringify(unknown)} is not a fault kind: use any of ${FAULT_KINDS.join(',')}`,
  );
}
