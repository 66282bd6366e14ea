// Reads the memory usage and CPU time of processes from /proc. Outside Linux, all values are NaN.

import { readFile, writeFile } from 'node:fs/promises';
import { performance } from 'node:perf_hooks';
import { pause } from '../../test/harness/until.ts';

/** The clock tick rate of /proc, which is 100 on all current Linux systems. */
const TICKS_PER_SECOND = 100;
/** Field indexes in /proc/PID/stat after the name, which may contain spaces. The state is 0. */
const USER_TICKS_FIELD = 11;
const SYSTEM_TICKS_FIELD = 12;

export interface IdleUsage {
  /** 1 means one full core. */
  readonly processorShare: number;
  readonly residentBytes: number;
}

export async function readResidentBytes(pid: number): Promise<number> {
  return await readMemory(pid, 'VmRSS');
}

/** Excludes memory-mapped files, which databases use for reads. */
export async function readOwnBytes(pid: number): Promise<number> {
  return await readMemory(pid, 'RssAnon');
}

/** Divides each shared page, such as one of a binary, among the processes that map it (PSS). */
export async function readProportionalBytes(pid: number): Promise<number> {
  return await readMemory(pid, 'Pss');
}

/** The peak resident size since the process started, or since `resetPeakBytes`. */
export async function readPeakBytes(pid: number): Promise<number> {
  return await readMemory(pid, 'VmHWM');
}

export async function resetPeakBytes(pid: number): Promise<void> {
  if (process.platform === 'linux') await writeFile(`/proc/${pid}/clear_refs`, '5');
}

/** The CPU time of all threads since the process started. */
export async function readProcessorSeconds(pid: number): Promise<number> {
  const stat = await readProcess(pid, 'stat');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = Number(fields[USER_TICKS_FIELD]) + Number(fields[SYSTEM_TICKS_FIELD]);
  return ticks / TICKS_PER_SECOND;
}

/** Measures the CPU and memory usage of each process while it receives no requests. */
export async function watchIdle(
  pids: readonly number[],
  milliseconds: number,
): Promise<readonly IdleUsage[]> {
  const start = performance.now();
  const before = await Promise.all(pids.map(readProcessorSeconds));
  await pause(milliseconds);
  const after = await Promise.all(pids.map(readProcessorSeconds));
  const seconds = (performance.now() - start) / 1_000;
  const bytes = await Promise.all(pids.map(readResidentBytes));
  return bytes.map((residentBytes, index) => ({
    processorShare: ((after[index] ?? 0) - (before[index] ?? 0)) / seconds,
    residentBytes,
  }));
}

async function readMemory(
  pid: number,
  field: 'VmRSS' | 'VmHWM' | 'RssAnon' | 'Pss',
): Promise<number> {
  const text = await readProcess(pid, field === 'Pss' ? 'smaps_rollup' : 'status');
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(text)?.[1]) * 1024;
}

async function readProcess(pid: number, file: 'stat' | 'status' | 'smaps_rollup'): Promise<string> {
  if (process.platform !== 'linux') return '';
  return await readFile(`/proc/${pid}/${file}`, 'utf8');
}
