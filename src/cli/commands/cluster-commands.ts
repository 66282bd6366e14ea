// `mkv shards`, `mkv stores` and `mkv status`: inspect the cluster, split shards and drain stores.

import { type Command, Option } from 'commander';
import { type ListedStore, requestRateOf, type Shard } from '../../lib/api/admin/cluster.ts';
import { describeBytes, utf8 } from '../../lib/kernel/bytes.ts';
import { describeObstacle } from '../../lib/kernel/cluster/shard-load.ts';
import { hasCode, MatrixError } from '../../lib/kernel/errors.ts';
import { formatDuration, formatSize } from '../../lib/kernel/quantity.ts';
import { bytesFromField } from '../../lib/wire/byte-json.ts';
import { apiOf, type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { formatTable } from '../output/table.ts';
import { describeDisk, findProblems, formatStatus } from './cluster-status.ts';
import { checkKeyspaces } from './keyspaces-status.ts';
import { checkRestore } from './restore-status.ts';
import { summarizeSecurity } from './security-status.ts';

const SHARD_ORDERS = { load: requestRateOf, size: ({ sizeBytes }: Shard): number => sizeBytes };

interface ShardsOptions extends GlobalOptions {
  readonly local?: boolean;
  readonly sortBy?: keyof typeof SHARD_ORDERS;
}

export function addClusterCommands(program: Command, context: CommandContext): void {
  const shards = program
    .command('shards')
    .description(
      'list the shards with their ranges, leaders, replicas, sizes and load, or split one',
    )
    .option('--local', 'list only the replicas on the node that responds (see --endpoint)')
    .addOption(
      new Option('--sort-by <column>', 'list the highest load or size first').choices(
        Object.keys(SHARD_ORDERS),
      ),
    )
    .action((options: ShardsOptions) => runShards(options, context));
  shards
    .command('split')
    .description('split a shard so that a shard starts at the key')
    .argument('<key>', 'the first key of the right-hand shard; it need not exist')
    .addHelpText('after', SPLIT_HELP)
    .action((key: string, options: GlobalOptions) => runSplit(key, options, context));

  const stores = program
    .command('stores')
    .description('list the stores (one per data node), or drain one')
    .action((options: GlobalOptions) => runStores(options, context));
  stores.addHelpText('after', STORES_HELP);
  for (const [name, description, isDraining] of [
    ['drain', 'move all replicas off a store, then decommission it', true],
    ['cancel-drain', 'return a draining store to service', false],
  ] as const) {
    stores
      .command(name)
      .description(description)
      .argument('<store>', 'the store id or node name, as listed by `mkv stores`')
      .addHelpText('after', STORES_HELP)
      .action((store: string, options: GlobalOptions) =>
        runDrain({ store, isDraining }, options, context),
      );
  }

  program
    .command('status')
    .description('show the health of the cluster (exit code 3 if it is unhealthy)')
    .action((options: GlobalOptions) => runStatus(options, context));
}

const SPLIT_HELP = `
Shards split automatically by size and by load. Split one by hand to prepare for a bulk load. Small
shards merge again once they have been cold for the nodes' --merge-after.

The key is UTF-8 text without escapes. For a binary key, use the web console or the HTTP API.

Example:
  mkv shards split user:m`;

const STORES_HELP = `
A completed drain is permanent: after the last replica has moved, the cluster removes the store, and
its node exits unless it is a Prophet member. With an empty data directory, the node can rejoin as a
new store (local cluster: mkv local start NODE --fresh).

Examples:
  mkv stores drain node3                 by node name
  mkv stores drain 4                     by store id
  mkv stores cancel-drain node3          possible while \`mkv stores\` shows it as draining`;

async function runShards(options: ShardsOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  if (options.local === true && options.sortBy === 'load')
    throw usageError('Only Prophet knows the load: omit --local to sort by it');
  const api = await apiOf(options, context);
  const listed = await api.shards({ isLocal: options.local === true });
  const rank = options.sortBy && SHARD_ORDERS[options.sortBy];
  const shards = rank ? listed.toSorted((a, b) => rank(b) - rank(a)) : listed;
  if (options.output === 'json') return printJson(terminal, shards);
  const heads = ['SHARD', 'START', 'END', 'LEADER', 'STORES', 'KEYS', 'SIZE', 'EPOCH'];
  // Only Prophet knows the load.
  if (options.local === true) return terminal.out(formatTable(heads, shards.map(shardRow)));
  const rows = shards.map((shard) => [...shardRow(shard), loadCell(shard)]);
  terminal.out(formatTable([...heads, 'LOAD'], rows));
  for (const { id, load } of shards) {
    if (load?.splitObstacle === undefined) continue;
    terminal.note(
      `Shard ${id} is hot, and does not split: ${describeObstacle(load.splitObstacle)}`,
    );
    if (load.hotKey === undefined) continue;
    const key = describeBytes(bytesFromField(load.hotKey.key, load.hotKey.encoding));
    terminal.note(`Its hottest key is ${key}`);
  }
}

async function runSplit(
  key: string,
  options: GlobalOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const result = await (await apiOf(options, context)).split(key);
  if (options.output === 'json') return printJson(terminal, result);
  const { shardId, leftShardId } = result;
  const at = describeBytes(utf8(key));
  terminal.out(
    leftShardId !== undefined
      ? `OK, shard ${shardId} now starts at ${at}. Its keys before that are in the new shard ${leftShardId}\n`
      : `OK, shard ${shardId} already starts at ${at}\n`,
  );
}

function shardRow(shard: Shard): (string | number)[] {
  const { epoch, leaderStoreId: leader } = shard;
  const stores = shard.replicas.map(
    ({ storeId, role }) => `${storeId}${role === 'learner' ? ' (learner)' : ''}`,
  );
  return [
    shard.id,
    ...boundCells(shard),
    leader === 0 ? 'none' : leader,
    stores.join(','),
    shard.keys,
    formatSize(shard.sizeBytes),
    `${epoch.generation}.${epoch.confVersion}`,
  ];
}

function loadCell({ load }: Shard): string {
  if (load === undefined) return '-';
  const rates = `${load.readsPerSecond} reads/s, ${load.writesPerSecond} writes/s`;
  return load.isUnsplittable ? `${rates} (hot, cannot be split)` : rates;
}

function boundCells({ start, end, encoding, keyspace }: Shard): readonly [string, string] {
  if (keyspace === '') return ['(reserved for keyspaces)', ''];
  if (keyspace !== undefined) return [`keyspace: ${keyspace}`, ''];
  const bound = (text: string, none: string): string =>
    text === '' ? none : describeBytes(bytesFromField(text, encoding));
  return [bound(start, '(first key)'), bound(end, '(no end)')];
}

async function runStores(options: GlobalOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const api = await apiOf(options, context);
  const stores = await api.stores();
  if (options.output === 'json') return printJson(terminal, stores);
  const heads = [
    'STORE',
    'NAME',
    'STATE',
    'HTTP',
    'PEERS',
    'SHARDS',
    'LEADERS',
    'SIZE',
    'DISK',
    'SEEN',
  ];
  terminal.out(formatTable(heads, stores.map(storeRow)));
  for (const { name, blockedBy, damagedReplicas: corrupt = 0 } of stores) {
    if (blockedBy !== '') terminal.note(`${name} cannot be drained: ${blockedBy}`);
    if (corrupt > 0) {
      const text = `has ${corrupt} corrupt replicas out of service: \`mkv status\` lists them`;
      terminal.note(`${name} ${text}`);
    }
  }
}

function storeRow(store: ListedStore): (string | number)[] {
  return [
    store.id,
    store.name,
    store.state,
    store.httpAddress,
    store.address,
    store.shards,
    store.leaders,
    formatSize(store.sizeBytes),
    describeDisk(store),
    // A removed store sends no heartbeats, so the age is meaningless.
    store.state === 'removed' ? '' : `${formatDuration(store.lastHeartbeatMs)} ago`,
  ];
}

async function runDrain(
  order: { readonly store: string; readonly isDraining: boolean },
  options: GlobalOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const api = await apiOf(options, context);
  const stores = await api.stores();
  const found = findStore(stores, order.store);
  if (found === undefined) {
    throw new CliError('notFound', `There is no store ${order.store}: \`mkv stores\` lists them`);
  }
  const storeId = found.id;
  await api.setDraining(storeId, order.isDraining);
  if (options.output === 'json')
    return printJson(terminal, { storeId, draining: order.isDraining });
  terminal.out(
    order.isDraining
      ? `OK, store ${storeId} is draining: \`mkv stores\` shows how many shards are left. ` +
          'When none are left, it is removed permanently\n'
      : `OK, store ${storeId} is back in service\n`,
  );
}

/** Finds a store by id or name. A node that rejoined shares its name with its removed stores. */
function findStore(stores: readonly ListedStore[], wanted: string): ListedStore | undefined {
  const named = stores.filter(({ name }) => name === wanted);
  return (
    stores.find(({ id }) => String(id) === wanted) ??
    named.find(({ state }) => state !== 'removed') ??
    named[0]
  );
}

async function runStatus(options: GlobalOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const api = await apiOf(options, context);
  const [cluster, stores] = await Promise.all([api.cluster(), api.stores()]).catch(explainDenial);
  const found = findProblems(cluster, stores);
  const [tlsWarning, settings, { restore, problems: closures }, keyspaces] = await Promise.all([
    api.tlsWarning(),
    api.authStatus(),
    checkRestore(api, { isOtherwiseHealthy: found.length === 0 }),
    checkKeyspaces(api, cluster),
  ]);
  const problems = [...closures, ...found, ...(keyspaces?.outages ?? [])];
  const security = settings && summarizeSecurity(settings);
  if (options.output === 'json') {
    printJson(terminal, {
      healthy: problems.length === 0,
      problems,
      fullKeyspaces: keyspaces?.full,
      keyspaceProblems: keyspaces?.problems,
      tlsWarning,
      security,
      restore,
      ...cluster,
    });
  } else {
    const status = { cluster, stores, problems, keyspaces, tlsWarning, security, restore };
    terminal.out(formatStatus(status));
  }
  if (problems.length > 0) {
    throw new CliError(
      'unavailable',
      `The cluster is not healthy: ${problems.join('; ')}`,
      'UNHEALTHY',
    );
  }
}

/** A user who checks the connection with `mkv status` must not take a denial for an outage. */
function explainDenial(error: unknown): never {
  if (!hasCode(error, 'PERMISSION_DENIED')) throw error;
  const text = `The node responded and accepted your credentials, but they do not allow \`mkv status\`. ${error.text}`;
  throw new MatrixError(error.code, text, { cause: error });
}
