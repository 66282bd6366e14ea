// `mkv whoami`: the user and the permissions that the cluster derives from the credentials.

import type { Command } from 'commander';
import type { Identity } from '../../lib/api/admin/auth.ts';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { decode } from '../http/api.ts';
import { formatTable, toSeconds } from '../output/table.ts';
import { authApiOf } from './auth-api.ts';
import { describePermissions, permissionsIn } from './permissions.ts';

const HELP = `
Examples:
  mkv whoami --token-file alice.token
  mkv whoami --tls-dir admin`;

export function addWhoamiCommand(program: Command, context: CommandContext): void {
  program
    .command('whoami')
    .description('show the user and the permissions of your credentials')
    .addHelpText('after', HELP)
    .action(async (options: GlobalOptions) => {
      const identity = await (await authApiOf(options, context)).whoami();
      if (options.output === 'json') printJson(context.terminal, identity);
      else context.terminal.out(decode(() => formatIdentity(identity)));
    });
}

function formatIdentity(identity: Identity): string {
  if (!identity.authEnabled) {
    return 'Authentication is off on this node: it ignores credentials and allows everything\n';
  }
  const rows = [
    ['User:', identity.user],
    ['Method:', identity.method],
    ['Roles:', identity.roles.join(', ')],
    ['Permissions:', describePermissions(permissionsIn(identity))],
  ];
  if (identity.expiresAt !== undefined) rows.push(['Expires:', toSeconds(identity.expiresAt)]);
  return formatTable([], rows);
}
