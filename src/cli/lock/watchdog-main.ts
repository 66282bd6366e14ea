// The watchdog of `mkv lock`. It ends the command when `mkv` dies, which closes standard input. It
// pauses the command while `mkv` is stopped, and kills it before the lock can expire, because `fg`
// would resume it before `mkv` could intervene.

import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { FORWARDED_SIGNALS } from '../../lib/telemetry/signals.ts';
import { EXIT_CODES } from '../exit-codes.ts';
import { CommandProcesses, KILL_DELAY_MS } from './command-processes.ts';
import { type ProcessRow, PS_TABLE, systemProcessTable } from './process-table.ts';
import type { StartedCommand, WatchdogOptions } from './watchdog.ts';

/** The client renews after each third of the TTL, so at least this share always remains. */
const SAFE_SHARE = 0.6;

// Ignore signals: a service manager sends them to all processes, and may kill `mkv` afterwards.
for (const signal of FORWARDED_SIGNALS) process.on(signal, () => {});

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const first = await lines.next();
// `mkv` was killed before it could start a command.
if (first.done === true) process.exit(0);
const { mark, ownerPid, ttlMs }: WatchdogOptions = JSON.parse(first.value);
const table = systemProcessTable();
const pollMs = table === PS_TABLE ? Math.min(ttlMs / 10, 1_000) : 100;
const processes = new CommandProcesses({ table, mark, ownerPid });
let isOwnerAlive = true;

async function readUntilOwnerExits(): Promise<void> {
  for await (const line of lines) {
    const command: StartedCommand = JSON.parse(line);
    processes.add(command);
    if (!command.isLimitMarked) processes.follow();
  }
}

const onOwnerExit = (): void => {
  isOwnerAlive = false;
};
readUntilOwnerExits().then(onOwnerExit, onOwnerExit);

let safeUntil = performance.now() + ttlMs * SAFE_SHARE;
let isStopped = false;
const paused = new Map<number, ProcessRow>();
while (isOwnerAlive) {
  const wasStopped = isStopped;
  isStopped = table.find(ownerPid)?.isStopped === true;
  if (!isStopped) {
    // Children first, because a shell would take the terminal from a job that it sees stopped.
    processes.signal('SIGCONT', [...paused.values()].reverse());
    paused.clear();
    safeUntil = performance.now() + ttlMs * SAFE_SHARE;
  } else if (performance.now() + pollMs < safeUntil) {
    // Skip the first poll after Ctrl-Z, so that an editor has time to restore the terminal.
    const rows = wasStopped ? processes.list() : [];
    processes.signal('SIGSTOP', rows);
    for (const row of rows) paused.set(row.pid, row);
  } else {
    // Report first, because `mkv` may resume and end the watchdog as soon as the command dies.
    await new Promise((resolve) => process.stdout.on('error', resolve).write('killed', resolve));
    await processes.kill();
    process.exit(EXIT_CODES.lockLost);
  }
  await sleep(pollMs);
}
await processes.end(Math.min(KILL_DELAY_MS, safeUntil - performance.now() - pollMs));
process.exit(EXIT_CODES.ok);
