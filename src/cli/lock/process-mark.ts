// A random number that every process of a command inherits, so that `mkv` recognizes one whose
// parent has exited. It is in the environment, and on Linux also in the soft limit on file locks.
// The kernel has not enforced that limit since version 2.4.25, and it survives what the
// environment does not: `env -i`, and a daemon that overwrites its title.

import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import type { Environment } from '../output/terminal.ts';
import { readProcFile } from './process-table.ts';

const VARIABLE = 'MATRIXKV_LOCK_MARKS';
const ATTEMPTS_MAX = 5;

/** Every mark has 16 digits, so that no mark is a substring of another. */
export function newMark(): string {
  return `${randomInt(1e7, 1e8)}${randomInt(1e7, 1e8)}`;
}

/** Adds the mark to the environment, and keeps the marks of enclosing `mkv lock` commands. */
export function markEnvironment(environment: Environment, mark: string): Environment {
  return { ...environment, [VARIABLE]: `${environment[VARIABLE] ?? ''} ${mark}`.trim() };
}

/** Runs `start` with the mark as the file lock limit, which children inherit. Needs `prlimit`. */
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

/** Retries if a process group signal kills `prlimit`, because `mkv` must not keep the mark. */
function setOwnLimit(soft: string, attemptsLeft = ATTEMPTS_MAX): boolean {
  const args = [`--pid=${process.pid}`, `--locks=${soft}:`];
  const { status, signal } = spawnSync('prlimit', args, { stdio: 'ignore' });
  return signal !== null && attemptsLeft > 1 ? setOwnLimit(soft, attemptsLeft - 1) : status === 0;
}
