// `mkv prophet`: lists, adds, removes and replaces Prophet's members (ADR 0041).

import { setTimeout as pause } from 'node:timers/promises';
import type { Command } from 'commander';
import type { Cluster } from '../../lib/api/admin/cluster.ts';
import { must } from '../../lib/kernel/assert.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { apiOf, type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import type { Api } from '../http/api.ts';
import { type ListedMember, membersOf } from '../http/listed-members.ts';
import { isLocalClusterId } from '../local/cluster-file.ts';
import { formatTable } from '../output/table.ts';

const POLL_MS = 100;

const HELP = `
The cluster keeps serving during a change, but a majority of the members must be up. Use 1, 3 or 5
members. add and replace print how to start the node; the member votes once \`mkv prophet list\` shows
it as a voter. remove and replace wait until the old member has left, and exit with code 4 if that
takes longer than --timeout.

Before the first add or remove, restart the founders (the nodes in the first --initial-prophet) with
--join. For a cluster run by \`mkv local\`, stop it, set "join": true at the top level of its
cluster.json, and start it again.

Examples:
  mkv prophet list
  mkv prophet add node3 10.0.0.4:9080    then start node3 with the role prophet and --join
  mkv prophet remove node3               the node and its store keep running
  mkv prophet replace node1              node1 lost its disk and exits with code 6`;

const FORCE = 'skip restarting the founders; confirms that --join is in their configuration';

interface ChangeOptions extends GlobalOptions {
  readonly force?: boolean;
}

export function addProphetCommands(program: Command, context: CommandContext): void {
  const prophet = program
    .command('prophet')
    .description("list Prophet's members; add, remove or replace one")
    .addHelpText('afterAll', HELP)
    .action((options: GlobalOptions) => runList(options, context));
  prophet
    .command('list')
    .description('list the members and their states')
    .action((options: GlobalOptions) => runList(options, context));
  prophet
    .command('add')
    .description('add a member; start its node afterwards')
    .argument('<name>', 'the --name of its node')
    .argument('<host:port>', 'the peer address of its node (--advertise)')
    .option('--force', FORCE)
    .action((name: string, address: string, options: ChangeOptions) =>
      runAdd({ name, address }, options, context),
    );
  prophet
    .command('remove')
    .description('remove a member, whether it is up or down')
    .argument('<name>', 'the member, as listed by `mkv prophet list`')
    .option('--force', FORCE)
    .action((name: string, options: ChangeOptions) =>
      runRetire({ action: 'remove', name }, options, context),
    );
  prophet
    .command('replace')
    .description('let a member that lost its disk or is corrupt join again')
    .argument('<name>', 'the member, as listed by `mkv prophet list`')
    .action((name: string, options: ChangeOptions) =>
      runRetire({ action: 'replace', name }, options, context),
    );
}

async function runList(options: GlobalOptions, context: CommandContext): Promise<void> {
  const members = membersOf(await (await apiOf(options, context)).cluster());
  if (options.output === 'json') return printJson(context.terminal, members);
  const rows = members.map((member) => [
    member.id ?? '',
    member.name,
    member.address,
    member.isLeader ? `${member.state} (leader)` : member.state,
    describeHealth(member),
  ]);
  context.terminal.out(formatTable(['ID', 'NAME', 'ADDRESS', 'STATE', 'HEALTH'], rows));
}

function describeHealth({ isUp, isCaughtUp }: ListedMember): string {
  if (isUp === undefined) return '';
  if (!isUp) return 'silent';
  return isCaughtUp === false ? 'catching up' : 'up';
}

async function runAdd(
  { name, address: given }: { readonly name: string; readonly address: string },
  options: ChangeOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const api = await apiOf(options, context);
  const cluster = await api.cluster();
  const members = membersOf(cluster);
  const address = await api
    .addMember({ name, address: given, force: options.force === true })
    .catch((error: unknown) => rethrowWithLocalRemedy(error, cluster));
  const staying = members.filter(({ state }) => state !== 'leaving');
  const state = staying.find((member) => member.name === name)?.state ?? 'pending';
  const listed = [...staying.filter((member) => member.name !== name), { name, address }];
  const nodeOptions = [
    '--name',
    name,
    '--cluster-id',
    cluster.clusterId,
    '--roles',
    'prophet,data',
    '--join',
    '--advertise',
    address,
    '--initial-prophet',
    listed.map((member) => `${member.name}=${member.address}`).join(','),
  ];
  if (options.output === 'json') {
    return printJson(terminal, { action: 'add', name, address, state, nodeOptions });
  }
  if (state !== 'pending') return terminal.out(`OK, ${name} is already a ${state}\n`);
  if (isLocalClusterId(cluster.clusterId)) {
    return terminal.out(
      `OK, ${name} was added and is waiting for its node. It joins automatically if cluster.json\n` +
        'gives it "roles": "prophet,data" and "join": true. If not, stop the local cluster, edit the\n' +
        'file and start the cluster again. `mkv prophet list` shows when it is a voter\n',
    );
  }
  terminal.out(
    `OK, ${name} was added and is waiting for its node. Start or restart that node with\n` +
      `  ${nodeOptions.join(' ')}\n` +
      'and its own --data-dir, --listen and --http (--roles prophet if it holds no data).\n' +
      'A node that already runs with that role joins automatically.\n' +
      '`mkv prophet list` shows when it is a voter\n',
  );
}

async function runRetire(
  { action, name }: { readonly action: 'remove' | 'replace'; readonly name: string },
  options: ChangeOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const api = await apiOf(options, context);
  const cluster = await api.cluster();
  const { id, state } = findMember(membersOf(cluster), name);
  if (action === 'replace' && state === 'leaving') {
    throw new CliError('notFound', `${name} is being removed: add it again afterwards`);
  }
  // A pending member already waits for an empty disk, as after an earlier `replace`.
  if (action === 'remove' || state !== 'pending') {
    await api
      .retireMember({
        action,
        name,
        id: must(id, 'A member has an id'),
        force: options.force === true,
      })
      .catch((error: unknown) => rethrowWithLocalRemedy(error, cluster));
  }
  const members = await waitUntilLeft(api, { name, timeoutMs: options.timeout });
  const isListed = members.some((member) => member.name === name);
  if (isListed !== (action === 'replace')) {
    const text = `Another request changed ${name} at the same time: see \`mkv prophet list\``;
    throw new CliError('notFound', text, 'PRECONDITION_FAILED');
  }
  if (options.output === 'json') return printJson(terminal, { action, name });
  const start = isLocalClusterId(cluster.clusterId)
    ? `\`mkv local start ${name}\``
    : 'its usual options and --join';
  terminal.out(
    action === 'remove'
      ? `OK, ${name} is no longer a member of Prophet. Stop its node, unless it holds a store\n`
      : `OK, ${name} can join again. If its node is stopped, start it with ${start}.\n` +
          'If it is running, it rejoins by itself. ' +
          '`mkv prophet list` shows when it is a voter\n',
  );
}

/** During a replacement the name is listed twice. Returns the successor in that case. */
function findMember(members: readonly ListedMember[], name: string): ListedMember {
  const named = members.filter((member) => member.name === name);
  const member = named.find(({ state }) => state !== 'leaving') ?? named[0];
  if (member !== undefined) return member;
  throw new CliError('notFound', `Prophet has no member ${name}: \`mkv prophet list\` lists them`);
}

/** Resolves with the member list once no member with this name is leaving. */
async function waitUntilLeft(
  api: Api,
  { name, timeoutMs }: { readonly name: string; readonly timeoutMs: number },
): Promise<readonly ListedMember[]> {
  const deadline = performance.now() + timeoutMs;
  const isLeaving = (member: ListedMember): boolean =>
    member.name === name && member.state === 'leaving';
  do {
    // A leader that is being removed transfers its leadership first, so a read may fail.
    const members = await api.cluster().then(membersOf, (error: unknown) => {
      if (!(error instanceof MatrixError)) throw error;
    });
    if (members !== undefined && !members.some(isLeaving)) return members;
    await pause(POLL_MS);
  } while (performance.now() < deadline);
  throw new CliError(
    'outcomeUnknown',
    `Prophet accepted the request, but ${name} has not left yet: \`mkv prophet list\` shows the progress`,
  );
}

/** Prophet asks for `--join` on the founders, but `mkv local` controls their flags. */
function rethrowWithLocalRemedy(error: unknown, cluster: Cluster): never {
  const isLocal = isLocalClusterId(cluster.clusterId);
  if (!(error instanceof MatrixError) || !error.text.includes('--join') || !isLocal) throw error;
  const { code, retry, outcome } = error;
  const text =
    'The nodes need --join before this change, because nodes that lose their disks could otherwise ' +
    'start a second cluster. Stop the local cluster, set "join": true at the top level of its ' +
    'cluster.json, start it again and retry';
  throw new MatrixError(code, text, { retry, outcome, cause: error });
}
