// A random number that every process of a command inherits, so that `mkv` recognizes one whose
// parent has exited. It is in the environment, and on Linux also in the soft limit on file locks.
// The kernel has not enforced that limit since version 2.4.25, and it survives what the
// environment does not: `env -i`, and a daemon that overwrites its title.

import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import type { Environment } from '../output/terminal.ts';
import { readProcFile } from './process-table.ts';

const VARIABLE = 'MATRIXKV_LOCK_MARKS';

/** Has 16 digits, so that no mark contains another. */
export function newMark(): string {
  return `${randomInt(1e7, 1e8)}${randomInt(1e7, 1e8)}`;
}

/** Keeps the marks of enclosing locks. */
export function markEnvironment(environment: Environment, mark: string): Environment {
  return { ...environment, [VARIABLE]: `${environment[VARIABLE] ?? ''} ${mark}`.trim() };
}

/** The processes that `start` creates inherit the limit, if the system has `prlimit`. */
export function withMarkedLimit<Value>(
  mark: string,
  start: () => Value,
): { readonly started: Value; readonly isLimitMarked: boolean } {
  const before = /^Max file locks +(\S+)/m.exec(readProcFile(process.pid, 'limits'))?.[1];
  const isLimitMarked = before !== undefined && setOwnLimit(mark);
  try {
    return { started: start(), isLimitMarked };
  } finally {
    if (isLimitMarked) setOwnLimit(before);
  }
}

function setOwnLimit(soft: string): boolean {
  const args = [`--pid=${process.pid}`, `--locks=${soft}:`];
  return spawnSync('prlimit', args, { stdio: 'ignore' }).status === 0;
}
