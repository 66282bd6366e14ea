// Standard output and standard error of a long-running program. Neither can block or end the
// process, whatever is connected to them.

import { constants, fstatSync, openSync } from 'node:fs';
import { isatty } from 'node:tty';
import { format } from 'node:util';
import { SystemClock } from '../kernel/clock.ts';
import { exitProcess } from './exit-process.ts';
import { LogOutput } from './log-output.ts';

export interface StandardStreams {
  readonly stdout: LogOutput;
  readonly stderr: LogOutput;
  /** Writes pending lines and then `message`, within a time limit, and ends the process. */
  exit(code: number, message?: string): never;
}

/** Call once per process. */
export function openStandardStreams(): StandardStreams {
  const clock = new SystemClock();
  const stdout = new LogOutput(openNonBlocking('stdout'), clock);
  const stderr = new LogOutput(openNonBlocking('stderr'), clock);
  // Node's warnings and the errors of grpc-js go through the console, which blocks on a terminal.
  console.error = (...values: unknown[]): void => stderr.write(`${format(...values)}\n`);
  console.warn = console.error;
  return {
    stdout,
    stderr,
    exit: (code, message) => {
      stdout.flushBeforeExit();
      if (message !== undefined) stderr.write(`${message}\n`);
      stderr.flushBeforeExit();
      exitProcess(code);
    },
  };
}

function openNonBlocking(name: 'stdout' | 'stderr'): number {
  const descriptor = name === 'stdout' ? 1 : 2;
  if (process.platform === 'linux' && (isatty(descriptor) || fstatSync(descriptor).isFIFO())) {
    try {
      // A second open has its own O_NONBLOCK flag. The flag of the inherited descriptor is shared
      // with other processes, which can clear it.
      const flags = constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY;
      return openSync(`/proc/self/fd/${descriptor}`, flags);
    } catch {
      // The pipe has no reader or belongs to another user, or /proc is not mounted.
    }
  }
  // Node makes a pipe or socket non-blocking when it creates the stream.
  return process[name].fd;
}
