// The directory of a run, which holds data, logs and an owner file. If a run is killed before it
// can clean up, the next run finds the directory and removes its files and its paused processes,
// which cannot notice that their parent has exited. Active runs and all other files are left alone.

import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { numberIn, parseObject, stringIn } from '../../src/lib/kernel/json-reader.ts';
import { kill } from '../harness/started-processes.ts';

const PREFIX = 'matrixkv-chaos-';
const OWNER = 'owner.json';

export async function makeRunDirectory(parent = tmpdir()): Promise<string> {
  const directory = join(parent, `${PREFIX}${randomBytes(4).toString('hex')}`);
  await mkdir(directory, { mode: 0o700 });
  const owner = { pid: process.pid, started: await startOf(process.pid) };
  await writeFile(join(directory, OWNER), JSON.stringify(owner));
  return directory;
}

/** Removes the owner file, so that the directory stays until the user deletes it. */
export async function keepRunDirectory(directory: string): Promise<void> {
  await endProcessesOf(directory);
  await rm(join(directory, OWNER), { force: true });
}

export async function removeRunDirectory(directory: string): Promise<void> {
  await endProcessesOf(directory);
  await rm(directory, { recursive: true, force: true });
}

/** Removes the directories of runs whose process has exited, and returns their paths. */
export async function removeLeftovers(parent = tmpdir()): Promise<readonly string[]> {
  const removed: string[] = [];
  for (const name of await readdir(parent)) {
    const directory = join(parent, name);
    if (!name.startsWith(PREFIX) || !(await isOrphaned(directory))) continue;
    await removeRunDirectory(directory);
    removed.push(directory);
  }
  return removed;
}

/** Also false for a directory that was kept, or that belongs to another user. */
async function isOrphaned(directory: string): Promise<boolean> {
  try {
    const owner = parseObject(await readFile(join(directory, OWNER), 'utf8'));
    // Process ids are reused, but the pair of id and start time is unique.
    return (await startOf(numberIn(owner, 'pid'))) !== stringIn(owner, 'started');
  } catch {
    return false; // The owner file is missing or unreadable.
  }
}

/** Identifies nodes by the data directory on their command line, which no other process has. */
async function endProcessesOf(directory: string): Promise<void> {
  const names = await readdir('/proc').catch((): string[] => []);
  for (const pid of names.filter((name) => /^\d+$/.test(name)).map(Number)) {
    const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
    const isNode = command.split('\0').some((part) => part.startsWith(`${directory}/node`));
    if (isNode && pid !== process.pid) kill(pid, 'SIGKILL');
  }
}

/** Returns a process's start time from /proc, or '' if the process or /proc does not exist. */
async function startOf(pid: number): Promise<string> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  // The name is in parentheses and may contain any character, so count fields after it.
  return stat.slice(stat.lastIndexOf(')')).split(' ')[20] ?? '';
}
