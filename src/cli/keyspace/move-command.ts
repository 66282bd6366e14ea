// `mkv keyspace move`: moves a keyspace to another cluster while its clients write.

import type { Command } from 'commander';
import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { counted, formatSize } from '../../lib/kernel/quantity.ts';
import { authApiOf } from '../auth/auth-api.ts';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import { StageProgress } from './copy/move/stage-progress.ts';
import { keyspacesOf } from './keyspace-options.ts';

const HELP = `
It copies the keys, leases, settings, users and client authorities while clients write, and compares
both sides. It then makes the source read-only, copies the last changes, and opens the target. After
an interruption, run it again. The source stays read-only until you delete it.

Example:
  mkv keyspace move shop --to https://new.example.com:8080 --to-tls-dir new/admin`;

interface MoveOptions extends GlobalOptions {
  readonly to: string;
  readonly toTlsDir?: string;
  readonly toTokenFile?: string;
}

export function addMoveCommand(keyspace: Command, context: CommandContext): void {
  keyspace
    .command('move')
    .description('move a keyspace to another cluster while its clients write')
    .argument('<name>', 'the keyspace')
    .requiredOption('--to <url,...>', 'nodes of the target cluster')
    .option('--to-tls-dir <dir>', 'like --tls-dir, for the target cluster')
    .option('--to-token-file <file>', 'like --token-file, for the target cluster')
    .addHelpText('after', HELP)
    .action((name: string, options: MoveOptions) => runMove(name, options, context));
}

async function runMove(name: string, options: MoveOptions, context: CommandContext): Promise<void> {
  const { terminal, random } = context;
  checkKeyspaceName(name);
  // Loaded on demand, so that the other commands start without gRPC.
  const { moveBetweenClusters } = await import('./copy/move/between-clusters.ts');
  const { connectToKeyspace } = await import('./copy/run-copy.ts');
  const from = await connect(options, context);
  // The environment has the credentials of the source, which the target must not get.
  const to = await connect(targetOptionsOf(options), { ...context, environment: {} });
  if (from.isProtected && !to.isProtected) {
    const text = `The target cluster runs without --auth, so anyone could use keyspace ${name} there`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }
  using progress = new StageProgress(terminal);
  let mayBeReadOnly = false;
  const status = await moveBetweenClusters({
    ...{ name, from, to, random, clock: new SystemClock() },
    connect: () => connectToKeyspace({ name, cluster: from.target, options }),
    onStage: progress.onStage,
    note: progress.note,
    onFreeze() {
      mayBeReadOnly = true;
      progress.note('The source becomes read-only. If the move is interrupted, run it again');
    },
  }).catch((error: unknown) => {
    if (!mayBeReadOnly) throw error;
    const { message, code } = CliError.from(error);
    const text = `${message}. The source may be read-only: run the command again to finish the move`;
    throw new CliError('outcomeUnknown', text, code);
  });
  progress.stop();
  if (options.output === 'json') return printJson(terminal, status);
  const content = `${counted(status.keys, 'key')} (${formatSize(status.liveBytes)})`;
  terminal.out(`OK, moved keyspace ${name} with ${content} to ${options.to}\n`);
  terminal.note(`Point its clients there, and then run \`mkv keyspace delete ${name}\` here`);
  if (status.owner?.released === true)
    terminal.note(
      `Its logins work once a MatrixKVKeyspace adopts it, or after \`mkv keyspace set ${name} --disown\` there`,
    );
}

function targetOptionsOf(options: MoveOptions): GlobalOptions {
  const { output, timeout, to: endpoint, toTlsDir: tlsDir, toTokenFile: tokenFile } = options;
  return { output, timeout, endpoint, ...(tlsDir && { tlsDir }), ...(tokenFile && { tokenFile }) };
}

async function connect(options: GlobalOptions, context: CommandContext) {
  const keyspaces = await keyspacesOf(options, context);
  const { authEnabled } = await (await authApiOf(options, context)).whoami();
  return { ...keyspaces, isProtected: authEnabled };
}
