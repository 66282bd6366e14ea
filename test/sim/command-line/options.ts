// Parses the arguments of `npm run sim`, and formats a reduced run as a command.

import { Command, InvalidArgumentError, Option } from 'commander';
import {
  type Additions,
  additionsWhere,
  flagsOf,
  PARTS,
  type Part,
  type Reduction,
} from '../faults/reduction.ts';
import type { Mutant } from '../mutants/mutant.ts';
import { MUTANTS, mutantNamed } from '../mutants/mutants.ts';

export interface SimulatorOptions extends Additions {
  readonly seed?: number;
  readonly shrink: boolean;
  readonly seeds: number;
  readonly from: number;
  readonly jobs: number;
  /** Planted bugs to search for instead of real ones. */
  readonly mutants?: readonly Mutant[];
  /** Saves the seed that detects each planted bug. */
  readonly record: boolean;
  readonly reduction: Reduction;
}

interface Parsed extends Omit<SimulatorOptions, 'reduction' | 'mutants'> {
  /** True when no names are given. */
  readonly mutants?: true | readonly Mutant[];
  readonly keep?: readonly number[];
  readonly without?: readonly Part[];
  readonly clients?: number;
  readonly keys?: number;
  readonly nodes?: number;
  readonly until?: number;
}

const EXAMPLES = `
The seed determines everything: the nodes and their settings, the load, every fault and every delay.
The same seed on the same code reproduces a run event by event.

  npm run sim -- --seed 42                      run one seed, and print its trace if it fails
  npm run sim -- --seeds 1000 --from 1 --jobs 2 run many seeds, and print a summary
  npm run sim -- --seed 42 --shrink             find the smallest run that still fails
  npm run sim -- --seed 42 --keep 3,7 --without lossiness,drift
                                                run a seed with only some of its faults
  npm run sim -- --mutants --jobs 2             plant bugs, and check that each is detected
  npm run sim -- --mutants --jobs 2 --record    also save each seed, after a change to the runs
  npm run sim -- --mutants vote-forgotten --seed 4
                                                plant one bug, and print the trace of one run

Exit codes: 0 all passed, 1 a violation or an undetected planted bug, 2 usage error.
`;

/** Throws CommanderError after printing the problem. */
export function readOptions(args: readonly string[]): SimulatorOptions {
  const program = command().exitOverride().parse(args, { from: 'user' });
  const { keep, without, clients, keys, nodes, until, mutants, ...rest } = program.opts<Parsed>();
  const reduced = {
    ...(keep && { keep }),
    ...(without && { without }),
    ...(clients !== undefined && { clients }),
    ...(keys !== undefined && { keys }),
    ...(nodes !== undefined && { nodes }),
    ...(until !== undefined && { faultsMs: until }),
  };
  const reduction = { ...reduced, ...additionsWhere((name) => rest[name]) };
  if (rest.shrink || Object.keys(reduced).length > 0) {
    if (rest.seed === undefined) {
      program.error('error: --shrink and options that reduce a run need --seed', { exitCode: 2 });
    }
    if (mutants !== undefined) {
      program.error('error: runs with --mutants cannot be reduced', { exitCode: 2 });
    }
  }
  if (rest.record && mutants === undefined) {
    program.error('error: --record needs --mutants', { exitCode: 2 });
  }
  if (mutants === undefined) return { ...rest, reduction };
  return { ...rest, reduction, mutants: mutants === true ? MUTANTS : mutants };
}

/** The command that replays this run. */
export function commandOf(seed: number, reduction: Reduction = {}): string {
  const { keep, without, clients, keys, nodes, faultsMs } = reduction;
  const words: [string, string | number | undefined][] = [
    ['seed', seed],
    ['keep', keep?.length === 0 ? 'none' : keep?.join()],
    ['without', without?.length === 0 ? undefined : without?.join()],
    ['clients', clients],
    ['keys', keys],
    ['nodes', nodes],
    ['until', faultsMs],
  ];
  const given = words.filter(([, value]) => value !== undefined);
  const options = given.map(([name, value]) => `--${name} ${value}`);
  return ['npm run sim --', ...options, ...flagsOf(reduction)].join(' ');
}

function command(): Command {
  const program = new Command('npm run sim --');
  program.description(
    'Runs the real node in simulated clusters under faults, and checks every run.',
  );
  program.option('--seed <n>', 'run only this seed, and print its trace if it fails', whole);
  program.option('--shrink', 'with --seed: minimize the failing run', false);
  program.option('--seeds <n>', 'number of seeds to run', whole, 100);
  program.option('--from <n>', 'first seed', whole, 1);
  program.option('--jobs <n>', 'number of parallel processes', positive, 1);
  program.option(
    '--wipes',
    'wipe disks in every run; these are short, with at least four nodes',
    false,
  );
  program.option(
    '--auth',
    'turn on authentication, and grant and revoke access in every run',
    false,
  );
  program.option('--backups', 'create and check backups throughout every run', false);
  program.option('--transactions', 'send many batches across shards in every run', false);
  program.addOption(
    new Option('--restores', 'restore a backup of another cluster in every run')
      .default(false)
      .conflicts(['auth', 'backups']),
  );
  program.option('--merges', 'merge shards and split them again in every run', false);
  program.option('--load', 'split and balance shards by load in every run', false);
  program.addOption(
    new Option('--watches', 'use watches, TTLs, leases and locks in every run')
      .default(false)
      .conflicts(['auth', 'backups', 'restores']),
  );
  program.addOption(
    new Option('--keyspaces', 'use the etcd API, and create and delete keyspaces in every run')
      .default(false)
      .conflicts('restores'),
  );
  program.addOption(
    new Option('--counters', 'increment and touch keys in every run')
      .default(false)
      .conflicts(['auth', 'restores']),
  );
  program.addOption(
    new Option('--reads', 'use consistent reads, snapshots and range checks in every run')
      .default(false)
      .conflicts(['auth', 'backups', 'restores']),
  );
  program.option(
    '--mutants [names]',
    'check that planted bugs are detected: all, or the named ones',
    mutants,
  );
  program.option('--record', 'with --mutants: save the seed that detects each bug', false);
  program.option(
    '--keep <positions>',
    'with --seed: keep only these faults of the plan, or none',
    positions,
  );
  program.addOption(
    new Option('--without <parts>', `with --seed: leave out ${PARTS.join(', ')}`).argParser(parts),
  );
  program.option('--clients <n>', 'with --seed: number of clients', positive);
  program.option('--keys <n>', 'with --seed: number of keys', positive);
  program.option('--nodes <n>', 'with --seed: use only the first n nodes', positive);
  program.option('--until <ms>', 'with --seed: inject faults until this simulated time', positive);
  return program.addHelpText('after', EXAMPLES);
}

function whole(text: string): number {
  const number = Number(text);
  if (Number.isSafeInteger(number) && number >= 0 && text !== '') return number;
  throw new InvalidArgumentError('It must be a non-negative integer.');
}

function positive(text: string): number {
  const number = whole(text);
  if (number > 0) return number;
  throw new InvalidArgumentError('It must be at least 1.');
}

function positions(text: string): readonly number[] {
  return text === 'none' ? [] : text.split(',').map(whole);
}

function mutants(text: string): readonly Mutant[] {
  return text.split(',').map((name) => {
    const mutant = mutantNamed(name);
    if (mutant !== undefined) return mutant;
    const names = MUTANTS.map((known) => known.name).join(', ');
    throw new InvalidArgumentError(`Unknown mutant ${name}; use any of ${names}.`);
  });
}

function parts(text: string): readonly Part[] {
  return text.split(',').map((name) => {
    const part = PARTS.find((known) => known === name);
    if (part !== undefined) return part;
    throw new InvalidArgumentError(`Unknown part ${name}; use any of ${PARTS.join(', ')}.`);
  });
}
