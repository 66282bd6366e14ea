// Reads the system's processes: from /proc on Linux, and from `ps` elsewhere.

import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

export interface ProcessRow {
  readonly pid: number;
  readonly parentPid: number;
  readonly groupId: number;
  /** Distinguishes the process from a later one with the same id. */
  readonly startTime: number;
  readonly isStopped: boolean;
  /** The environment and the resource limits as text, as far as this user may read them. */
  readInherited(): string;
}

/** Omits zombies, which run no code. */
export interface ProcessTable {
  all(): readonly ProcessRow[];
  find(pid: number): ProcessRow | undefined;
}

const PROC_TABLE: ProcessTable = {
  all: () =>
    readdirSync('/proc')
      .filter((name) => /^\d+$/.test(name))
      .flatMap((name) => readProcRow(Number(name)) ?? []),
  find: readProcRow,
};

/** Empty on a system without `ps`. */
export const PS_TABLE: ProcessTable = {
  all: () => runPs(['axeww']),
  find: (pid) => runPs(['p', String(pid)])[0],
};

export function systemProcessTable(): ProcessTable {
  return readProcRow(process.pid) === undefined ? PS_TABLE : PROC_TABLE;
}

/** Returns '' if the process has exited, or belongs to another user. */
export function readProcFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}

/** See proc_pid_stat(5). The name before the fields may contain spaces and parentheses. */
function readProcRow(pid: number): ProcessRow | undefined {
  const stat = readProcFile(pid, 'stat');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, parentPid, groupId] = fields;
  // A process whose main thread has exited looks like a zombie while its other threads run.
  const hasExited = (state === 'Z' || state === 'X') && Number(fields[17]) <= 1;
  if (stat === '' || hasExited) return undefined;
  return {
    pid,
    parentPid: Number(parentPid),
    groupId: Number(groupId),
    startTime: Number(fields[19]),
    isStopped: state === 'T',
    readInherited: () => readProcFile(pid, 'limits') + readProcFile(pid, 'environ'),
  };
}

const PS_COLUMNS = ['pid', 'ppid', 'pgid', 'stat', 'lstart', 'command'];
const PS_LINE = /^ *(\d+) +(\d+) +(\d+) +(\S+) +(\w+ \w+ +\d+ [\d:]+ \d+) (.*)$/gm;
const PS_BYTES_MAX = 256 * 2 ** 20;

function runPs(selection: readonly string[]): readonly ProcessRow[] {
  const columns = PS_COLUMNS.flatMap((name) => ['-o', `${name}=`]);
  const { stdout } = spawnSync('/bin/ps', [...selection, ...columns], {
    encoding: 'latin1',
    env: { LC_ALL: 'C', TZ: 'UTC' },
    maxBuffer: PS_BYTES_MAX,
  });
  return [...(stdout ?? '').matchAll(PS_LINE)]
    .filter(([, , , , state]) => !state?.startsWith('Z'))
    .map(([, pid, parentPid, groupId, state = '', startTime, command = '']) => ({
      pid: Number(pid),
      parentPid: Number(parentPid),
      groupId: Number(groupId),
      startTime: Date.parse(`${startTime} UTC`),
      isStopped: state.startsWith('T'),
      readInherited: () => command,
    }));
}
