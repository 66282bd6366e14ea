// `mkv role`: named sets of permissions that several users can share.

import type { Command } from 'commander';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { usageError } from '../exit-codes.ts';
import { formatTable } from '../output/table.ts';
import { type Action, authApiOf } from './auth-api.ts';
import { reportChange } from './change-report.ts';
import { warnOfLastAdministrator } from './last-administrator.ts';
import {
  addPermissionOptions,
  describePermissions,
  PERMISSION_HELP,
  type PermissionOptions,
  permissionsOf,
  permissionToJson,
  toName,
  wildcardWarning,
} from './permissions.ts';

const HELP = `${PERMISSION_HELP}
revoke takes a permission exactly as it was granted.

Examples:
  mkv role grant auditors --read '' --monitor
  mkv role grant patroni --keyspace postgres
  mkv user grant alice --role auditors
  mkv role revoke auditors --monitor
  mkv role delete auditors`;

export function addRoleCommands(program: Command, context: CommandContext): void {
  const list = (options: GlobalOptions) => runList(options, context);
  const role = program
    .command('role')
    .description('list or delete roles; grant or revoke their permissions')
    .addHelpText('afterAll', HELP)
    .action(list);
  role.command('list').description('list the roles with their permissions').action(list);
  for (const [action, description] of [
    ['grant', 'grant permissions to a role, and create it if necessary'],
    ['revoke', 'revoke permissions from a role'],
  ] as const) {
    addPermissionOptions(role.command(action))
      .description(description)
      .argument('<name>', 'the role', toName)
      .action((name: string, options: GlobalOptions & PermissionOptions) =>
        runChange({ action, name }, options, context),
      );
  }
  role
    .command('delete')
    .description('delete a role, and revoke it from its users')
    .argument('<name>', 'the role', toName)
    .action(async (name: string, options: GlobalOptions) => {
      const api = await authApiOf(options, context);
      const changes = [{ type: 'delete-role', name }] as const;
      warnOfLastAdministrator(context.terminal, { policy: await api.policy(), changes });
      const response = await api.delete('roles', name);
      reportChange(context.terminal, { ...options, response, text: `deleted role ${name}` });
    });
}

async function runList(options: GlobalOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const roles = await (await authApiOf(options, context)).roles();
  if (options.output === 'json') {
    return printJson(
      terminal,
      roles.map(({ name, permissions }) => ({
        name,
        permissions: permissions.map(permissionToJson),
      })),
    );
  }
  if (roles.length === 0) return terminal.note('No roles: create one with `mkv role grant`');
  const rows = roles.map(({ name, permissions }) => [name, describePermissions(permissions)]);
  terminal.out(formatTable(['ROLE', 'PERMISSIONS'], rows));
}

async function runChange(
  { action, name }: { readonly action: Action; readonly name: string },
  options: GlobalOptions & PermissionOptions,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const permissions = permissionsOf(options);
  if (permissions.length === 0) {
    throw usageError('Specify --read, --write, --keyspace, --monitor or --admin');
  }
  const api = await authApiOf(options, context);
  const named = describePermissions(permissions);
  let text = `revoked ${named} from role ${name}`;
  if (action === 'grant') {
    const exists = (await api.roles()).some((role) => role.name === name);
    text = exists
      ? `granted ${named} to the existing role ${name}`
      : `created role ${name} with ${named}`;
  } else {
    const changes = [{ type: 'revoke-permissions', role: { name, permissions } }] as const;
    warnOfLastAdministrator(terminal, { policy: await api.policy(), changes });
  }
  const response = await api.changeRole(action, { name, permissions });
  reportChange(terminal, { ...options, response, text });
  const warning = action === 'grant' ? wildcardWarning(options) : undefined;
  if (warning !== undefined) terminal.note(warning);
}
