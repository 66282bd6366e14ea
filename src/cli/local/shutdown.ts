// `mkv local stop` without node names. It returns only when no process writes to the directory any
// more, so that the next command can copy the data or start the cluster again.

import { stat } from 'node:fs/promises';
import { systemCodeOf } from '../../lib/kernel/error-text.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { CliError } from '../exit-codes.ts';
import { askControl } from './control-channel.ts';
import { lockFileOf } from './directory.ts';
import { directoryFlag } from './messages.ts';
import { isAlive, waitForLeftovers } from './run-file.ts';
import { STOP_GRACE_MS } from './supervisor.ts';

const POLL_MS = 30;
/** Nodes are killed after the grace period. The second half leaves time for them to exit. */
const STOP_MS_MAX = 2 * STOP_GRACE_MS;

/** Undefined if no cluster runs there. Throws a CliError if it does not stop in 20 seconds. */
export async function stopCluster(
  directory: string,
  { force }: { readonly force: boolean },
): Promise<JsonObject | undefined> {
  const response = await askControl(directory, { command: 'shutdown', force });
  if (response === undefined) return undefined;
  const supervisorPid = Number(response['supervisorPid']);
  const deadline = performance.now() + STOP_MS_MAX;
  while (await isSupervised(directory, supervisorPid)) {
    if (performance.now() >= deadline) throw stillThere(directory, `pid ${supervisorPid}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  // Nodes remain only if the supervisor was killed in the meantime.
  const left = await waitForLeftovers(directory, () => {});
  if (left.length > 0) throw stillThere(directory, left.join(', '));
  return { message: `The local cluster is stopped. Its data stays in ${directory}` };
}

/** The supervisor releases its lock last, after all nodes have exited. */
async function isSupervised(directory: string, supervisorPid: number): Promise<boolean> {
  if (!isAlive(supervisorPid)) return false;
  try {
    await stat(lockFileOf(directory));
    return true;
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return false;
    throw error;
  }
}

function stillThere(directory: string, who: string): CliError {
  return new CliError(
    'failed',
    `The local cluster in ${directory} is still stopping (${who}): do not copy its data yet, and run ` +
      `\`npx mkv local stop --force${directoryFlag(directory)}\` to kill it`,
  );
}
