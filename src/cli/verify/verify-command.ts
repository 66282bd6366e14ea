// Defines `mkv verify` and its options.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDuration } from '../../lib/kernel/quantity.ts';
import { WORKLOAD_NAMES, type WorkloadName } from '../../lib/verify/invariants/workload-names.ts';
import { type CommandContext, parseInteger } from '../command-context.ts';
import { usageError } from '../exit-codes.ts';
import { RUN_ID_PATTERN } from './run-id.ts';
import type { VerifyOptions } from './run-verify.ts';

const DAY_MS = 86_400_000;
/** These options apply only to a run against a live cluster. */
const WORKLOAD_OPTIONS = ['workload', 'duration', 'clients', 'keys', 'seed', 'history'];
/** These options apply only to the `register` workload. */
const REGISTER_OPTIONS = ['keys', 'history', 'report'];

export function addVerifyCommand(program: Command, context: CommandContext): void {
  program
    .command('verify')
    .description('run a workload against a live cluster and check it for linearizability')
    .addOption(
      new Option(
        '--workload <name>',
        `${WORKLOAD_NAMES.join(', ')}; repeatable (default: register)`,
      ).argParser(addWorkload),
    )
    .addOption(
      new Option('--duration <time>', 'length of the run, such as 30s, 10m or 2h')
        .argParser(parseRunTime)
        .default(60_000, '60s'),
    )
    .option('--clients <n>', 'number of concurrent clients', parseInteger({ min: 1, max: 256 }), 8)
    .option(
      '--keys <n>',
      'number of shared keys; fewer keys cause more contention',
      parseInteger({ min: 1, max: 1_000 }),
      16,
    )
    .option(
      '--seed <n>',
      'seed of the workload (default: random)',
      parseInteger({ min: 0, max: 2 ** 32 - 1 }),
    )
    .option('--history <file>', 'record every operation as JSON Lines')
    .option('--report <file.html>', 'write an HTML report (default: only for a violation)')
    .addOption(
      new Option('--check <file>', 'check a recorded history, without a cluster').conflicts([
        ...WORKLOAD_OPTIONS,
        'clean',
      ]),
    )
    .addOption(
      new Option('--clean <run>', 'delete the keys that an earlier run left behind')
        .argParser(parseRunId)
        .conflicts([...WORKLOAD_OPTIONS, 'report']),
    )
    .addHelpText('after', HELP)
    .action(async (options: VerifyOptions, command: Command) => {
      const given = REGISTER_OPTIONS.find((name) => command.getOptionValueSource(name) === 'cli');
      if (given !== undefined && options.workload?.includes('register') === false) {
        throw usageError(`--${given} applies to the register workload: add --workload register`);
      }
      const { runVerify } = await import('./run-verify.ts');
      await runVerify(options, context);
    });
}

const HELP = `
Concurrent clients read, write, delete, compare-and-set and scan a few keys through all nodes: those
in --endpoint and those that the cluster lists. The checker then searches, for each key, for an order
of the operations that explains every response and respects real-time order. A rejected operation
must have no effect. One with an unknown outcome (a timeout or a lost connection) may take effect at
any later time. Inject faults during the run: kill nodes, partition the network or fill disks.

That is the register workload. --workload selects others, which run concurrently:
  transfers   transactions move money between shards; the total must stay constant
  lock        clients increment a counter under a lock; no update may be lost
  mirror      watches must report each write once, in order per key
  counter     increments must count exactly once; a touched key must not expire early
  reads       clients compete to book a room; each read must see one whole booking or none
They split the shards at mkv-verify/x/ and mkv-verify/y/, which is permanent and needs admin, and
also use keys after these borders. Without admin, they run on the existing shards.

Each call has a random timeout of 0.3 to 3 seconds, capped by --timeout. A call counts as one
operation, including the client library's retries.

The keys start with mkv-verify/RUN/, where RUN is a random id, so a run touches neither your keys nor
those of another run. It exercises only the shards that hold its keys, and deletes the keys at the
end, also after Ctrl-C. With authentication, it needs monitor, and read and write on mkv-verify/.

After a violation, the history and an HTML report of the conflicting operations are written to the
current directory, or to --history and --report. A passing run shows only that no violation was seen.

Exit codes: 0 linearizable, 6 not linearizable or another violation, 7 undecided, 3 no node is reachable.

Examples:
  mkv verify
  mkv verify --duration 10m --clients 32 --keys 4        more contention
  mkv verify -e node0:8080 --report run.html             discovers the other nodes
  mkv verify --duration 1h --history run.jsonl -o json
  mkv verify --workload transfers --workload lock --workload mirror
  mkv verify --check run.jsonl --report run.html`;

function addWorkload(text: string, earlier: readonly WorkloadName[] = []): readonly WorkloadName[] {
  if (WORKLOAD_NAMES.some((name) => name === text)) {
    return WORKLOAD_NAMES.filter((name) => name === text || earlier.includes(name));
  }
  throw new InvalidArgumentError(`Use one of ${WORKLOAD_NAMES.join(', ')}.`);
}

function parseRunTime(text: string): number {
  const milliseconds = parseDuration(text);
  if (milliseconds !== undefined && milliseconds >= 1_000 && milliseconds <= 7 * DAY_MS) {
    return milliseconds;
  }
  throw new InvalidArgumentError('Use a duration from 1s to 168h, such as 60s, 10m or 2h.');
}

function parseRunId(text: string): string {
  if (RUN_ID_PATTERN.test(text)) return text;
  throw new InvalidArgumentError('Use the 12 characters that follow mkv-verify/ in the keys.');
}
