// Finds and ends the processes of a command. They have no process group of their own, because Node
// creates one only together with a session, which has no terminal (ADR 0058).

import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessRow, ProcessTable } from './process-table.ts';

export interface CommandProcessesOptions {
  readonly table: ProcessTable;
  readonly mark: string;
  /** The PID of `mkv`, which must be excluded because it briefly carries the mark itself. */
  readonly ownerPid: number;
}

export type ProcessIdentity = Pick<ProcessRow, 'pid' | 'startTime'>;

/** The time between SIGTERM and SIGKILL. */
export const KILL_DELAY_MS = 2_000;
const POLL_MS = 25;
const FOLLOW_MS = 500;

/**
 * A process belongs to the command if it has the mark, if its parent belongs to the command, or if
 * an earlier `list` found it. Create this object in a process that is older than the command.
 */
export class CommandProcesses {
  readonly #options: CommandProcessesOptions;
  readonly #ownStartTime: number;
  /** The start times of the processes that were found last, by id. */
  #known = new Map<number, number>();
  /** The processes that already got SIGTERM. Many programs skip their cleanup on a second one. */
  readonly #terminated = new Set<number>();

  constructor(options: CommandProcessesOptions) {
    this.#options = options;
    this.#ownStartTime = options.table.find(process.pid)?.startTime ?? 0;
  }

  add({ pid, startTime }: ProcessIdentity): void {
    this.#known.set(pid, startTime);
  }

  /** Parents come before their children. */
  list(): readonly ProcessRow[] {
    const { table, mark, ownerPid } = this.#options;
    const rows = table
      .all()
      .filter(({ startTime }) => startTime >= this.#ownStartTime)
      .filter(({ pid }) => pid !== ownerPid && pid !== process.pid)
      .sort((one, other) => one.startTime - other.startTime || one.pid - other.pid);
    const found = new Set(
      rows.filter(
        (row) => this.#known.get(row.pid) === row.startTime || row.readInherited().includes(mark),
      ),
    );
    // Iterating a Set also visits the rows added meanwhile, so this finds all descendants.
    for (const { pid } of found) {
      for (const row of rows) if (row.parentPid === pid) found.add(row);
    }
    this.#known = new Map([...found].map(({ pid, startTime }) => [pid, startTime]));
    return rows.filter((row) => found.has(row));
  }

  /** Polls, so that a process without the mark is still known after its parent has exited. */
  follow(): NodeJS.Timeout {
    return setInterval(() => this.list(), FOLLOW_MS).unref();
  }

  signal(signal: NodeJS.Signals, rows: readonly ProcessRow[] = this.list()): void {
    this.noteSignal(signal, rows);
    for (const { pid } of rows) {
      try {
        process.kill(pid, signal);
      } catch {
        // The process has exited, or it belongs to another user and must be waited for.
      }
    }
  }

  /** Records a signal that these processes have received. */
  noteSignal(signal: NodeJS.Signals, rows: readonly ProcessRow[]): void {
    if (signal === 'SIGTERM') for (const { pid } of rows) this.#terminated.add(pid);
  }

  /** Sends SIGTERM, and SIGKILL after the delay. Resolves when no process is left. */
  async end(killDelayMs: number): Promise<void> {
    const rows = this.list();
    const unaware = rows.filter(({ pid }) => !this.#terminated.has(pid));
    this.signal('SIGTERM', unaware);
    this.signal(
      'SIGCONT',
      rows.filter(({ isStopped }) => isStopped),
    );
    if (!(await this.exitWithin(killDelayMs))) await this.kill();
  }

  /** Resolves when no process is left. */
  async kill(): Promise<void> {
    for (let waitMs = POLL_MS; !this.#isEmpty(); waitMs = Math.min(2 * waitMs, FOLLOW_MS)) {
      this.signal('SIGKILL');
      await sleep(waitMs);
    }
  }

  async exitWithin(timeoutMs: number): Promise<boolean> {
    const deadline = performance.now() + timeoutMs;
    while (!this.#isEmpty()) {
      if (performance.now() >= deadline) return false;
      await sleep(POLL_MS);
    }
    return true;
  }

  /** Lists twice, because one pass can miss a process that forks and exits during it. */
  #isEmpty(): boolean {
    return this.list().length === 0 && this.list().length === 0;
  }
}
