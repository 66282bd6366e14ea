// `mkv shards`, `mkv stores` and `mkv status`: inspect the cluster, split shards and drain stores.

import type { Command } from 'commander';
import { describeBytes, utf8 } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import {
  type JsonObject,
  numberIn,
  objectIn,
  objectsIn,
  stringIn,
} from '../../lib/kernel/json-reader.ts';
import { formatDuration, formatSize } from '../../lib/kernel/quantity.ts';
import { apiOf, type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import { decode } from '../http/api.ts';
import { bytesFromJson } from '../output/byte-json.ts';
import { formatTable } from '../output/table.ts';
import { corruptReplicasOn, describeDisk, findProblems, formatStatus } from './cluster-status.ts';
import { checkRestore } from './restore-status.ts';
import { summarizeSecurity } from './security-status.ts';

export function addClusterCommands(program: Command, context: CommandContext): void {
  const shards = program
    .command('shards')
    .description(
      'list the shards with their ranges, leaders, replicas, sizes and load, or split one',
    )
    .option('--local', 'list only the replicas on the node that responds (see --endpoint)')
    .action((options: GlobalOptions & { local?: boolean }) => runShards(options, context));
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

async function runShards(
  options: GlobalOptions & { readonly local?: boolean },
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const api = await apiOf(options, context);
  const shards = await api.shards({ isLocal: options.local === true });
  if (options.output === 'json') return printJson(terminal, shards);
  const heads = ['SHARD', 'START', 'END', 'LEADER', 'STORES', 'KEYS', 'SIZE', 'EPOCH'];
  // Only Prophet knows the load.
  if (options.local === true)
    return terminal.out(decode(() => formatTable(heads, shards.map(shardRow))));
  const withLoad = (shard: JsonObject): (string | number)[] => [
    ...shardRow(shard),
    loadCell(shard),
  ];
  terminal.out(decode(() => formatTable([...heads, 'LOAD'], shards.map(withLoad))));
}

async function runSplit(
  key: string,
  options: GlobalOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const result = await (await apiOf(options, context)).split(key);
  if (options.output === 'json') return printJson(terminal, result);
  const shardId = decode(() => numberIn(result, 'shardId'));
  const at = describeBytes(utf8(key));
  terminal.out(
    'leftShardId' in result
      ? `OK, shard ${shardId} now starts at ${at}. Its keys before that are in the new shard ${decode(() => numberIn(result, 'leftShardId'))}\n`
      : `OK, shard ${shardId} already starts at ${at}\n`,
  );
}

function shardRow(shard: JsonObject): (string | number)[] {
  const epoch = objectIn(shard, 'epoch');
  const leader = numberIn(shard, 'leaderStoreId');
  const stores = objectsIn(shard, 'replicas').map((replica) => {
    const mark = stringIn(replica, 'role') === 'learner' ? ' (learner)' : '';
    return `${numberIn(replica, 'storeId')}${mark}`;
  });
  return [
    numberIn(shard, 'id'),
    ...boundCells(shard),
    leader === 0 ? 'none' : leader,
    stores.join(','),
    numberIn(shard, 'keys'),
    formatSize(numberIn(shard, 'sizeBytes')),
    `${numberIn(epoch, 'generation')}.${numberIn(epoch, 'confVersion')}`,
  ];
}

function loadCell(shard: JsonObject): string {
  if (!('load' in shard)) return '-';
  const load = objectIn(shard, 'load');
  const rates = `${numberIn(load, 'readsPerSecond')} reads/s, ${numberIn(load, 'writesPerSecond')} writes/s`;
  return load['isUnsplittable'] === true ? `${rates} (hot, cannot be split)` : rates;
}

function boundCells(shard: JsonObject): readonly [string, string] {
  if ('keyspace' in shard) {
    const name = stringIn(shard, 'keyspace');
    return [name === '' ? '(reserved for keyspaces)' : `keyspace: ${name}`, ''];
  }
  const bound = (name: 'start' | 'end', none: string): string => {
    const bytes = bytesFromJson(stringIn(shard, name), shard['encoding']);
    return bytes.length === 0 ? none : describeBytes(bytes);
  };
  return [bound('start', '(first key)'), bound('end', '(no end)')];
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
  terminal.out(decode(() => formatTable(heads, stores.map(storeRow))));
  for (const store of stores) {
    const blockedBy = decode(() => stringIn(store, 'blockedBy'));
    if (blockedBy !== '') terminal.note(`${String(store['name'])} cannot be drained: ${blockedBy}`);
    const corrupt = decode(() => corruptReplicasOn(store));
    if (corrupt > 0) {
      const text = `has ${corrupt} corrupt replicas out of service: \`mkv status\` lists them`;
      terminal.note(`${String(store['name'])} ${text}`);
    }
  }
}

function storeRow(store: JsonObject): (string | number)[] {
  const state = stringIn(store, 'state');
  return [
    numberIn(store, 'id'),
    stringIn(store, 'name'),
    state,
    stringIn(store, 'httpAddress'),
    stringIn(store, 'address'),
    numberIn(store, 'shards'),
    numberIn(store, 'leaders'),
    formatSize(numberIn(store, 'sizeBytes')),
    describeDisk(store),
    // A removed store sends no heartbeats, so the age is meaningless.
    state === 'removed' ? '' : `${formatDuration(numberIn(store, 'lastHeartbeatMs'))} ago`,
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
  const storeId = decode(() => numberIn(found, 'id'));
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
function findStore(stores: readonly JsonObject[], wanted: string): JsonObject | undefined {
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
  const found = decode(() => findProblems(cluster, stores));
  const [tlsWarning, settings, { restore, problems: closures }] = await Promise.all([
    api.tlsWarning(),
    api.authStatus(),
    checkRestore(api, { isOtherwiseHealthy: found.length === 0 }),
  ]);
  const problems = [...closures, ...found];
  const security = settings && decode(() => summarizeSecurity(settings));
  if (options.output === 'json') {
    printJson(terminal, {
      healthy: problems.length === 0,
      problems,
      tlsWarning,
      security,
      restore,
      ...cluster,
    });
  } else {
    terminal.out(
      decode(() => formatStatus({ cluster, stores, problems, tlsWarning, security, restore })),
    );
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
  if (!(error instanceof MatrixError && error.code === 'PERMISSION_DENIED')) throw error;
  const text = `The node responded and accepted your credentials, but they do not allow \`mkv status\`. ${error.text}`;
  throw new MatrixError(error.code, text, { cause: error });
}
