// Finds the local cluster that runs in a directory, so that commands need neither --endpoint nor
// --tls-dir, whichever ports it uses.

import { readCluster } from './cluster-file.ts';
import { isRunning } from './control-channel.ts';
import { httpAddressOf } from './readiness.ts';

/** Returns one address per node, or undefined if no cluster is running there. */
export async function endpointsIn(directory: string): Promise<readonly string[] | undefined> {
  if (!(await isRunning(directory))) return undefined;
  const cluster = await readCluster(directory);
  return cluster?.nodes.map((node) => httpAddressOf(node, cluster.isTls));
}
