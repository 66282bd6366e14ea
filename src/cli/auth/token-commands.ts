// `mkv token`: creates, lists and revokes API tokens.

import { type FileHandle, open, rm } from 'node:fs/promises';
import { type Command, InvalidArgumentError } from 'commander';
import type { ListedToken, NewToken } from '../../lib/api/admin/auth.ts';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { millisecondsIn } from '../lifetime-options.ts';
import { formatTable, toSeconds } from '../output/table.ts';
import { type AuthApi, authApiOf } from './auth-api.ts';
import { reportChange, warnOfPendingNodes } from './change-report.ts';
import { warnOfLastAdministrator } from './last-administrator.ts';
import { toName } from './permissions.ts';

interface CreateOptions extends GlobalOptions {
  /** The lifetime in seconds. */
  readonly ttl?: number;
  readonly description?: string;
  readonly file?: string;
}

const HELP = `
A token has the permissions of its user. The cluster stores only a hash, so the secret is shown once.
To rotate a token, create a new one, give it to the application, and revoke the old one.

Examples:
  mkv token create alice --file alice.token
  mkv --token-file alice.token whoami
  mkv token create alice --ttl 8h --description console
  mkv token list alice
  mkv token revoke 3f9c0a1b2d4e5f60`;

export function addTokenCommands(program: Command, context: CommandContext): void {
  const token = program
    .command('token')
    .description('list, create or revoke API tokens')
    .addHelpText('afterAll', HELP)
    .action((options: GlobalOptions) => runList(undefined, options, context));
  token
    .command('list')
    .description('list the tokens, without their secrets')
    .argument('[user]', 'list only the tokens of this user', toName)
    .action((user: string | undefined, options: GlobalOptions) => runList(user, options, context));
  token
    .command('create')
    .description('create a token and print its secret')
    .argument('<user>', 'an existing user', toName)
    .option('--ttl <time>', 'lifetime, such as 30m, 8h or 365d (default: 90d)', toTtlSeconds)
    .option('--description <text>', 'what the token is for')
    .option('--file <file>', 'write the secret to a new file that only you can read')
    .action((user: string, options: CreateOptions) => printNewToken(user, options, context));
  token
    .command('revoke')
    .description('revoke a token, also on open connections')
    .argument('<id>', 'the id, as listed by `mkv token list`', toTokenId)
    .action(async (id: string, options: GlobalOptions) => {
      const api = await authApiOf(options, context);
      const changes = [{ type: 'delete-token', id }] as const;
      warnOfLastAdministrator(context.terminal, { policy: await api.policy(), changes });
      const response = await api.delete('tokens', id);
      reportChange(context.terminal, { ...options, response, text: `revoked token ${id}` });
    });
}

async function runList(
  user: string | undefined,
  options: GlobalOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const tokens = await (await authApiOf(options, context)).tokens(user);
  if (options.output === 'json') return printJson(terminal, tokens);
  if (tokens.length === 0) return terminal.note('No tokens');
  const rows = tokens.map(tokenRow);
  terminal.out(formatTable(['ID', 'USER', 'CREATED', 'EXPIRES', 'DESCRIPTION'], rows));
}

function tokenRow(token: ListedToken): string[] {
  const { expiresAt } = token;
  return [
    token.id,
    token.user,
    toSeconds(token.createdAt),
    `${toSeconds(expiresAt)}${Date.parse(expiresAt) <= Date.now() ? ' (expired)' : ''}`,
    token.description,
  ];
}

export async function printNewToken(
  user: string,
  options: CreateOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const { file, description, ttl: ttlSeconds } = options;
  const api = await authApiOf(options, context);
  if (file !== undefined) await checkNewFile(file);
  const response = await api.createToken({ user, description, ttlSeconds });
  const shown = file === undefined ? response : await saveToken(api, { path: file, response });
  if (options.output === 'json') printJson(terminal, shown);
  else {
    if (file === undefined) terminal.out(`${response.token}\n`);
    terminal.note(
      `Created token ${response.id} for user ${user}, valid until ${toSeconds(response.expiresAt)}. ` +
        (file === undefined ? 'The secret is not shown again' : `The secret is in ${file}`),
    );
  }
  warnOfPendingNodes(terminal, response);
}

/** Tests the path before a token is created, and leaves no file that would block a retry. */
async function checkNewFile(path: string): Promise<void> {
  await (await openNew(path)).close();
  await rm(path);
}

function openNew(path: string): Promise<FileHandle> {
  return open(path, 'wx', 0o600).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EEXIST') throw usageError(`${path} exists: use another --file`);
    throw new CliError('failed', `Cannot create ${path}: ${error.message}`);
  });
}

/** Revokes a token that it cannot save. Returns the response without the secret. */
async function saveToken(
  api: AuthApi,
  { path, response }: { readonly path: string; readonly response: NewToken },
): Promise<object> {
  const { id, token: secret } = response;
  try {
    await writeSecret(path, `${secret}\n`);
  } catch (error) {
    const remedy = await api.delete('tokens', id).then(
      () => 'it was revoked, so try again',
      () => `run \`mkv token revoke ${id}\` and try again`,
    );
    const reason = CliError.from(error).message;
    throw new CliError('failed', `Cannot save the new token (${reason}): ${remedy}`);
  }
  return { ...response, token: undefined, file: path };
}

async function writeSecret(path: string, text: string): Promise<void> {
  await using file = await openNew(path);
  try {
    await file.writeFile(text);
    await file.sync();
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  }
}

export function toTtlSeconds(text: string): number {
  const seconds = (millisecondsIn(text) ?? 0) / 1000;
  if (Number.isInteger(seconds) && seconds >= 1) return seconds;
  throw new InvalidArgumentError('Use a number with s, m, h or d, such as 8h or 30d.');
}

/** The check also keeps a secret that was given by mistake out of the URL. */
function toTokenId(text: string): string {
  if (/^[0-9a-f]{16}$/.test(text)) return text;
  throw new InvalidArgumentError('Use the id that `mkv token list` shows, not the secret.');
}
