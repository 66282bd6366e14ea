// Memory and processor time of processes, as Linux tells in /proc. Elsewhere all figures are NaN.

import { readFile, writeFile } from 'node:fs/promises';
import { performance } from 'node:perf_hooks';
import { pause } from '../test/process/until.ts';

/** Of the kernel's clock that /proc counts in; 100 on every Linux that is in use. */
const TICKS_PER_SECOND = 100;
/** Fields of /proc/PID/stat behind the name, which may hold spaces: state is the first. */
const USER_TICKS_FIELD = 11;
const SYSTEM_TICKS_FIELD = 12;

export interface IdleUsage {
  /** Of one core: 1 is all of it. */
  readonly processorShare: number;
  readonly residentBytes: number;
}

export async function readResidentBytes(pid: number): Promise<number> {
  return await readMemory(pid, 'VmRSS');
}

/** Without files that are mapped into memory, as a database does with what it reads. */
export async function readOwnBytes(pid: number): Promise<number> {
  return await readMemory(pid, 'RssAnon');
}

/** The highest resident size since the process began, or since `resetPeakBytes`. */
export async function readPeakBytes(pid: number): Promise<number> {
  return await readMemory(pid, 'VmHWM');
}

export async function resetPeakBytes(pid: number): Promise<void> {
  if (process.platform === 'linux') await writeFile(`/proc/${pid}/clear_refs`, '5');
}

/** Since the process began, in all its threads. */
export async function readProcessorSeconds(pid: number): Promise<number> {
  const stat = await readProcess(pid, 'stat');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = Number(fields[USER_TICKS_FIELD]) + Number(fields[SYSTEM_TICKS_FIELD]);
  return ticks / TICKS_PER_SECOND;
}

/** What each process takes while nobody asks anything of it. */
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

async function readMemory(pid: number, field: 'VmRSS' | 'VmHWM' | 'RssAnon'): Promise<number> {
  const status = await readProcess(pid, 'status');
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1]) * 1024;
}

async function readProcess(pid: number, file: 'stat' | 'status'): Promise<string> {
  if (process.platform !== 'linux') return '';
  return await readFile(`/proc/${pid}/${file}`, 'utf8');
}
