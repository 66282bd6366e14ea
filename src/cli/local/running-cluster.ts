// Finds the endpoints of the local cluster that runs in a directory, so that commands need no
// --endpoint, whichever ports it uses.

import { readCluster } from './cluster-file.ts';
import { isRunning } from './control-channel.ts';
import { httpAddressOf } from './readiness.ts';

/** Returns one address per node, or undefined if no cluster is running there. */
export async function endpointsIn(directory: string): Promise<readonly string[] | undefined> {
  if (!(await isRunning(directory))) return undefined;
  return (await readCluster(directory))?.nodes.map(httpAddressOf);
}
