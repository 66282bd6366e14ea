// The command line of the fuzzer.

import { parseArgs } from 'node:util';
import { parseDuration } from '../../src/lib/kernel/quantity.ts';
import { orUsageError, UsageError } from '../harness/usage-error.ts';
import type { Target } from './target.ts';

export interface HuntOptions {
  /** The seed of the first round. Each round increments it. */
  readonly seed: number;
  readonly durationMs: number;
  readonly roundsMax: number;
  readonly targets: readonly Target[];
}

const SEED_MAX = 2 ** 31 - 1;
const DURATION_MS_MAX = 86_400_000;

export function helpText(targets: readonly Target[]): string {
  return `Sends mutated samples to every decoder and listener that accepts external input. A failing input is
minimized, and printed with the command that reproduces it.

  npm run fuzz -- [options]

  --duration TIME    how long to run, up to 24h (default 1m); the current round always finishes
  --seed N           seed of the first round (default: random); the same seed generates the same inputs
  --rounds N         maximum number of rounds
  --only NAME,...    only these targets: ${wrapped(targets.map(({ name }) => name))}

Exit codes: 0 passed, 1 a target failed, 2 usage error.
`;
}

export function parseOptions(
  argv: readonly string[],
  { targets, drawSeed }: { readonly targets: readonly Target[]; readonly drawSeed: () => number },
): HuntOptions | 'help' {
  const { values } = orUsageError(() => parse(argv));
  if (values.help === true) return 'help';
  return {
    seed: values.seed === undefined ? drawSeed() : readNumber('seed', values.seed, SEED_MAX),
    durationMs: readDuration(values.duration),
    roundsMax:
      values.rounds === undefined
        ? Number.POSITIVE_INFINITY
        : readNumber('rounds', values.rounds, SEED_MAX),
    targets: values.only === undefined ? targets : chosen(targets, values.only),
  };
}

function parse(argv: readonly string[]) {
  return parseArgs({
    args: [...argv],
    options: {
      duration: { type: 'string', default: '1m' },
      seed: { type: 'string' },
      rounds: { type: 'string' },
      only: { type: 'string' },
      help: { type: 'boolean', short: 'h' },
    },
  });
}

function readDuration(text: string): number {
  const durationMs = parseDuration(text);
  if (durationMs !== undefined && durationMs > 0 && durationMs <= DURATION_MS_MAX) {
    return durationMs;
  }
  throw new UsageError(`--duration ${text} is not a duration up to 24h, such as 5m`);
}

function readNumber(name: string, text: string, max: number): number {
  if (/^\d{1,10}$/.test(text) && Number(text) <= max) return Number(text);
  throw new UsageError(`--${name} ${text} is not an integer up to ${max}`);
}

function chosen(targets: readonly Target[], text: string): readonly Target[] {
  return text.split(',').map((name) => {
    const found = targets.find((target) => target.name === name);
    if (found !== undefined) return found;
    throw new UsageError(`--only ${JSON.stringify(name)} is not known: see --help`);
  });
}

/** Wraps a list with a hanging indent. */
function wrapped(names: readonly string[]): string {
  const lines = [''];
  for (const name of names) {
    const line = lines.pop() ?? '';
    if (line.length + name.length > 70) lines.push(line, `${name}, `);
    else lines.push(`${line}${name}, `);
  }
  return lines.join(`\n${' '.repeat(21)}`).replace(/, $/, '');
}
