// Runs the command of `mkv watch` for one event. Anyone who can write a key chooses its bytes, so
// they reach the command only as data. The value is its standard input, because a variable can
// hold neither a NUL nor more than 128 KiB, and `ps` can show it.

import { isUtf8 } from 'node:buffer';
import { once } from 'node:events';
import { view } from '../../lib/kernel/bytes.ts';
import { SystemClock, sleep } from '../../lib/kernel/clock.ts';
import { CliError } from '../exit-codes.ts';
import { type Interrupts, SAME_PRESS_MS } from '../interrupts.ts';
import type { Change } from '../keys.ts';
import type { Environment } from '../output/terminal.ts';
import { type CommandLine, describeStartFailure, spawnCommand } from '../user-command.ts';
import { quoted } from './event-lines.ts';

/** A shell exits with this code plus the number of the signal that ended it. */
const SIGNAL_EXIT_BASE = 128;

/** Rejects unless the command exits with code 0. */
export async function runForEvent(event: Change, options: EventCommand): Promise<void> {
  const { code, signal } = await untilExited(event, options).catch((error: unknown) => {
    throw commandFailed(describeStartFailure(options.commandLine, error));
  });
  if (code === 0) return;
  // Ctrl-C signals both processes, and `mkv` may see the command's exit before its own signal.
  const isSignalled = code === null || code > SIGNAL_EXIT_BASE;
  if (isSignalled) await sleep(new SystemClock(), SAME_PRESS_MS, options.interrupts.stop);
  const end = code === null ? `was killed by ${signal}` : `exited with code ${code}`;
  const { type, key, version } = event;
  throw commandFailed(`The command ${end} for the ${type} of ${quoted(key)}, version ${version}`);
}

export interface EventCommand {
  readonly commandLine: CommandLine;
  readonly environment: Environment;
  /** The first interrupt lets the command finish, and the second one kills it. */
  readonly interrupts: Interrupts;
  readonly note: (line: string) => void;
}

async function untilExited(
  event: Change,
  { commandLine, environment, interrupts, note }: EventCommand,
): Promise<{ readonly code: number | null; readonly signal: string | null }> {
  const env = { ...environment, ...variablesOf(event) };
  const child = spawnCommand(commandLine, { stdio: ['pipe', 'inherit', 'inherit'], env });
  // The write fails if the command does not read the value, which it is free to do.
  child.stdin?.on('error', () => {}).end(event.value);
  const explain = (): void => note('Waiting for the command. A second signal kills it');
  const kill = (): void => void child.kill('SIGKILL');
  interrupts.stop.addEventListener('abort', explain);
  interrupts.force.addEventListener('abort', kill);
  try {
    const [code, signal] = await once(child, 'exit');
    return { code, signal };
  } finally {
    interrupts.stop.removeEventListener('abort', explain);
    interrupts.force.removeEventListener('abort', kill);
  }
}

/** Always sets all variables, so that none is inherited from an enclosing watch. */
function variablesOf({ type, key, version, isInitial, isExpired }: Change): Environment {
  const encoding = isUtf8(key) && !key.includes(0) ? 'utf8' : 'base64';
  return {
    MATRIXKV_WATCH_TYPE: type,
    MATRIXKV_WATCH_KEY: view(key).toString(encoding),
    MATRIXKV_WATCH_KEY_ENCODING: encoding,
    MATRIXKV_WATCH_VERSION: String(version),
    MATRIXKV_WATCH_INITIAL: String(isInitial),
    MATRIXKV_WATCH_EXPIRED: String(isExpired === true),
  };
}

function commandFailed(text: string): CliError {
  return new CliError('failed', text, 'COMMAND_FAILED');
}
