// Checks that the ports of a local cluster are free before any node starts, because an early error
// is clearer than a node that fails later.

import { createServer } from 'node:net';
import { CliError } from '../exit-codes.ts';
import { CLUSTER_DEFAULTS, type LocalCluster } from './cluster-file.ts';

export const LOCAL_HOST = '127.0.0.1';

/** The port that etcd's clients dial by default. */
export const ETCD_PORT = 2379;

/** The node that also listens on `ETCD_PORT`, or the reason why none does. */
export type EtcdPort = { readonly node: string } | 'taken' | 'unwanted';

/** Only a cluster on the default ports uses `ETCD_PORT`, so that a second one never takes it. */
export async function planEtcdPort(
  { nodes: [first] }: LocalCluster,
  probe: typeof tryPort = tryPort,
): Promise<EtcdPort> {
  if (first?.httpPort !== CLUSTER_DEFAULTS.port) return 'unwanted';
  return (await probe(ETCD_PORT)) === undefined ? { node: first.name } : 'taken';
}

export async function checkPorts(cluster: LocalCluster): Promise<void> {
  const uses = cluster.nodes.flatMap(({ name, httpPort, peerPort }) => [
    { port: httpPort, use: `client port of ${name}` },
    { port: peerPort, use: `peer port of ${name}` },
  ]);
  const problems = await Promise.all(uses.map(({ port }) => tryPort(port)));
  const at = problems.findIndex((problem) => problem !== undefined);
  const use = uses[at];
  if (use === undefined) return;
  const what =
    problems[at] === 'EADDRINUSE'
      ? 'is in use by another program'
      : `cannot be used (${problems[at]})`;
  throw new CliError(
    'failed',
    `Port ${use.port} (${use.use}) ${what}: stop that program, or choose other ports with --port`,
  );
}

/** Returns the error code, or undefined if this process can listen on the port. */
function tryPort(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error) => {
      resolve('code' in error ? String(error.code) : error.message);
    });
    server.listen({ host: LOCAL_HOST, port, exclusive: true }, () => {
      server.close(() => resolve(undefined));
    });
  });
}
