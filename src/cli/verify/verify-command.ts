// Defines `mkv verify` and its options.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDuration } from '../../kernel/quantity.ts';
import { type CommandContext, parseInteger } from '../command-context.ts';
import { RUN_ID_PATTERN } from './run-id.ts';
import type { VerifyOptions } from './run-verify.ts';

const DAY_MS = 86_400_000;
/** These options apply only to a run against a live cluster. */
const WORKLOAD_OPTIONS = ['duration', 'clients', 'keys', 'seed', 'history'];

export function addVerifyCommand(program: Command, context: CommandContext): void {
  program
    .command('verify')
    .description('prove a live cluster wrong, or fail to: is every answer linearizable?')
    .addOption(
      new Option('--duration <time>', 'how long: 30s, 10m, 2h')
        .argParser(parseRunTime)
        .default(60_000, '60s'),
    )
    .addOption(
      new Option('--clients <n>', 'that ask at the same time')
        .argParser(parseInteger({ min: 1, max: 256 }))
        .default(8),
    )
    .addOption(
      new Option('--keys <n>', 'that they share: fewer means more conflicts on each')
        .argParser(parseInteger({ min: 1, max: 1_000 }))
        .default(16),
    )
    .addOption(
      new Option('--seed <n>', 'of what the clients do (default: drawn, and printed)').argParser(
        parseInteger({ min: 0, max: 2 ** 32 - 1 }),
      ),
    )
    .option('--history <file>', 'record every operation, as lines of JSON')
    .option('--report <file.html>', 'draw what happened; without it only a violation is drawn')
    .addOption(
      new Option('--check <file>', 'judge a recorded history; asks no cluster').conflicts([
        ...WORKLOAD_OPTIONS,
        'clean',
      ]),
    )
    .addOption(
      new Option('--clean <run>', 'remove the keys that an ended run had to leave')
        .argParser(parseRunId)
        .conflicts([...WORKLOAD_OPTIONS, 'report']),
    )
    .addHelpText('after', HELP)
    .action(async (_options: unknown, command: Command) => {
      const { runVerify } = await import('./run-verify.ts');
      await runVerify(command.optsWithGlobals<VerifyOptions>(), context);
    });
}

const HELP = `
Clients read, write, delete, compare-and-set and scan a few keys through all nodes at once, those of
--endpoint and those that the cluster names. Then each key is judged: is there one order of all
operations that explains every answer and respects which operation ended before another began? What was
refused has not happened; what nobody knows (a time-out, a lost connection) may happen at any later time.
Kill nodes, cut networks, fill disks meanwhile: that is what it is for. A call waits for 0.3 to 3 seconds,
drawn each time, and never longer than --timeout. What the client library repeats meanwhile is one call.

The keys begin with mkv-verify/RUN/, where RUN is drawn for each run: several runs do not disturb each
other, and no key of yours is touched. They are removed at the end, also after Ctrl-C. A run exercises
the shards that hold these keys.

When it is not linearizable, a picture of the operations in question (HTML, to be opened in a browser)
and the history are written, to the current directory unless --report and --history name other places.
No verdict says that a store is right: it says that no contradiction was seen.

Exit codes: 0 linearizable, 6 not linearizable, 7 undecided, 3 no node answers.

Examples:
  mkv verify
  mkv verify --duration 10m --clients 32 --keys 4        few keys: more conflicts
  mkv verify -e node0:8080 --report run.html             other nodes are found by themselves
  mkv verify --duration 1h --history run.jsonl -o json
  mkv verify --check run.jsonl --report run.html`;

function parseRunTime(text: string): number {
  const milliseconds = parseDuration(text);
  if (milliseconds !== undefined && milliseconds >= 1_000 && milliseconds <= 7 * DAY_MS) {
    return milliseconds;
  }
  throw new InvalidArgumentError('Use a time from 1s to 168h, such as 60s, 10m or 2h.');
}

function parseRunId(text: string): string {
  if (RUN_ID_PATTERN.test(text)) return text;
  throw new InvalidArgumentError('Use the twelve characters behind mkv-verify/ in the keys.');
}
