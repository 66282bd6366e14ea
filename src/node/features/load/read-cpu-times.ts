// Reads the CPU times of this process and its host, and the CPU limit of its cgroup.

import { readFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import process from 'node:process';
import type { CpuTimes } from './cpu-state.ts';

/** The unit of /proc/stat (USER_HZ) on every architecture that Node supports. */
const TICK_MS = 10;

export function readCpuTimes(): CpuTimes {
  const [quota, whole] = [readCgroupCores('/'), availableParallelism()];
  return {
    activeMs: performance.eventLoopUtilization().active,
    threadMs: readThreadMs(),
    processMs: totalMs(process.cpuUsage()),
    hostIdleMs: readHostIdleMs('/'),
    // Node rounds a quota down to whole cores.
    cores: quota < whole + 1 ? quota : whole,
  };
}

/** The CPU time that this thread has used. */
export function readThreadMs(): number {
  return totalMs(process.threadCpuUsage());
}

/** `os.cpus()` omits the time that an idle core waits for the disk, and reads more files. */
export function readHostIdleMs(root: string): number {
  const [, idle, ioWait] = /^cpu +(?:\d+ ){3}(\d+) (\d+)/.exec(read(root, 'proc/stat')) ?? [];
  if (idle === undefined) return cpus().reduce((sum, { times }) => sum + times.idle, 0);
  return (Number(idle) + Number(ioWait)) * TICK_MS;
}

/** The lowest limit of the process's cgroup and its ancestors, or Infinity. */
export function readCgroupCores(root: string): number {
  const groups = read(root, 'proc/self/cgroup');
  const v1 = /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)$/m.exec(groups)?.[1];
  const names = (v1 ?? /^0::(.*)$/m.exec(groups)?.[1] ?? '').split('/');
  // A container may see only its own group, at the top, and still get the host's path.
  const limits = names.map((_, depth) => {
    const top = join(root, 'sys/fs/cgroup', v1 === undefined ? '' : 'cpu');
    const group = join(top, ...names.slice(0, depth + 1));
    const [quota, period] =
      v1 === undefined
        ? read(group, 'cpu.max').split(' ')
        : [read(group, 'cpu.cfs_quota_us'), read(group, 'cpu.cfs_period_us')];
    return Number(quota) / Number(period);
  });
  // A group without a limit has the quota "max" or -1.
  return Math.min(...limits.filter((cores) => cores > 0));
}

/** Empty if the system lacks the file or hides it. */
function read(directory: string, name: string): string {
  try {
    // biome-ignore lint/nursery/noSyncMethods: the kernel serves these files from memory.
    return readFileSync(join(directory, name), 'utf8');
  } catch {
    return '';
  }
}

function totalMs({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000;
}
