// The command-line interface of `mkv recover`, which works on the data directories of stopped
// nodes.

import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Command } from 'commander';
import { runCommandLine } from '../cli/command-line.ts';
import type { CliError, ExitCode } from '../cli/exit-codes.ts';
import type { Output } from '../cli/output/terminal.ts';
import { toHex } from '../lib/kernel/bytes.ts';
import { SystemClock } from '../lib/kernel/clock.ts';
import { messageOf, reasonOf } from '../lib/kernel/error-text.ts';
import { invalid, MatrixError } from '../lib/kernel/errors.ts';
import { textOf } from '../lib/kernel/file-text.ts';
import { NOOP_OBSERVER } from '../lib/kernel/observer.ts';
import { counted } from '../lib/kernel/quantity.ts';
import { generateBytes, SystemRandom } from '../lib/kernel/random.ts';
import type { Engine } from '../node/core/storage/engine.ts';
import { openStorage } from '../node/core/storage/open-storage.ts';
import { readRecovery } from '../node/integrity/disk-identity/recovery-record.ts';
import { applyPlan } from './apply.ts';
import { decodeFile, encodeFile } from './checksummed-file.ts';
import { collectReport } from './collect.ts';
import { describePlan } from './describe-plan.ts';
import { makePlan } from './plan.ts';

export interface RecoverContext {
  readonly terminal: Pick<Output, 'out' | 'note' | 'flush'>;
  /** Prompts for one line of input. Undefined if the session is not interactive. */
  readonly ask: (question: string) => Promise<string | undefined>;
}

/** The size of a copy's random cluster id suffix. `cluster-lineage.ts` expects 8 hex digits. */
const MARK_BYTES = 4;

const HELP = `
Use this when a majority of a shard's replicas, or of Prophet's members, is permanently lost. If their
disks are still readable, start those nodes instead: that loses no data. While Prophet has a quorum,
\`mkv prophet replace\` replaces a lost member without stopping the cluster.

  1. Stop every surviving node and back up its data directory.
  2. On each surviving node:    mkv recover collect DATA-DIR --to node0.report
  3. Once, with all reports:    mkv recover plan *.report --lost node1,node2 --to the.plan
     Review the table: it shows which shards may have lost writes.
  4. On each surviving node:    mkv recover apply DATA-DIR --plan the.plan
  5. Start the nodes with the new --cluster-id and any other flags that \`apply\` prints.

Lost nodes can rejoin with empty data directories. Their old disks are permanently rejected.
Full guide: docs/operate/recovery.md`;

/** `argv` excludes the program name. Never throws and never exits the process. */
export function runRecover(argv: readonly string[], context: RecoverContext): Promise<number> {
  const { terminal } = context;
  const report = ({ message, exitCode }: CliError): ExitCode => {
    terminal.note(`mkv: ${message}.`);
    return exitCode;
  };
  return runCommandLine(createProgram(context), { argv, terminal, report });
}

function createProgram(context: RecoverContext): Command {
  const { terminal } = context;
  const program = new Command('mkv recover')
    .description('recover a cluster after a permanent loss of quorum')
    .helpOption('-h, --help', 'print help')
    .helpCommand(false)
    .addHelpText('after', HELP)
    .configureOutput({
      writeOut: (text) => terminal.out(text),
      writeErr: (text) => terminal.note(text.trimEnd()),
    })
    .showHelpAfterError('Run with --help for usage.')
    .exitOverride();
  program
    .command('collect')
    .description('write a report on the data directory of a stopped node')
    .argument('<data-dir>', "the node's --data-dir")
    .requiredOption('--to <file>', 'report file to write')
    .action((directory: string, { to }: { to: string }) => collect({ directory, to }, terminal));
  program
    .command('plan')
    .description('compute a recovery plan from all reports; changes no data')
    .argument('<report...>', 'one report file per surviving node')
    .option(
      '--lost <nodes>',
      'comma-separated names or store ids of all permanently lost nodes',
      '',
    )
    .option(
      '--prophet <nodes>',
      "comma-separated names of Prophet's new members (default: chosen automatically)",
    )
    .option('--copy', 'treat the directories as copies that become a separate cluster')
    .option('--accept-empty', 'allow key ranges without a surviving replica to be recreated empty')
    .requiredOption('--to <file>', 'plan file to write')
    .action((reports: string[], options: PlanOptions) => plan(reports, options, terminal));
  program
    .command('apply')
    .description('apply the plan to the data directory of a stopped node')
    .argument('<data-dir>', 'a data directory whose report is part of the plan')
    .requiredOption('--plan <file>', 'plan file; use the same one on all nodes')
    .option('--yes', 'skip the confirmation prompt')
    .action((directory: string, options: ApplyOptions) => apply(directory, options, context));
  program
    .command('show')
    .description('print the last recovery plan that was applied to a data directory')
    .argument('<data-dir>', 'the data directory of a stopped node')
    .action((directory: string) => show(directory, terminal));
  return program;
}

interface PlanOptions {
  readonly lost: string;
  readonly acceptEmpty?: boolean;
  readonly copy?: boolean;
  readonly prophet?: string;
  readonly to: string;
}

interface ApplyOptions {
  readonly plan: string;
  readonly yes?: boolean;
}

async function collect(
  { directory, to }: { readonly directory: string; readonly to: string },
  terminal: RecoverContext['terminal'],
): Promise<void> {
  const report = await withEngine(directory, collectReport);
  await writeFile(to, encodeFile('report', report));
  const { node, clusterId, replicas, damaged } = report;
  terminal.out(
    `${node} of cluster ${clusterId}: ${counted(replicas.length, 'replica')}, written to ${to}\n`,
  );
  for (const { shardId, reason } of damaged) {
    terminal.note(`The replica of shard ${shardId} is corrupt and cannot be recovered: ${reason}`);
  }
}

async function plan(
  files: readonly string[],
  { lost, acceptEmpty, copy, prophet = '', to }: PlanOptions,
  terminal: RecoverContext['terminal'],
): Promise<void> {
  const reports = await Promise.all(
    files.map(async (name) => decodeFile('report', { name, text: await readText(name) })),
  );
  const made = makePlan(reports, {
    now: new SystemClock().wallNow(),
    lost: namesIn(lost),
    acceptsEmpty: acceptEmpty === true,
    prophets: namesIn(prophet),
    copyMark: copy === true ? toHex(generateBytes(new SystemRandom(), MARK_BYTES)) : undefined,
  });
  await writeFile(to, encodeFile('plan', made));
  terminal.out(`${describePlan(made)}\nNothing was changed yet. The plan is in ${to}\n`);
}

function namesIn(list: string): readonly string[] {
  const names = list.split(',').map((name) => name.trim());
  return names.filter((name) => name !== '');
}

async function apply(
  directory: string,
  { plan: file, yes }: ApplyOptions,
  { terminal, ask }: RecoverContext,
): Promise<void> {
  const agreed = decodeFile('plan', { name: file, text: await readText(file) });
  const { clusterId } = agreed.decision;
  if (yes !== true) {
    terminal.out(`${describePlan(agreed)}\n`);
    const input = await ask(
      `This permanently changes ${directory}. Type the new cluster id to confirm: `,
    );
    if (input?.trim() !== clusterId) {
      throw invalid(`Nothing was changed: type ${clusterId} to confirm, or pass --yes`);
    }
  }
  const result = await withEngine(directory, (engine) =>
    applyPlan(engine, { plan: agreed, now: new SystemClock().wallNow() }),
  );
  terminal.out(
    `The plan ${result === 'applied' ? 'was' : 'was already'} applied to ${directory}\n`,
  );
  terminal.out(`After applying it on every node, start the nodes with --cluster-id ${clusterId}\n`);
  if (agreed.prophet === undefined) {
    if (agreed.lost.length === 0) return;
    terminal.out('Then use `mkv prophet replace` or `remove` for each lost Prophet member\n');
    return;
  }
  const members = agreed.prophet.members.map((name) => `${name}=HOST:PORT`).join(',');
  terminal.out(`and --initial-prophet ${members}; only these nodes may have the prophet role\n`);
}

async function show(directory: string, terminal: RecoverContext['terminal']): Promise<void> {
  const record = await withEngine(directory, async (engine) => readRecovery(engine));
  terminal.out(record?.summary ?? 'No recovery has been applied to this data directory\n');
}

/** LevelDB locks its directory, so this fails with a clear error while the node is running. */
async function withEngine<Result>(
  directory: string,
  work: (engine: Engine) => Promise<Result>,
): Promise<Result> {
  const database = join(directory, 'db');
  try {
    await stat(join(database, 'CURRENT'));
  } catch (cause) {
    const text = `${directory} is not a node's data directory: it contains no database (${reasonOf(cause)})`;
    throw new MatrixError('INVALID_ARGUMENT', text, { cause });
  }
  const clock = new SystemClock();
  const engine = await openStorage({ directory: database, clock, observer: NOOP_OBSERVER });
  try {
    return await work(engine);
  } finally {
    await engine.close();
  }
}

async function readText(path: string): Promise<string> {
  try {
    return textOf(await readFile(path));
  } catch (cause) {
    throw new MatrixError('INVALID_ARGUMENT', `Cannot read ${path}: ${messageOf(cause)}`, {
      cause,
    });
  }
}
