// `mkv keyspace`: creates, lists, changes and deletes the keyspaces of the etcd API.

import { createInterface } from 'node:readline';
import type { Command } from 'commander';
import { type KeyspaceUsage, usageOf } from '../../lib/api/admin/activity.ts';
import type { KeyspaceOwner } from '../../lib/api/admin/keyspace-owner.ts';
import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import type { KeyspaceStatus } from '../../lib/api/keyspace/keyspace-service.ts';
import {
  describeState,
  problemsOf,
  type SurveyedKeyspace,
  stateOf,
} from '../../lib/api/keyspace/keyspace-state.ts';
import {
  describeOversized,
  hasRaisedLimits,
  requestLimitsOf,
} from '../../lib/api/keyspace/request-limits.ts';
import { hasCode, MatrixError } from '../../lib/kernel/errors.ts';
import { formatDuration, formatSize } from '../../lib/kernel/quantity.ts';
import { type AuthApi, authApiOf } from '../auth/auth-api.ts';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { formatTable } from '../output/table.ts';
import type { Terminal } from '../output/terminal.ts';
import {
  type AuthOptions,
  addAuthOptions,
  authSettingsOf,
  describeAuth,
  noteClientCa,
  warnIfAuthorityLacksAuth,
} from './auth-options.ts';
import { addCopyCommand } from './copy-command.ts';
import { connectionAdvice, etcdctlCommand } from './etcdctl-command.ts';
import { warnIfFull } from './full-warning.ts';
import {
  addSettingsOptions,
  keyspacesOf,
  type SettingsOptions,
  settingsOf,
} from './keyspace-options.ts';
import { addMoveCommand } from './move-command.ts';

const HELP = `
A keyspace serves etcd's API, with its own keys, revisions and leases. An etcd client that selects
no keyspace uses the one named default.

Examples:
  mkv keyspace create shop --quota 512MiB
  mkv keyspace set shop --retention 10m --max-request-bytes 4MiB
  mkv keyspace copy shop2 --from http://10.0.0.1:2379`;

const STATUS_HEADS = ['NAME', 'STATE', 'REVISION', 'KEYS', 'LEASES', 'SIZE', 'QUOTA', 'RETENTION'];
const USAGE_HEADS = ['REQUESTS', 'THREAD', 'MEMORY', 'WATCHES'];
const LIMIT_HEADS = ['MAX-REQUEST', 'MAX-OPS', 'INDEX', 'FULL'];

interface CreateOptions extends SettingsOptions, AuthOptions {}

interface SetOptions extends CreateOptions {
  readonly readOnly?: boolean;
  readonly disown?: boolean;
}

interface DeleteOptions extends GlobalOptions {
  readonly yes?: boolean;
}

export function addKeyspaceCommands(program: Command, context: CommandContext): void {
  const keyspace = program
    .command('keyspace')
    .description('create, list, change, delete, copy or move the keyspaces of the etcd API')
    .addHelpText('after', HELP);
  addAuthOptions(addSettingsOptions(keyspace.command('create')))
    .description('create an empty keyspace')
    .argument('<name>', 'lowercase letters, digits and hyphens')
    .action((name: string, options: CreateOptions) => runCreate(name, options, context));
  keyspace
    .command('show')
    .description('show a keyspace, and the etcdctl command that reaches it')
    .argument('<name>', 'the keyspace')
    .action((name: string, options: GlobalOptions) => runShow(name, options, context));
  keyspace
    .command('list')
    .description('list the keyspaces with their state, size, settings and usage')
    .action((options: GlobalOptions) => runList(options, context));
  addAuthOptions(addSettingsOptions(keyspace.command('set')))
    .description('change the settings of a keyspace, or stop its writes')
    .argument('<name>', 'the keyspace')
    .option('--no-client-ca', 'remove these authorities')
    .option('--read-only', 'stop all writes, lease expiries and compactions')
    .option('--no-read-only', 'allow them again')
    .option(
      '--disown',
      "forget its MatrixKVKeyspace, so that a released keyspace's logins work again",
    )
    .action((name: string, options: SetOptions) => runSet(name, options, context));
  keyspace
    .command('delete')
    .description('delete a keyspace with all its keys, and every permission for it')
    .argument('<name>', 'the keyspace')
    .option('--yes', 'skip the confirmation prompt')
    .action(deletion('delete', context));
  keyspace
    .command('give-up')
    .description('delete a keyspace that has lost its quorum, so that a backup can take its name')
    .argument('<name>', 'the keyspace')
    .option('--yes', 'skip the confirmation prompt')
    .action(deletion('giveUp', context));
  keyspace
    .command('discard')
    .description('delete what an unfinished copy or restore has loaded, and keep everything else')
    .argument('<name>', 'the keyspace')
    .action((name: string, options: GlobalOptions) => runDiscard(name, options, context));
  addCopyCommand(keyspace, context);
  addMoveCommand(keyspace, context);
}

async function runCreate(
  name: string,
  options: CreateOptions,
  context: CommandContext,
): Promise<void> {
  const request = { name: checkKeyspaceName(name), ...settingsOf(options) };
  const { terminal } = context;
  const auth = await authSettingsOf(options);
  const { service, limit, target } = await keyspacesOf(options, context);
  let status = await service.create(request, limit());
  if (Object.keys(auth).length > 0)
    status = await service.configure({ name, ...auth }, limit()).catch((error: unknown) => {
      const { kind, message, code } = CliError.from(error);
      const state = `Keyspace ${name} was created, but may lack its authentication settings`;
      throw new CliError(kind, `${state} (${message}): use \`mkv keyspace set\``, code);
    });
  warnIfFull(status, terminal);
  noteClientCa(options, terminal);
  await noteEarlierGrants(name, await authApiOf(options, context), terminal);
  if (options.output === 'json')
    return printJson(terminal, { ...status, etcdctl: etcdctlCommand(status, target) });
  terminal.out(`OK, created keyspace ${name} with ${describeSettings(status)}\n`);
  terminal.note(connectionAdvice(status, target));
}

/** A role may be meant for an earlier tenant, because release 0.2.0 kept it after a delete. */
async function noteEarlierGrants(name: string, api: AuthApi, terminal: Terminal): Promise<void> {
  // The keyspace is created, so the command must not fail.
  for (const role of await api.roles().catch(() => [])) {
    if (!role.permissions.some((one) => one.type === 'keyspace' && one.name === name)) continue;
    terminal.note(
      `Role ${role.name} already has access. If that was meant for an earlier keyspace, run \`mkv role revoke ${role.name} --keyspace ${name}\``,
    );
  }
}

async function runShow(
  name: string,
  options: GlobalOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const { service, api, limit, target } = await keyspacesOf(options, context);
  const status = await service.status(name, limit()).catch(async (error: unknown) => {
    if (!hasCode(error, 'TIMEOUT')) throw error;
    const listed = (await api.quickKeyspaces().catch(() => [])).find((one) => one.name === name);
    if (listed?.phase !== 'unavailable') throw error;
    throw new MatrixError('TIMEOUT', `The ${describeState(stateOf(listed))}`, { cause: error });
  });
  warnAboutProblems(status, terminal);
  const { state } = stateOf(status);
  if (options.output === 'json')
    return printJson(terminal, { ...status, state, etcdctl: etcdctlCommand(status, target) });
  const cells = [...statusCells(status), ...limitCells(status)];
  const lines = [
    formatTable([...STATUS_HEADS, ...LIMIT_HEADS], [cells]),
    `etcd authentication: ${describeAuth(status)}`,
    ...(status.owner ? [describeOwner(status.owner)] : []),
    ...(status.auth?.clientAuthorities ?? []).map((one) => `Client CA: SHA-256 ${one}`),
    connectionAdvice(status, target),
  ];
  terminal.out(`${lines.join('\n')}\n`);
}

async function runList(options: GlobalOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const { api } = await keyspacesOf(options, context);
  const [all, report] = await Promise.all([api.keyspaces(), api.keyspaceUsage()]);
  if (report !== undefined && report.unreachable.length > 0)
    terminal.note(
      `Warning: the usage omits ${report.unreachable.join(', ')}, which did not respond`,
    );
  for (const one of all) warnAboutProblems(one, terminal);
  const usage = ({ name }: KeyspaceStatus): KeyspaceUsage | undefined =>
    report && usageOf(name, report.keyspaces);
  if (options.output === 'json')
    return printJson(
      terminal,
      all.map((one) => ({
        ...one,
        state: stateOf(one).state,
        ...(one.phase !== 'unavailable' && { ...usage(one), full: one.full }),
      })),
    );
  const heads = [...STATUS_HEADS, ...USAGE_HEADS, ...LIMIT_HEADS, 'ETCD-AUTH'];
  const rows = all.map((one) =>
    one.phase === 'unavailable'
      ? [one.name, stateOf(one).state, ...heads.slice(2).map(() => '')]
      : [
          ...statusCells(one),
          ...usageCells(usage(one)),
          ...limitCells(one),
          one.auth?.enabled === true ? 'on' : 'off',
        ],
  );
  terminal.out(formatTable(heads, rows));
}

function statusCells(one: KeyspaceStatus): readonly (string | number)[] {
  return [
    one.name,
    stateOf(one).state,
    one.revision,
    one.keys,
    one.leases,
    formatSize(one.sizeBytes),
    formatSize(one.quotaBytes),
    one.retentionMs === 0 ? 'unlimited' : formatRetention(one.retentionMs),
  ];
}

/** The INDEX and FULL cells are empty if the node runs an older release. */
function limitCells(status: KeyspaceStatus): readonly (string | number)[] {
  const { indexBytes, indexLimitBytes, full } = status;
  const { maxRequestBytes, maxTxnOps } = requestLimitsOf(status);
  const isKnown = indexBytes !== undefined && indexLimitBytes !== undefined;
  const index = isKnown ? `${Math.round((100 * indexBytes) / indexLimitBytes)}%` : '';
  const reached = full === undefined ? '' : full.join() || 'no';
  return [formatSize(maxRequestBytes), maxTxnOps, index, reached];
}

function usageCells(usage: KeyspaceUsage | undefined): readonly (string | number)[] {
  if (usage === undefined) return USAGE_HEADS.map(() => '');
  return [
    `${Number(usage.requestsPerSecond.toFixed(1))}/s`,
    `${(100 * usage.threadShare).toFixed(1)}%`,
    formatSize(usage.memoryBytes),
    usage.watches,
  ];
}

async function runSet(name: string, options: SetOptions, context: CommandContext): Promise<void> {
  const { readOnly } = options;
  const settings = {
    ...settingsOf(options),
    ...(await authSettingsOf(options)),
    ...(readOnly !== undefined && { readOnly }),
    ...(options.disown === true && { owner: null }),
  };
  if (Object.keys(settings).length === 0) {
    const flags =
      '--quota, --retention, --max-request-bytes, --max-txn-ops, --etcd-auth, --client-ca, --disown or --read-only';
    throw usageError(`Nothing to change: pass ${flags}`);
  }
  const { service, limit } = await keyspacesOf(options, context);
  const status = await service.configure({ name, ...settings }, limit());
  warnIfFull(status, context.terminal);
  warnIfOversized(status, context.terminal);
  noteClientCa(options, context.terminal);
  if (options.output === 'json') return printJson(context.terminal, status);
  const access = status.readOnly === true ? 'read-only' : 'writable';
  const mode = status.readOnly === true || readOnly === false ? `is ${access}, and ` : '';
  context.terminal.out(`OK, keyspace ${name} ${mode}has ${describeSettings(status)}\n`);
  if ((options.etcdAuth ?? options.clientCa) !== undefined)
    context.terminal.out(`etcd authentication: ${describeAuth(status)}\n`);
}

function describeOwner({ uid, released }: KeyspaceOwner): string {
  return `Owner: ${uid}${released ? ', released, so its logins are rejected' : ''}`;
}

function deletion(method: 'delete' | 'giveUp', context: CommandContext) {
  return async (name: string, options: DeleteOptions): Promise<void> => {
    const { terminal } = context;
    checkKeyspaceName(name);
    if (options.yes !== true && (await askForName(name, terminal)) !== name)
      throw usageError(`Nothing was deleted: type ${name} to confirm, or pass --yes`);
    const { service, limit } = await keyspacesOf(options, context);
    await service[method](name, limit());
    if (options.output === 'json') return printJson(terminal, { name, deleted: true });
    if (method === 'delete') return terminal.out(`OK, deleted keyspace ${name}\n`);
    terminal.out(`OK, gave up keyspace ${name}\n`);
    terminal.note(`Restore it with \`mkv restore LOCATION --keyspace ${name} --replace\``);
  };
}

async function runDiscard(
  name: string,
  options: GlobalOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const { service, limit } = await keyspacesOf(options, context);
  const status = await service.status(name, limit());
  const isLoading = status.phase === 'loading';
  const source = isLoading ? status.source : status.replacement?.source;
  if (source !== undefined) await service.discard({ name, source }, limit());
  if (options.output === 'json')
    return printJson(terminal, { name, discarded: source !== undefined });
  terminal.out(
    source === undefined
      ? `OK, keyspace ${name} has no unfinished replacement\n`
      : `OK, discarded the ${isLoading ? 'unfinished' : 'replacement of'} keyspace ${name}\n`,
  );
}

/** Undefined without a terminal, because a script would wait forever. */
async function askForName(name: string, terminal: Terminal): Promise<string | undefined> {
  if (!terminal.isInteractive) return undefined;
  terminal.note(`This permanently deletes all keys of ${name}. Type its name to confirm:`);
  const lines = createInterface({ input: terminal.input() });
  const { value } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  return value?.trim();
}

function warnAboutProblems(keyspace: SurveyedKeyspace, terminal: Terminal): void {
  for (const one of problemsOf(keyspace)) terminal.note(`Warning: ${describeState(one)}`);
  if (keyspace.phase === 'unavailable') return;
  warnIfOversized(keyspace, terminal);
  warnIfAuthorityLacksAuth(keyspace, terminal);
}

function warnIfOversized(status: KeyspaceStatus, terminal: Terminal): void {
  const oversized = describeOversized(status);
  if (oversized !== undefined) terminal.note(`Warning: ${oversized}`);
}

function describeSettings(status: KeyspaceStatus): string {
  const { quotaBytes, retentionMs } = status;
  const { maxRequestBytes, maxTxnOps } = requestLimitsOf(status);
  const limits = hasRaisedLimits(status)
    ? `, and allows requests of ${formatSize(maxRequestBytes)} with ${maxTxnOps} operations`
    : '';
  const retention =
    retentionMs === 0
      ? 'no automatic compaction'
      : `a retention of ${formatRetention(retentionMs)}`;
  return `a quota of ${formatSize(quotaBytes)} and ${retention}${limits}`;
}

/** `formatDuration` rounds down, which would show 90 minutes as one hour. */
function formatRetention(milliseconds: number): string {
  if (milliseconds % 3_600_000 === 0) return formatDuration(milliseconds);
  return milliseconds % 60_000 === 0 ? `${milliseconds / 60_000} min` : `${milliseconds / 1000} s`;
}
