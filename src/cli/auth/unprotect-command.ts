// `mkv unprotect`: the first step from a cluster with authentication to an open one (ADR 0081).

import type { Command } from 'commander';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { authApiOf } from './auth-api.ts';

const HELP = `
Once all nodes have run with --auth, a node without it serves no client. This command lifts that
rule, so that you can restart the nodes without --auth. Send it to a node that has --auth. The rule
returns when all nodes have --auth, and each has restarted or a day has passed.`;

export function addUnprotectCommand(program: Command, context: CommandContext): void {
  program
    .command('unprotect')
    .description('let nodes without --auth serve clients again')
    .addHelpText('after', HELP)
    .action(async (options: GlobalOptions) => {
      const { terminal } = context;
      const response = await (await authApiOf(options, context)).unprotect();
      if (options.output === 'json') return printJson(terminal, response);
      terminal.out('OK, nodes may now run without --auth\n');
      const pending = response.pendingNodes.join(', ');
      if (pending !== '') terminal.note(`Not yet confirmed by ${pending}`);
    });
}
