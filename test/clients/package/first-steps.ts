// A new user's first steps with the installed package: `mkv local`, programs that use the client
// library and the adapters, and `mkv get`.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mustRun } from '../../chaos/tools.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { startCommand } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import { runAdapterPrograms } from './adapter-programs.ts';

const START_MS_MAX = 60_000;

const PROGRAM = `
import { connect } from 'matrixkv/client';
const kv = await connect({ endpoints: [process.argv[2]] });
await kv.put('greeting', 'hello');
console.log((await kv.get('greeting')).text);
await kv.close();
`;

export interface FirstSteps {
  /** The output of the cluster until it was ready, followed by that of the clients. */
  readonly local: string;
  readonly client: string;
  readonly get: string;
}

/** `project` has the package and its peers, and temporarily holds a single-node cluster. */
export async function takeFirstSteps(project: string): Promise<FirstSteps> {
  const node = process.execPath;
  const mkv = join(project, 'node_modules', '.bin', 'mkv');
  const port = await findFreePorts(1);
  const address = `127.0.0.1:${port}`;
  const program = join(project, 'first-steps.mjs');
  await writeFile(program, PROGRAM);
  const place = ['--dir', join(project, `cluster-${port}`), '--port', String(port)];
  const cluster = startCommand([node, mkv, 'local', '--nodes', '1', ...place]);
  try {
    await until({ what: 'the cluster is ready', withinMs: START_MS_MAX }, () => {
      if (!cluster.isRunning()) return 'a cluster that runs';
      return cluster.output().includes('Ctrl-C stops the cluster') ? '' : 'its start message';
    });
    const client = await mustRun([node, program, address]);
    const get = await mustRun([node, mkv, 'get', 'greeting', '--endpoint', address]);
    await runAdapterPrograms({ project, address, node: [node] });
    return { local: cluster.output(), client, get };
  } catch (error) {
    throw new Error(`The first steps failed. The cluster printed:\n${cluster.output()}`, {
      cause: error,
    });
  } finally {
    cluster.signal('SIGINT');
    await cluster.ended;
  }
}
