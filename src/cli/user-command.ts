// Starts the command that a user has passed to `mkv lock` or `mkv watch`, without a shell.

import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { systemCodeOf } from '../lib/kernel/error-text.ts';
import { isUnderNohup } from '../lib/telemetry/signals.ts';
import { CliError } from './exit-codes.ts';

export type CommandLine = readonly [string, ...string[]];

export function spawnCommand(
  commandLine: CommandLine,
  options: Pick<SpawnOptions, 'stdio' | 'env'>,
): ChildProcess {
  // Node resets all signals for a child, which would undo the user's `nohup`.
  const [program, ...args] = isUnderNohup() ? ['nohup', '--', ...commandLine] : commandLine;
  return spawn(program, args, options);
}

export function isMissingProgram(error: unknown): boolean {
  return systemCodeOf(error) === 'ENOENT';
}

export function describeStartFailure([program]: CommandLine, error: unknown): string {
  const reason = isMissingProgram(error) ? describeMissing(program) : CliError.from(error).message;
  return `Cannot run ${JSON.stringify(program)}: ${reason}`;
}

/** The kernel reports a missing interpreter in the same way as a missing program. */
function describeMissing(program: string): string {
  if (!program.includes('/') || !existsSync(program)) return 'command not found';
  return 'its interpreter was not found: check the #! line, which must not end in CRLF';
}
