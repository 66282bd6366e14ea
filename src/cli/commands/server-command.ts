// Lists `mkv server` in the help. bin/mkv.js starts the node without loading the command-line
// parser, so the action runs only if `server` is not the first argument.

import type { Command } from 'commander';
import { usageError } from '../exit-codes.ts';

export function addServerCommand(program: Command): void {
  program
    .command('server')
    .description('run one node in the foreground')
    .argument('[options...]')
    .configureHelp({ showGlobalOptions: false })
    .addHelpText('after', '\nRun `mkv server --help` for the options and exit codes of a node.')
    .helpOption(false)
    .allowUnknownOption()
    .action(() => {
      throw usageError('No option may precede `server`: use `mkv server [options]`');
    });
}
