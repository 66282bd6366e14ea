// Runs the command of `mkv lock` as a child process, without a shell.

import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import type { Environment } from '../output/terminal.ts';

export interface ChildOptions {
  readonly environment: Environment;
  /** Terminates the command. */
  readonly stop: AbortSignal;
}

/** The time between SIGTERM and SIGKILL. */
const KILL_DELAY_MS = 2_000;
const FORWARDED = ['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP', 'SIGUSR2'] as const;

/**
 * Resolves with the exit code as a shell reports it, when the command has exited. Rejects if it
 * cannot be started.
 */
export async function runChild(
  [program, ...args]: readonly [string, ...string[]],
  { environment, stop }: ChildOptions,
): Promise<number> {
  const forward = (signal: NodeJS.Signals): void => {
    // A terminal sends these to the command too, and many programs skip their cleanup on a second.
    const isFromTerminal = isatty(0) && (signal === 'SIGINT' || signal === 'SIGQUIT');
    if (!isFromTerminal) child.kill(signal);
  };
  let killer: NodeJS.Timeout | undefined;
  const terminate = (): void => {
    child.kill('SIGTERM');
    killer = setTimeout(() => child.kill('SIGKILL'), KILL_DELAY_MS);
  };
  let child: ChildProcess;
  // Before the start, so that no signal can end `mkv` and leave the command running.
  for (const signal of FORWARDED) process.on(signal, forward);
  try {
    child = spawn(program, args, { stdio: 'inherit', env: environment });
    stop.addEventListener('abort', terminate);
    return await new Promise<number>((resolve, reject) => {
      // A failure to send a signal is an error too, but the command is still running then.
      child.on('error', (error) => child.pid === undefined && reject(error));
      child.on('exit', (code, signal) =>
        resolve(code ?? 128 + (signal ? constants.signals[signal] : 0)),
      );
    });
  } finally {
    clearTimeout(killer);
    stop.removeEventListener('abort', terminate);
    for (const signal of FORWARDED) process.off(signal, forward);
  }
}
