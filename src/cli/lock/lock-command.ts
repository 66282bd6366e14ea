// `mkv lock`: runs a command while it holds a distributed lock.

import { hostname } from 'node:os';
import { type Command, Option } from 'commander';
import type { Client, Lock } from '../../client/connect.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { formatDuration } from '../../lib/kernel/quantity.ts';
import type { CommandContext, GlobalOptions } from '../command-context.ts';
import { CliError, ProgramEnded, usageError } from '../exit-codes.ts';
import { interruptibly } from '../interrupts.ts';
import { withClient } from '../key-client.ts';
import { toLeaseTtl, toWait } from '../lifetime-options.ts';
import { type CommandLine, describeStartFailure, isMissingProgram } from '../user-command.ts';
import { type ChildResult, runChild } from './child-command.ts';
import { showLock } from './show-lock.ts';

interface LockOptions extends GlobalOptions {
  /** Milliseconds, like `wait`. */
  readonly ttl: number;
  readonly wait?: number;
  readonly show?: boolean;
}

interface LockRun {
  readonly name: string;
  readonly commandLine: CommandLine;
  readonly options: LockOptions;
  readonly context: CommandContext;
}

/** The exit codes that a shell uses for a command that it cannot start. */
const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;

const EXAMPLES = `
The command runs without a shell, and mkv exits with its exit code. It gets the variables
MATRIXKV_LOCK_KEY and MATRIXKV_FENCING_TOKEN, a number that is higher for each new holder.

When the command exits, mkv terminates the processes that it left, and then releases the lock.
If the lock is lost, all of them get SIGTERM, and SIGKILL 2 s later, and the exit code is 10.
Another holder may be running by then, so pass the fencing token to whatever the command changes.

Examples:
  mkv lock locks/migrate -- ./migrate.sh
  mkv lock locks/report --wait 0 -- ./report.sh      exit code 1 if the lock is held
  mkv lock locks/sync --ttl 30s -- rsync -a data/ /mnt/copy/
  mkv lock --show locks/sync                         who holds it, and who waits`;

export function addLockCommand(
  program: Command,
  { argv, ...context }: CommandContext & { readonly argv: readonly string[] },
): void {
  program
    .command('lock')
    .description('run a command while holding a distributed lock, or show who holds it')
    .usage('[options] <name> -- <command...>\n       mkv lock --show <name>')
    .argument('<name>', 'the key of the lock')
    .argument('[command...]', 'the program and its arguments')
    .addOption(
      new Option('--ttl <time>', 'how long the lock outlasts a crash of mkv, from 1s to 1d')
        .argParser(toLeaseTtl)
        .default(10_000, '10s'),
    )
    .option('--wait <time>', 'how long to wait for the lock (default: forever)', toWait)
    .addOption(
      new Option('--show', 'print the holder and the waiters, and run nothing').conflicts([
        'ttl',
        'wait',
      ]),
    )
    .addHelpText('after', EXAMPLES)
    .action(async (name: string, words: string[], _options: unknown, command: Command) => {
      const options = command.optsWithGlobals<LockOptions>();
      const [first, ...rest] = words;
      if (options.show === true) {
        if (first !== undefined) throw usageError('--show takes no command');
        return await showLock(name, options, context);
      }
      if (first === undefined) command.error("error: missing required argument 'command'");
      const commandLine = [first, ...rest] as const;
      // Require `--`, because `mkv` would otherwise take the command's -e or -o as its own.
      if (!argv.slice(0, -commandLine.length).includes('--')) {
        const usage = 'mkv lock NAME -- COMMAND, or mkv lock --show NAME';
        throw usageError(`Put -- before the command: ${usage}`);
      }
      const run = { name, commandLine, options, context };
      throw new ProgramEnded(await withClient(options, context, (kv) => runLocked(kv, run)));
    });
}

async function runLocked(kv: Client, run: LockRun): Promise<number> {
  const lock = await interruptibly((signal) => acquire(kv, { ...run, signal }));
  try {
    const result = lock.signal.aborted ? undefined : await runCommand(lock, run);
    if (typeof result === 'number' && !lock.signal.aborted) return result;
    const reason =
      result === 'stopped-too-long'
        ? 'mkv was stopped for too long to renew it'
        : MatrixError.from(lock.signal.reason).text;
    throw new CliError('lockLost', `The lock was lost, so the command was terminated: ${reason}`);
  } finally {
    // A late copy of the signal that ended the command must not prevent the release.
    await interruptibly(() => release(lock, run));
  }
}

async function acquire(kv: Client, run: LockRun & { readonly signal: AbortSignal }): Promise<Lock> {
  const { name, options, signal } = run;
  const value = `${hostname()} ${process.pid}`;
  try {
    return await kv.lock(name, { ttlMs: options.ttl, value, signal, timeoutMs: options.wait });
  } catch (error) {
    if (signal.aborted)
      throw new CliError('failed', 'Interrupted before the command started', 'CANCELLED');
    // A timeout has a cause if the cluster failed, and none if the lock stayed held.
    const { code, cause, text } = MatrixError.from(error);
    throw code === 'TIMEOUT' && cause === undefined
      ? new MatrixError('PRECONDITION_FAILED', text)
      : error;
  }
}

async function runCommand(lock: Lock, run: LockRun): Promise<ChildResult> {
  const { name, commandLine, options, context } = run;
  const environment = {
    ...context.environment,
    MATRIXKV_LOCK_KEY: name,
    MATRIXKV_FENCING_TOKEN: String(lock.fencingToken),
  };
  try {
    return await runChild(commandLine, {
      environment,
      ttlMs: options.ttl,
      stop: lock.signal,
      note: (line) => context.terminal.note(line),
    });
  } catch (error) {
    context.terminal.note(`mkv: ${describeStartFailure(commandLine, error)}.`);
    return isMissingProgram(error) ? NOT_FOUND : NOT_EXECUTABLE;
  }
}

/** A failure only delays the next holder, so it does not change the exit code. */
async function release(lock: Lock, { options, context }: LockRun): Promise<void> {
  try {
    await lock.release();
  } catch (error) {
    const rest = `it expires in about ${formatDuration(options.ttl)}`;
    context.terminal.note(
      `Warning: cannot release the lock, so ${rest}. ${CliError.from(error).message}`,
    );
  }
}
