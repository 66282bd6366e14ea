// A local Kubernetes cluster, which `kind` creates from the node image defined in `node-image`.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run, succeeds } from './command.ts';
import { reconnect, startMachine } from './machines.ts';
import { step } from './progress.ts';

/** Raise the revision after a change of the image, so that machines rebuild theirs. */
const NODE_IMAGE = 'localhost/kind-node:v1.34.4-2';
const BUILD = fileURLToPath(new URL('node-image/node-image.sh', import.meta.url));
const CONFIG = fileURLToPath(new URL('cluster.yaml', import.meta.url));
const FIRST_NAME = 'matrixkv-e2e';

/** The build directory of the node image, which also caches its programs. */
export const WORK = process.env['WORK'] ?? '/var/tmp/kind-node';
export const PROGRAMS = join(WORK, 'bin');

export interface KindCluster {
  readonly name: string;
  readonly kubeconfig: string;
}

/** Builds the missing parts. `signal` cancels the build, and the next call resumes it. */
export async function buildNodeImage(signal: AbortSignal): Promise<void> {
  const build = { isShown: true, signal, environment: { WORK, IMAGE: NODE_IMAGE } };
  if (await succeeds(['docker', 'image', 'inspect', NODE_IMAGE])) {
    await run([BUILD, 'programs'], build);
    return;
  }
  await step('Building the node image (20 minutes the first time)', () => run([BUILD], build));
}

export async function createCluster(signal: AbortSignal): Promise<KindCluster> {
  const taken = await clusterNames();
  let name = FIRST_NAME;
  for (let number = 2; taken.includes(name); number += 1) name = `${FIRST_NAME}-${number}`;
  const cluster = clusterOf(name);
  const { kubeconfig } = cluster;
  await step(`Creating the cluster ${name}`, async () => {
    const flags = ['--image', NODE_IMAGE, '--config', CONFIG, '--kubeconfig', kubeconfig];
    try {
      const create = ['kind', 'create', 'cluster', '--name', name, ...flags, '--wait', '120s'];
      await run(create, { signal });
      // kind waits only for the control plane.
      const wait = ['kubectl', '--kubeconfig', kubeconfig, 'wait', '--for=condition=Ready'];
      await run([...wait, 'node', '--all', '--timeout=120s'], { signal });
      await run([...wait, 'pod', '-A', '--all', '--timeout=120s'], { signal });
    } catch (error) {
      await deleteCluster(cluster);
      throw error;
    }
  });
  return cluster;
}

/** Finds a cluster left by `--keep`, and restores any Nodes that a failed run left down. */
export async function findCluster(name: string): Promise<KindCluster> {
  const names = await clusterNames();
  if (!names.includes(name)) {
    throw new Error(`Cluster ${name} does not exist; available: ${names.join(', ') || 'none'}`);
  }
  for (const machine of await machinesOf(name)) {
    await startMachine(machine);
    await reconnect(machine).catch(() => {}); // The Node was not partitioned.
  }
  return clusterOf(name);
}

export async function deleteCluster({ name, kubeconfig }: KindCluster): Promise<void> {
  await step(`Deleting the cluster ${name}`, () =>
    run(['kind', 'delete', 'cluster', '--name', name, '--kubeconfig', kubeconfig]),
  );
  await run(['rm', '-f', kubeconfig]);
}

/** Loads images only into the workers, because none of our pods run on the control plane. */
export async function loadImages({ name }: KindCluster, images: readonly string[]): Promise<void> {
  const workers = (await machinesOf(name)).filter((node) => !node.endsWith('control-plane'));
  await step(`Loading ${images.join(' and ')} into ${workers.length} workers`, () =>
    run(['kind', 'load', 'docker-image', ...images, '--name', name, '--nodes', workers.join(',')]),
  );
}

function clusterOf(name: string): KindCluster {
  return { name, kubeconfig: join(WORK, `${name}.kubeconfig`) };
}

async function machinesOf(name: string): Promise<readonly string[]> {
  return (await run(['kind', 'get', 'nodes', '--name', name])).trim().split('\n');
}

async function clusterNames(): Promise<readonly string[]> {
  return (await run(['kind', 'get', 'clusters'])).split('\n').filter((name) => name !== '');
}
