// Runs the command of `mkv lock` as a child process, without a shell, until none of its processes
// is left.

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { FORWARDED_SIGNALS } from '../../lib/telemetry/signals.ts';
import type { Environment } from '../output/terminal.ts';
import { type CommandLine, spawnCommand } from '../user-command.ts';
import { CommandProcesses, KILL_DELAY_MS } from './command-processes.ts';
import { GroupSignals } from './group-signals.ts';
import { markEnvironment, newMark, withMarkedLimit } from './process-mark.ts';
import { type ProcessTable, systemProcessTable } from './process-table.ts';
import { Watchdog } from './watchdog.ts';

export interface ChildOptions {
  readonly environment: Environment;
  readonly ttlMs: number;
  /** Terminates the command. */
  readonly stop: AbortSignal;
  readonly note: (line: string) => void;
}

/** The exit code as a shell reports it, or the reason why the watchdog has killed the command. */
export type ChildResult = number | 'stopped-too-long';

interface Running {
  readonly child: ChildProcess;
  readonly table: ProcessTable;
  readonly processes: CommandProcesses;
}

/** The time for remaining processes to finish by themselves, such as a `tee` of the output. */
const LINGER_MS = 1_000;
/** SIGKILL has had no effect if a process is left this long after SIGTERM. */
const STUCK_MS = KILL_DELAY_MS + 3_000;

/** Rejects if the command cannot be started. */
export async function runChild(
  commandLine: CommandLine,
  options: ChildOptions,
): Promise<ChildResult> {
  const { environment, ttlMs } = options;
  const table = systemProcessTable();
  const owner = { mark: newMark(), ownerPid: process.pid };
  const processes = new CommandProcesses({ table, ...owner });
  const watchdog = await Watchdog.start({ ...owner, ttlMs });
  const group = GroupSignals.start();
  let running: Running | undefined;
  let following: NodeJS.Timeout | undefined;
  const onSignal = async (signal: NodeJS.Signals): Promise<void> => {
    const wasSentToGroup = await group.wasSentToGroup(signal);
    if (running !== undefined) forward(signal, { ...running, wasSentToGroup });
  };
  // Install the handlers first, so that no signal can end `mkv` and leave the command running.
  for (const signal of FORWARDED_SIGNALS) process.on(signal, onSignal);
  try {
    const { started: child, isLimitMarked } = withMarkedLimit(owner.mark, () =>
      spawnCommand(commandLine, {
        stdio: 'inherit',
        env: markEnvironment(environment, owner.mark),
      }),
    );
    if (child.pid === undefined) throw (await once(child, 'error'))[0];
    const { pid } = child;
    const identity = { pid, startTime: table.find(pid)?.startTime ?? -1 };
    processes.add(identity);
    watchdog.watch({ ...identity, isLimitMarked });
    if (!isLimitMarked) following = processes.follow();
    running = { child, table, processes };
    const exitCode = await untilEnded(running, options);
    return (await watchdog.close()) ? 'stopped-too-long' : exitCode;
  } finally {
    clearInterval(following);
    group.close();
    await watchdog.close();
    // Remove the handlers after the caller has installed its own, so that no signal is unhandled.
    setImmediate(() => {
      for (const signal of FORWARDED_SIGNALS) process.off(signal, onSignal);
    });
  }
}

async function untilEnded(running: Running, { stop, note }: ChildOptions): Promise<number> {
  const { child, processes } = running;
  // A failed `kill` emits an error. Ignore it, because the command is still running.
  child.on('error', () => {});
  const exited = new Promise<number>((resolve) => {
    child.on('exit', (code, signal) =>
      resolve(code ?? 128 + (signal ? constants.signals[signal] : 0)),
    );
  });
  const stopped = stop.aborted ? Promise.resolve() : once(stop, 'abort');
  await Promise.race([exited, stopped]);
  if (!stop.aborted && (await processes.exitWithin(LINGER_MS))) return await exited;

  const pids = (): string => processes.list().reduce((text, { pid }) => `${text} ${pid}`, '');
  if (!stop.aborted) note(`mkv: Terminating the processes that the command left:${pids()}`);
  const warning = setTimeout(() => {
    note(`mkv: Waiting for processes of the command that cannot be killed:${pids()}`);
  }, STUCK_MS);
  // On a system that lists no processes, only the command itself can be ended.
  if (running.table.find(process.pid) === undefined) child.kill('SIGTERM');
  await processes.end(KILL_DELAY_MS);
  const killer = setTimeout(() => child.kill('SIGKILL'), KILL_DELAY_MS);
  const exitCode = await exited;
  for (const timer of [warning, killer]) clearTimeout(timer);
  return exitCode;
}

/**
 * SIGTERM and SIGINT go to all processes, because a shell does not act on them while it waits for a
 * program. The other signals have a meaning only for the command itself.
 */
function forward(
  signal: NodeJS.Signals,
  { child, table, processes, wasSentToGroup }: Running & { readonly wasSentToGroup: boolean },
): void {
  // The console of Windows signals every process, and `kill` would terminate the command.
  if (process.platform === 'win32') return;
  const rows = processes.list();
  const groupId = table.find(process.pid)?.groupId;
  const isForAll = signal === 'SIGTERM' || signal === 'SIGINT';
  const targets = isForAll ? rows : rows.filter(({ pid }) => pid === child.pid);
  if (!wasSentToGroup) {
    if (groupId === undefined) child.kill(signal);
    else processes.signal(signal, targets);
    return;
  }
  const reached = targets.filter((row) => row.groupId === groupId);
  processes.noteSignal(signal, reached);
  // A command with its own group, such as `timeout`, passes the signal on by itself.
  processes.signal(
    signal,
    targets.filter((row) => row.pid === child.pid && row.groupId !== groupId),
  );
}
