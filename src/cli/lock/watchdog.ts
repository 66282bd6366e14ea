// Starts the watchdog, a process that takes over when `mkv lock` is killed or stopped and therefore
// cannot renew the lock. `watchdog-main.ts` is its program.

import { type ChildProcess, spawn } from 'node:child_process';
import { extname, join } from 'node:path';
import type { ProcessIdentity } from './command-processes.ts';

/** The first JSON line on the watchdog's stdin. Arguments would show the mark in `ps`. */
export interface WatchdogOptions {
  readonly mark: string;
  readonly ownerPid: number;
  readonly ttlMs: number;
}

/** The second JSON line, sent once the command has started. */
export interface StartedCommand extends ProcessIdentity {
  readonly isLimitMarked: boolean;
}

const PROGRAM = join(import.meta.dirname, `watchdog-main${extname(import.meta.filename)}`);

export class Watchdog {
  readonly #child: ChildProcess;
  readonly #closed: Promise<void>;
  #hasKilled = false;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#closed = new Promise((resolve) => child.once('close', () => resolve()));
    child.stdout?.on('data', () => {
      this.#hasKilled = true;
    });
    // The pipe fails if somebody kills the watchdog, and `mkv` then carries on alone.
    child.stdin?.on('error', () => {});
  }

  static async start(options: WatchdogOptions): Promise<Watchdog> {
    const child = spawn(process.execPath, [PROGRAM], {
      stdio: ['pipe', 'pipe', 'ignore'],
      env: { ...process.env, NODE_OPTIONS: '' },
      // Signals for the process group of `mkv` must not reach it.
      detached: true,
    });
    await new Promise((resolve, reject) => child.once('spawn', resolve).on('error', reject));
    const watchdog = new Watchdog(child);
    watchdog.#send(options);
    return watchdog;
  }

  watch(command: StartedCommand): void {
    this.#send(command);
  }

  /** Resolves with whether the watchdog has killed the command. */
  async close(): Promise<boolean> {
    this.#child.kill('SIGKILL');
    await this.#closed;
    return this.#hasKilled;
  }

  #send(message: WatchdogOptions | StartedCommand): void {
    this.#child.stdin?.write(`${JSON.stringify(message)}\n`);
  }
}
