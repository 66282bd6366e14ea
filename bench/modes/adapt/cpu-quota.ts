// Limits the CPU time of processes with cgroups, so that a node is the limit and not the machine.

import { existsSync } from 'node:fs';
import { mkdir, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { UsageError } from '../../../test/harness/usage-error.ts';

const ROOT = '/sys/fs/cgroup';
/** A throttled process pauses for the rest of a period, and resumes with cold CPU caches. */
const PERIOD_MICROSECONDS = 50_000;
/** The kernel accepts no smaller quota. */
const QUOTA_MICROSECONDS_MIN = 1_000;

export class CpuQuota implements AsyncDisposable {
  readonly #isUnified = existsSync(join(ROOT, 'cgroup.controllers'));
  readonly #groups: string[] = [];
  readonly #cores: number;

  constructor(cores: number) {
    this.#cores = cores;
  }

  /** Gives each process a group of its own. */
  async limit(pids: readonly number[]): Promise<void> {
    try {
      for (const pid of pids) await this.#limit(pid);
    } catch (error) {
      const reason = error instanceof Error ? error.message : error;
      throw new UsageError(
        `--adapt needs Linux, root and the cgroup controller cpu, to give each node the same quota: ${reason}`,
      );
    }
  }

  /** The processes must have ended. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const group of this.#groups.splice(0)) await rmdir(group);
  }

  async #limit(pid: number): Promise<void> {
    const group = join(ROOT, this.#isUnified ? '' : 'cpu', `matrixkv-bench-${pid}`);
    const quota = Math.round(Math.max(QUOTA_MICROSECONDS_MIN, this.#cores * PERIOD_MICROSECONDS));
    const period = Math.round(quota / this.#cores);
    const settings = this.#isUnified
      ? { 'cpu.max': `${quota} ${period}` }
      : { 'cpu.cfs_period_us': period, 'cpu.cfs_quota_us': quota };
    await mkdir(group);
    this.#groups.push(group);
    for (const [file, value] of Object.entries({ ...settings, 'cgroup.procs': pid })) {
      await writeFile(join(group, file), String(value), { flag: 'r+' });
    }
  }
}
