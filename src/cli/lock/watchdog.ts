// Starts the watchdog, a process that takes over when `mkv lock` is killed or stopped and therefore
// cannot renew the lock. `watchdog-main.ts` is its program.

import { type ChildProcess, spawn } from 'node:child_process';
import { extname, join } from 'node:path';
import { EXIT_CODES } from '../exit-codes.ts';
import type { ProcessIdentity } from './command-processes.ts';

/** The only argument of the watchdog, in JSON. */
export interface WatchdogOptions {
  readonly mark: string;
  readonly ownerPid: number;
  readonly ttlMs: number;
}

/** The only line of the watchdog's standard input, in JSON. */
export interface StartedCommand extends ProcessIdentity {
  readonly isLimitMarked: boolean;
}

const PROGRAM = join(import.meta.dirname, `watchdog-main${extname(import.meta.filename)}`);

export class Watchdog {
  readonly #child: ChildProcess;
  readonly #exitCode: Promise<number | null>;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#exitCode = new Promise((resolve) => child.once('exit', resolve));
    // The pipe fails if somebody kills the watchdog, and `mkv` then carries on alone.
    child.stdin?.on('error', () => {});
  }

  static async start(options: WatchdogOptions): Promise<Watchdog> {
    const child = spawn(process.execPath, [PROGRAM, JSON.stringify(options)], {
      stdio: ['pipe', 'ignore', 'ignore'],
      env: { ...process.env, NODE_OPTIONS: '' },
      // Signals for the process group of `mkv` must not reach it.
      detached: true,
    });
    await new Promise((resolve, reject) => child.once('spawn', resolve).on('error', reject));
    return new Watchdog(child);
  }

  watch(command: StartedCommand): void {
    this.#child.stdin?.write(`${JSON.stringify(command)}\n`);
  }

  /** Resolves with whether the watchdog has killed the command. */
  async close(): Promise<boolean> {
    this.#child.kill('SIGKILL');
    return (await this.#exitCode) === EXIT_CODES.lockLost;
  }
}
