// The `mkv` command line: turns arguments into an exit code, and reports each failure in one
// sentence.

import { Command } from 'commander';
import { addRoleCommands } from './auth/role-commands.ts';
import { addTokenCommands } from './auth/token-commands.ts';
import { addUnprotectCommand } from './auth/unprotect-command.ts';
import { addUserCommands } from './auth/user-commands.ts';
import { addWhoamiCommand } from './auth/whoami-command.ts';
import { addBackupCommands } from './backup/backup-commands.ts';
import { addRestoreCommand } from './backup/restore-command.ts';
import { addCertsCommand } from './certs/certs-command.ts';
import { addGlobalOptions, type CommandContext } from './command-context.ts';
import { runCommandLine } from './command-line.ts';
import { addBatchCommand } from './commands/batch-command.ts';
import { addClusterCommands } from './commands/cluster-commands.ts';
import { addEventsCommand } from './commands/events-command.ts';
import { addKeyCommands } from './commands/key-commands.ts';
import { addLeaseCommands } from './commands/lease-commands.ts';
import { addProphetCommands } from './commands/prophet-commands.ts';
import { addRecoverCommand } from './commands/recover-command.ts';
import { addScanCommand } from './commands/scan-command.ts';
import { addServerCommand } from './commands/server-command.ts';
import { addUpdateCommands } from './commands/update-commands.ts';
import { addDebugCommand } from './debug/debug-command.ts';
import { type CliError, EXIT_CODE_HELP, type ExitCode } from './exit-codes.ts';
import { addImportExportCommands } from './import-export/import-export-commands.ts';
import { addKeyspaceCommands } from './keyspace/keyspace-commands.ts';
import { addLocalCommand } from './local/local-command.ts';
import { addLockCommand } from './lock/lock-command.ts';
import { requireText } from './text-arguments.ts';
import { withHint } from './usage-hints.ts';
import { addVerifyCommand } from './verify/verify-command.ts';
import { addWatchCommand } from './watch/watch-command.ts';

const EXAMPLES = `
Examples:
  mkv local                              run a cluster on this machine (same as npm start)
  mkv set greeting hello
  mkv get greeting
  mkv scan user: --limit 20
  mkv watch --prefix user:               print changes as they happen
  mkv lock nightly -- ./job.sh           run a command on one machine at a time
  mkv keyspace create shop               add a keyspace, which etcd's clients use like an etcd
  mkv status
  mkv events                             what Prophet did recently, and why
  mkv stores drain node3                 drain a store and decommission it
  mkv prophet replace node1              let a Prophet member that lost its disk join again
  mkv user add alice --read shop/        add a user; \`mkv token create alice\` gives it a token
  mkv backup create /var/backups/mkv     back up the cluster; \`mkv restore\` brings it back
  mkv verify --duration 60s              check that the cluster is linearizable

Global options can precede or follow any command except \`server\`. Run \`mkv <command> --help\` for
details. A node serves HTTP and gRPC on one port, so --endpoint, curl and the client library all use
the same address.

${EXIT_CODE_HELP}`;

/** These commands write no file, and run a program of the user, which must keep its umask. */
const RUN_PROGRAMS: readonly string[] = ['lock', 'watch'];

export interface ProgramOptions extends CommandContext {
  readonly version: string;
  /** Whether a U+FFFD in the arguments was typed by the user, rather than substituted by Node. */
  readonly areTextAsTyped?: () => boolean;
  readonly makeNewFilesPrivate?: () => void;
}

/** `argv` excludes the program name. Never throws and never exits the process. */
export async function runProgram(
  argv: readonly string[],
  options: ProgramOptions,
): Promise<number> {
  const program = createProgram(argv, options);
  program.hook('preAction', () => requireText(argv, options.areTextAsTyped ?? (() => false)));
  program.hook('preAction', (_, command) => {
    if (!RUN_PROGRAMS.includes(command.name())) options.makeNewFilesPrivate?.();
  });
  const report = (error: CliError): ExitCode => {
    const isJson = program.opts<{ output?: string }>().output === 'json';
    options.terminal.note(describeFailure(error, isJson));
    return error.exitCode;
  };
  return await runCommandLine(program, { argv, terminal: options.terminal, report });
}

function createProgram(argv: readonly string[], { version, ...context }: ProgramOptions): Command {
  const program: Command = new Command('mkv')
    .description('MatrixKV: a distributed, strongly consistent key-value store')
    .version(version, '-V, --version', 'print the version')
    .helpOption('-h, --help', 'print help')
    .helpCommand('help [command]', 'print help for a command')
    .addHelpText('after', EXAMPLES)
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({
      writeOut: (text) => context.terminal.out(text),
      writeErr: (text) => context.terminal.note(text.trimEnd()),
      outputError: (text, write) => write(withoutTokens(withHint(text, program))),
    })
    .showHelpAfterError('Run with --help for usage.')
    .exitOverride();
  addGlobalOptions(program);
  addServerCommand(program);
  addLocalCommand(program, context);
  addKeyCommands(program, context);
  addUpdateCommands(program, context);
  addBatchCommand(program, context);
  addScanCommand(program, context);
  addWatchCommand(program, { ...context, argv });
  addLeaseCommands(program, context);
  addLockCommand(program, { ...context, argv });
  addImportExportCommands(program, context);
  addKeyspaceCommands(program, context);
  addClusterCommands(program, context);
  addEventsCommand(program, context);
  addProphetCommands(program, context);
  addUserCommands(program, context);
  addRoleCommands(program, context);
  addTokenCommands(program, context);
  addWhoamiCommand(program, context);
  addUnprotectCommand(program, context);
  addBackupCommands(program, context);
  addRestoreCommand(program, context);
  addVerifyCommand(program, context);
  addDebugCommand(program, { ...context, version });
  addCertsCommand(program, context);
  addRecoverCommand(program);
  return program;
}

/** An error may quote an argument, and a user may have put an API token or a JWT there. */
function withoutTokens(text: string): string {
  return text.replaceAll(/mkv_[0-9a-f]{64}|eyJ[\w-]+\.eyJ[\w-]+\.[\w-]+/g, '[token]');
}

const DENIAL_HINTS: ReadonlyMap<string, string> = new Map([
  ['UNAUTHENTICATED', ' mkv uses --token-file, MKV_TOKEN, or the certificate in --tls-dir.'],
  ['PERMISSION_DENIED', ' `mkv whoami` shows your permissions.'],
]);

function describeFailure({ code, message }: CliError, isJson: boolean): string {
  const error = withoutTokens(message);
  if (isJson) return JSON.stringify({ error, code });
  return `mkv: ${error}${/[.!?]$/.test(error) ? '' : '.'}${DENIAL_HINTS.get(code) ?? ''}`;
}
