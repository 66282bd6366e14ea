// DIR/run.json lists the process ids of the current run. The next run reads it to wait for nodes
// that outlive a killed supervisor, and users read it to find a process.

import { readFile } from 'node:fs/promises';
import { numberIn, objectIn, parseObject } from '../../lib/kernel/json-reader.ts';
import { writeAtomically } from './cluster-file.ts';
import { runFileOf } from './directory.ts';

const POLL_MS = 50;
const LEFTOVER_WAIT_MS_MAX = 10_000;

export interface RunState {
  readonly supervisorPid: number;
  /** The process id of each running node, by name. */
  readonly nodes: Readonly<Record<string, number>>;
}

/** The file is advisory, so a full disk must not stop running nodes. Never rejects. */
export function writeRunState(directory: string, state: RunState): Promise<void> {
  const text = `${JSON.stringify(state, undefined, 2)}\n`;
  return writeAtomically(runFileOf(directory), text).catch(() => {});
}

export async function readRunState(directory: string): Promise<RunState | undefined> {
  try {
    const json = parseObject(await readFile(runFileOf(directory), 'utf8'));
    const nodes = objectIn(json, 'nodes');
    return {
      supervisorPid: numberIn(json, 'supervisorPid'),
      nodes: Object.fromEntries(Object.keys(nodes).map((name) => [name, numberIn(nodes, name)])),
    };
  } catch {
    return undefined; // The file is advisory, so a missing or invalid one is ignored.
  }
}

/**
 * Waits for the nodes of a dead supervisor, which shut down by themselves. Returns the names of
 * those that are still running after the timeout.
 */
export async function waitForLeftovers(
  directory: string,
  onWait: (names: readonly string[]) => void,
): Promise<readonly string[]> {
  const state = await readRunState(directory);
  if (state === undefined) return [];
  const findAlive = (): string[] =>
    Object.entries(state.nodes).flatMap(([name, pid]) => (isAlive(pid) ? [name] : []));
  const deadline = performance.now() + LEFTOVER_WAIT_MS_MAX;
  let alive = findAlive();
  if (alive.length > 0) onWait(alive);
  while (alive.length > 0 && performance.now() < deadline) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    alive = findAlive();
  }
  return alive;
}

/** Whether a process of this user has the id. The id may have been reused. */
export function isAlive(pid: number): boolean {
  if (pid <= 0) return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false; // ESRCH: exited. EPERM: the process belongs to another user.
  }
}
