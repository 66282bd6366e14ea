// Describes the machine that runs a benchmark, which is needed to interpret the results.

import { mkdtemp, open, rm } from 'node:fs/promises';
import { availableParallelism, cpus, loadavg, release, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';

const SYNC_MS = 500;
const SYNC_BYTES = 512;

export interface Machine {
  readonly processor: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly system: string;
  readonly node: string;
  /** The one-minute load average before the benchmark. It is near 0 on an idle machine. */
  readonly load: number;
  /** The rate of fsynced 512-byte writes on the disk of the temporary directory. */
  readonly diskSyncsPerSecond: number;
}

export async function describeMachine(): Promise<Machine> {
  return {
    processor: cpus()[0]?.model ?? 'unknown',
    cores: availableParallelism(),
    memoryBytes: totalmem(),
    system: `${process.platform} ${release()} ${process.arch}`,
    node: process.version,
    load: loadavg()[0] ?? Number.NaN,
    diskSyncsPerSecond: Math.round(await countDiskSyncs()),
  };
}

/** Every acknowledged write waits for an fsync, so this is a baseline for any store. */
async function countDiskSyncs(): Promise<number> {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-disk-'));
  const file = await open(join(directory, 'syncs'), 'w');
  try {
    const bytes = Buffer.alloc(SYNC_BYTES, 'x');
    const start = performance.now();
    let count = 0;
    while (performance.now() - start < SYNC_MS) {
      await file.write(bytes);
      await file.datasync();
      count += 1;
    }
    return (count * 1_000) / (performance.now() - start);
  } finally {
    await file.close();
    await rm(directory, { recursive: true, force: true });
  }
}
