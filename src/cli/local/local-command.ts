// Defines `mkv local` and its subcommands.

import { type Command, type HelpConfiguration, InvalidArgumentError } from 'commander';
import { type JsonObject, objectsIn } from '../../lib/kernel/json-reader.ts';
import { parseSize } from '../../lib/kernel/quantity.ts';
import {
  type CommandContext,
  type GlobalOptions,
  parseInteger,
  printJson,
} from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { listenForInterrupts } from '../interrupts.ts';
import { formatTable } from '../output/table.ts';
import { NODE_PROGRAM } from '../programs.ts';
import { NODES_MAX, readCluster } from './cluster-file.ts';
import { askControl } from './control-channel.ts';
import { type ControlCommand, describeNode } from './control-requests.ts';
import { DEFAULT_DIRECTORY } from './directory.ts';
import { directoryFlag } from './messages.ts';
import { variableWarnings } from './node-variables.ts';
import { stopCluster } from './shutdown.ts';

interface LocalOptions extends GlobalOptions {
  readonly dir: string;
  readonly nodes?: number;
  readonly port?: number;
  readonly shardCapacity?: number;
  readonly tls?: boolean;
  readonly auth?: boolean;
  readonly reset?: boolean;
  readonly force?: boolean;
  readonly fresh?: boolean;
}

export function addLocalCommand(program: Command, context: CommandContext): void {
  const local = program
    .command('local')
    .description('run a complete cluster on this machine, in the foreground')
    .option('-d, --dir <dir>', 'directory for data and logs', DEFAULT_DIRECTORY)
    .option(
      '--nodes <n>',
      'number of nodes; the first three also run Prophet (default: 4)',
      parseInteger({ min: 1, max: NODES_MAX }),
    )
    .option(
      '--port <port>',
      'client port of node0; the other nodes use the following ports, and peer ports are 1000 higher (default: 8080)',
      parseInteger({ min: 1, max: 64_000 }),
    )
    .option(
      '--shard-capacity <size>',
      'size above which a shard is split, such as 1KiB (default: 64MiB)',
      parseCapacity,
    )
    .option('--tls', 'require TLS, with an authority and certificates in DIR/tls')
    .option('--no-tls', 'return to plain text')
    .option('--auth', 'require credentials, with an admin certificate for mkv; implies --tls')
    .option('--no-auth', 'allow everything without credentials')
    .option('--reset', 'delete all data first, but keep the stored options')
    .addHelpText('after', LOCAL_HELP)
    .configureHelp(LOCAL_HELP_STYLE)
    .action((options: LocalOptions) => startLocal(options, context));
  for (const [name, description] of [
    ['stop', 'stop nodes, or the entire cluster, and wait until they have exited'],
    ['start', 'start stopped or killed nodes'],
    ['restart', 'stop nodes and start them again'],
  ] as const) {
    const command = local.command(name).description(description).configureHelp(LOCAL_HELP_STYLE);
    command.argument('[nodes...]', 'node0, node1, ... (default: all nodes)');
    if (name === 'start') command.option('--fresh', FRESH);
    else command.option('--force', 'kill the nodes with SIGKILL instead of a graceful shutdown');
    command.action((nodes: readonly string[], options: LocalOptions) =>
      orderNodes({ name, nodes }, options, context),
    );
  }
  local
    .command('status')
    .description('list the nodes and their processes')
    .configureHelp(LOCAL_HELP_STYLE)
    .action((options: LocalOptions) => showStatus(options, context));
}

/** The help shows only the inherited options that apply to these commands. */
const LOCAL_HELP_STYLE: HelpConfiguration = {
  showGlobalOptions: true,
  visibleGlobalOptions: (command) =>
    command.name() === 'local'
      ? []
      : [...(command.parent?.options ?? []), ...(command.parent?.parent?.options ?? [])].filter(
          ({ long }) => long === '--dir' || long === '--output',
        ),
};

const FRESH = 'delete the data of one drained node, so that it joins as a new store';

const LOCAL_HELP = `
The directory keeps the data and the options, so later starts need no options. --port, --tls, --auth
and --shard-capacity can change at any start. --nodes can only increase, and the added nodes only
hold data. --reset deletes all data, allows any --nodes, and keeps the options that you do not specify.

For other options of \`mkv server\`, set their variables, such as MATRIXKV_VALUE_BYTES_MAX=8MiB. They
apply to all nodes, and the directory does not keep them.

Examples:
  mkv local                              four nodes, HTTP on 8080 to 8083, etcd API also on 2379
  mkv local --shard-capacity 1KiB        watch shards split
  mkv local --tls                        encrypt all connections
  mkv local --auth                       also require credentials
  mkv local --dir /tmp/a --port 9180     run a second cluster
  mkv local stop node3 --force           in another terminal: simulate a crash
  mkv local start node3
  mkv local start                        start all stopped nodes
  mkv local start node3 --fresh          after a drain: rejoin as a new, empty store

If a node cannot become ready because most Prophet members are stopped, \`start\` still starts it,
lists the missing members, and exits with code 0.`;

async function startLocal(
  options: LocalOptions,
  { terminal, environment }: CommandContext,
): Promise<void> {
  if (options.tlsDir !== undefined) {
    throw usageError('`mkv local` creates its own certificates: use --tls, not --tls-dir');
  }
  // A stopped terminal or a full pipe must not stop the supervisor.
  terminal.neverBlock();
  for (const warning of variableWarnings(environment)) terminal.note(warning);
  // Loaded on demand, so that other commands start faster.
  const { runLocal } = await import('./local-run.ts');
  using interrupts = listenForInterrupts();
  const request = {
    directory: options.dir,
    nodes: options.nodes,
    port: options.port,
    shardCapacityBytes: options.shardCapacity,
    isTls: options.tls,
    isAuth: options.auth,
    isReset: options.reset === true,
  };
  await runLocal(request, { terminal, interrupts, program: NODE_PROGRAM });
}

async function orderNodes(
  { name, nodes }: { readonly name: ControlCommand; readonly nodes: readonly string[] },
  options: LocalOptions,
  { terminal }: CommandContext,
): Promise<void> {
  const force = options.force === true;
  const isShutdown = name === 'stop' && nodes.length === 0;
  const fresh = options.fresh === true;
  const response = isShutdown
    ? await stopCluster(options.dir, { force })
    : await askControl(options.dir, { command: name, nodes, force, fresh });
  if (response === undefined) throw await notRunning(options.dir);
  if (options.output === 'json') printJson(terminal, response);
  else terminal.out(`${String(response['message'])}\n`);
}

async function showStatus(options: LocalOptions, { terminal }: CommandContext): Promise<void> {
  const response = await askControl(options.dir, { command: 'status' });
  const nodes: readonly JsonObject[] =
    response === undefined ? await stoppedNodes(options.dir) : objectsIn(response, 'nodes');
  if (options.output === 'json') {
    printJson(terminal, response ?? { supervisorPid: null, nodes });
  } else if (nodes.length > 0) {
    const keys = ['name', 'state', 'pid', 'http', 'roles'];
    const rows = nodes.map((node) => keys.map((key) => String(node[key] ?? '')));
    terminal.out(formatTable(['NODE', 'STATE', 'PID', 'HTTP', 'ROLES'], rows));
  }
  if (response === undefined) throw await notRunning(options.dir);
}

/** Without a supervisor, all nodes are stopped. One that responds belongs to another cluster. */
async function stoppedNodes(directory: string): Promise<readonly JsonObject[]> {
  const cluster = await readCluster(directory);
  return (cluster?.nodes ?? []).map((node) => ({
    ...describeNode(node, { state: 'stopped', isTls: cluster?.isTls }),
  }));
}

async function notRunning(directory: string): Promise<CliError> {
  const cluster = await readCluster(directory);
  const command = `npx mkv local${directoryFlag(directory)}`;
  const what =
    cluster === undefined
      ? `There is no local cluster in ${directory}`
      : `No local cluster is running in ${directory}`;
  return new CliError(
    'unavailable',
    `${what}: start it with \`${command}\`, or specify another with --dir`,
  );
}

function parseCapacity(text: string): number {
  const bytes = parseSize(text);
  if (bytes !== undefined && bytes >= 512 && bytes <= 4 * 2 ** 30) return bytes;
  throw new InvalidArgumentError('Use bytes or a unit, from 512 to 4GiB, such as 64MiB.');
}
