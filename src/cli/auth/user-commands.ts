// `mkv user`. Only roles have permissions, so those that are granted directly to a user go into the
// user's own role, which has the same name.

import type { Command } from 'commander';
import type { Permission, Policy, Role, User } from '../../lib/auth/policy.ts';
import {
  deletionOf,
  hasOwnRole,
  revocationOf,
  type UserGrants,
} from '../../lib/auth/user-changes.ts';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { formatTable } from '../output/table.ts';
import { authApiOf } from './auth-api.ts';
import { reportChange } from './change-report.ts';
import { warnOfLastAdministrator } from './last-administrator.ts';
import {
  addPermissionOptions,
  append,
  covers,
  describePermissions,
  PERMISSION_HELP,
  type PermissionOptions,
  permissionsOf,
  permissionToJson,
  toName,
  wildcardWarning,
} from './permissions.ts';
import { printNewToken, toTtlSeconds } from './token-commands.ts';
import { addUserArgument, type UserOptions, userOf } from './user-argument.ts';

interface ChangeOptions extends GlobalOptions, UserOptions, PermissionOptions {
  readonly role?: readonly string[];
  /** In seconds. */
  readonly tokenTtl?: number;
}

const HELP = `${PERMISSION_HELP}

Permissions that you grant directly go into a role with the user's name, which is deleted with the
user. A user authenticates with an API token (\`mkv token create\`), a certificate (\`mkv certs user\`)
or the token of its service account.

Examples:
  mkv user add alice --read shop/ --write shop/
  mkv user add --service-account shop/app --read shop/ --write shop/
  mkv user add me --admin --read '' --write '' --token-ttl 8h
  mkv user grant alice --role auditors
  mkv user revoke alice --write shop/
  mkv user delete alice`;

export function addUserCommands(program: Command, context: CommandContext): void {
  const list = (options: GlobalOptions) => runList(options, context);
  const user = program
    .command('user')
    .description('list, add or delete users; grant or revoke their permissions')
    .addHelpText('afterAll', HELP)
    .action(list);
  user.command('list').description('list the users with their roles and permissions').action(list);
  for (const [verb, description, run] of [
    ['add', 'add a user unless it exists, and grant roles or permissions', runAdd],
    ['grant', 'grant roles or permissions to an existing user', runGrant],
    ['revoke', 'revoke roles, or permissions that were granted directly', runRevoke],
  ] as const) {
    const command = addUserArgument(user.command(verb).description(description));
    command.option('--role <role>', 'a role (repeatable)', (text, known?: readonly string[]) =>
      append(toName(text), known),
    );
    if (verb === 'add') {
      const help = 'also create a token with this lifetime, such as 8h, and print its secret';
      command.option('--token-ttl <time>', help, toTtlSeconds);
    }
    addPermissionOptions(command).action((name: string | undefined, options: ChangeOptions) => {
      const roles = options.role ?? [];
      const change = { name: userOf(name, options), roles, permissions: permissionsOf(options) };
      if (verb !== 'add' && describeChange(change) === '') {
        throw usageError('Specify --role, --read, --write, --keyspace, --monitor or --admin');
      }
      return run(change, options, context);
    });
  }
  addUserArgument(user.command('delete'))
    .description('delete a user with its tokens and its own role')
    .action(async (given: string | undefined, options: GlobalOptions & UserOptions) => {
      const name = userOf(given, options);
      const api = await authApiOf(options, context);
      const policy = await api.policy();
      warnOfLastAdministrator(context.terminal, { policy, changes: deletionOf(policy, name) });
      const response = await api.deleteUser(name, policy);
      const role = hasOwnRole(policy, name) ? ' and its own role' : '';
      const text = `deleted user ${name} with its tokens${role}`;
      reportChange(context.terminal, { ...options, response, text });
    });
}

async function runList(options: GlobalOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const api = await authApiOf(options, context);
  const [users, roles] = await Promise.all([api.users(), api.roles()]);
  const byName = new Map(roles.map(({ name, permissions }) => [name, permissions]));
  const listed = users.map((user) => ({
    ...user,
    permissions: user.roles.flatMap((role) => byName.get(role) ?? []),
  }));
  if (options.output === 'json') {
    const toJson = (user: UserGrants) => ({
      ...user,
      permissions: user.permissions.map(permissionToJson),
    });
    return printJson(terminal, listed.map(toJson));
  }
  if (listed.length === 0) return terminal.note('No users: add one with `mkv user add`');
  const rows = listed.map((user) => [
    user.name,
    user.roles.map((role) => (role === user.name ? '(own)' : role)).join(','),
    describePermissions(user.permissions),
  ]);
  terminal.out(formatTable(['USER', 'ROLES', 'PERMISSIONS'], rows));
}

async function runAdd(
  change: UserGrants,
  options: ChangeOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const { name, roles, permissions } = change;
  const api = await authApiOf(options, context);
  const users = await api.users();
  if (permissions.length > 0) {
    checkDirectGrant(change, { users, roles: await api.roles() });
    await api.changeRole('grant', { name, permissions });
  }
  const all = permissions.length > 0 ? append(name, roles) : roles;
  const response = await api.changeUser('grant', { name, roles: all });
  const text = describeGrant(change, { isNew: !users.some((user) => user.name === name) });
  const { tokenTtl: ttl } = options;
  if (ttl === undefined) reportChange(terminal, { ...options, response, text });
  else await printNewToken(name, { ...options, ttl }, context);
  const warning = wildcardWarning(options);
  if (warning !== undefined) terminal.note(warning);
}

async function runGrant(
  change: UserGrants,
  options: ChangeOptions,
  context: CommandContext,
): Promise<void> {
  findUser(await (await authApiOf(options, context)).users(), change.name);
  await runAdd(change, options, context);
}

/** Rejects a grant in advance if it would fail halfway, or give anyone more than it names. */
function checkDirectGrant(
  change: UserGrants,
  { users, roles }: Pick<Policy, 'users' | 'roles'>,
): void {
  const { name, permissions } = change;
  const unknown = change.roles.find((role) => role !== name && !findRole(roles, role));
  if (unknown !== undefined) {
    throw new CliError('notFound', `There is no role ${unknown}: \`mkv role list\` lists them`);
  }
  rejectSharedRole(users, name);
  if (change.roles.includes(name) || holdersOf(users, name).length > 0) return;
  const extra = (findRole(roles, name)?.permissions ?? []).filter(
    (existing) => !permissions.some((wanted) => covers(wanted, existing)),
  );
  if (extra.length === 0) return;
  throw usageError(
    `A role ${name} already exists, and would also grant ${describePermissions(extra)}: confirm that with --role ${name}, or delete the role`,
  );
}

async function runRevoke(
  change: UserGrants,
  options: ChangeOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const { name, permissions } = change;
  const api = await authApiOf(options, context);
  const policy = await api.policy();
  const { users, roles } = policy;
  const user = findUser(users, name);
  if (permissions.length > 0) rejectSharedRole(users, name);
  checkGranted(change, { user, roles });
  warnOfLastAdministrator(terminal, { policy, changes: revocationOf(change) });
  const response = await api.revokeFromUser(change);
  const text = `revoked ${describeChange(change)} from user ${name}`;
  reportChange(terminal, { ...options, response, text });
  const kept = user.roles.filter((role) => !change.roles.includes(role));
  for (const role of roles.filter((one) => kept.includes(one.name))) {
    const remaining = stillGranted(role, change);
    if (remaining.length === 0) continue;
    terminal.note(`Warning: the role ${role.name} still grants ${describePermissions(remaining)}`);
  }
}

/** A revocation must name each role and direct permission exactly as it was granted. */
function checkGranted(
  change: UserGrants,
  { user, roles }: { readonly user: User; readonly roles: readonly Role[] },
): void {
  const { name } = user;
  const direct = user.roles.includes(name) ? (findRole(roles, name)?.permissions ?? []) : [];
  const lacking = describeChange({
    name,
    roles: change.roles.filter((role) => !user.roles.includes(role)),
    permissions: change.permissions.filter((one) => !direct.some((other) => isSame(one, other))),
  });
  if (lacking === '') return;
  const others = user.roles.filter((role) => role !== name);
  const granted = describeChange({ name, roles: others, permissions: direct }) || 'nothing';
  throw new CliError(
    'notFound',
    `User ${name} was not granted ${lacking}: the user has ${granted}`,
  );
}

function isSame(a: Permission, b: Permission): boolean {
  return covers(a, b) && covers(b, a);
}

/** The permissions of the role that outlast the revocation and cover a revoked one. */
function stillGranted(role: Role, { name, permissions }: UserGrants): readonly Permission[] {
  const isRevoked = (one: Permission): boolean =>
    role.name === name && permissions.some((other) => isSame(one, other));
  return role.permissions.filter(
    (one) => !isRevoked(one) && permissions.some((revoked) => covers(one, revoked)),
  );
}

function findUser(users: readonly User[], name: string): User {
  const user = users.find((one) => one.name === name);
  if (user !== undefined) return user;
  throw new CliError('notFound', `There is no user ${name}: \`mkv user list\` lists them`);
}

function findRole(roles: readonly Role[], name: string): Role | undefined {
  return roles.find((role) => role.name === name);
}

function holdersOf(users: readonly User[], role: string): readonly string[] {
  return users.filter(({ roles }) => roles.includes(role)).map(({ name }) => name);
}

function rejectSharedRole(users: readonly User[], name: string): void {
  const other = holdersOf(users, name).find((holder) => holder !== name);
  if (other === undefined) return;
  throw usageError(
    `The direct permissions of ${name} belong to the role ${name}, which user ${other} has too: change it with \`mkv role\`, or use another role`,
  );
}

/** Says whether the user is new, so that a mistyped name shows. */
function describeGrant(change: UserGrants, { isNew }: { readonly isNew: boolean }): string {
  const { name } = change;
  const granted = describeChange(change);
  if (granted === '') return isNew ? `created user ${name}` : `user ${name} already exists`;
  return isNew
    ? `created user ${name} with ${granted}`
    : `granted ${granted} to the existing user ${name}`;
}

function describeChange({ roles, permissions }: UserGrants): string {
  const parts = [...roles.map((role) => `the role ${role}`), describePermissions(permissions)];
  return parts.filter((part) => part !== '').join(', ');
}
