// What signals do to a MatrixKV process. Every entry point calls `ignoreStraySignals` first.
// docs/reference/signals.md has the table.

import { fstatSync, readFileSync, readSync } from 'node:fs';
import { constants } from 'node:os';
import { basename } from 'node:path';
import { isatty } from 'node:tty';

/** These signals start a graceful shutdown. SIGXCPU announces the SIGKILL of a CPU time limit. */
export const STOP_SIGNALS = supported(['SIGTERM', 'SIGINT', 'SIGXCPU']);

/**
 * MatrixKV does not use these signals, but by default they end the process. SIGUSR1 would instead
 * open Node's inspector, through which any local user can run code in the process.
 */
const STRAY_SIGNALS = supported([
  'SIGUSR1',
  'SIGUSR2',
  'SIGALRM',
  'SIGVTALRM',
  'SIGIO',
  'SIGPWR',
  'SIGSTKFLT',
  // V8's profiler takes its samples with this signal.
  ...(isProfiled() ? [] : (['SIGPROF'] as const)),
]);

/** A process that waits for a child forwards these signals to it. bin/mkv.js copies the list. */
export const FORWARDED_SIGNALS = [
  ...STOP_SIGNALS,
  ...STRAY_SIGNALS,
  ...supported(['SIGHUP', 'SIGQUIT', 'SIGABRT', 'SIGSYS']),
];

export function ignoreStraySignals(): void {
  for (const signal of STRAY_SIGNALS) process.on(signal, () => {});
  if (survivesHangup()) process.on('SIGHUP', () => {});
}

/** Whether to ignore SIGHUP. Logging to a file needs no terminal, and log rotation may send it. */
export function survivesHangup(): boolean {
  return isUnderNohup() || (!isatty(1) && fstatSync(2).isFile());
}

/** Detects `nohup` by its side effects, because Node resets an ignored SIGHUP when it starts. */
export function isUnderNohup(): boolean {
  if (isatty(1) || isatty(2)) return false;
  // Bash and zsh set this variable to the program that they start.
  return basename(process.env['_'] ?? '') === 'nohup' || isInputWriteOnly() || isParentImmune();
}

/** GNU nohup replaces a terminal with /dev/null, opened for writing. */
function isInputWriteOnly(): boolean {
  if (isatty(0) || !fstatSync(0).isCharacterDevice()) return false;
  try {
    readSync(0, Buffer.alloc(1), { position: 0 });
    return false;
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EBADF';
  }
}

/** Whether the parent ignores SIGHUP, as a script under `nohup` does. */
function isParentImmune(): boolean {
  try {
    return /^SigIgn:.*[13579bdf]$/m.test(readFileSync(`/proc/${process.ppid}/status`, 'latin1'));
  } catch {
    return false; // Only Linux has this file.
  }
}

function isProfiled(): boolean {
  const flags = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ');
  return /--(cpu[-_])?prof( |$)/.test(flags);
}

function supported(signals: readonly NodeJS.Signals[]): readonly NodeJS.Signals[] {
  return signals.filter((signal) => signal in constants.signals);
}
