// Saves diagnostics of a failure before the clean-up: objects, events, and the logs of all our
// pods, including those of the previous container after a restart.

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from './command.ts';
import { say } from './progress.ts';

const KINDS =
  'nodes,pods,statefulsets,services,pvc,pv,pdb,configmaps,leases,deployments,cronjobs,jobs,matrixkv';

export async function saveEvidence(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  await Promise.all([
    save(directory, 'objects.yaml', ['get', KINDS, '-A', '-o', 'yaml']),
    save(directory, 'overview.txt', ['get', KINDS, '-A', '-o', 'wide']),
    save(directory, 'events.txt', ['get', 'events', '-A', '--sort-by=.lastTimestamp']),
    save(directory, 'descriptions.txt', ['describe', 'pods,mkv', '-A']),
  ]);
  const columns = '--output=custom-columns=:.metadata.namespace,:.metadata.name';
  const pods = (await ask(['get', 'pods', '-A', '--no-headers', columns])).trim().split('\n');
  for (const pod of pods) {
    const [namespace = '', name = ''] = pod.split(/\s+/);
    if (name === '' || namespace.startsWith('kube-') || namespace === 'local-path-storage')
      continue;
    const logs = ['logs', '-n', namespace, name, '--all-containers', '--prefix', '--timestamps'];
    await save(directory, `${namespace}-${name}.log`, logs);
    await save(directory, `${namespace}-${name}.before.log`, [...logs, '--previous']);
  }
  say(`Diagnostics are saved in ${directory}`);
}

async function save(directory: string, file: string, args: readonly string[]): Promise<void> {
  const text = await ask(args);
  if (text !== '') await writeFile(join(directory, file), text);
}

/** Ignores errors, because an unhealthy cluster may fail some requests. */
async function ask(args: readonly string[]): Promise<string> {
  return await run(['kubectl', '--request-timeout=20s', ...args]).catch(() => '');
}
