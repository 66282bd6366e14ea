// Runs the commands of docs/get-started/control-planes.md, after the installation of the operator.

import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { findFreePorts } from '../../harness/free-ports.ts';
import { run } from '../command.ts';
import { kubectl } from '../kubernetes.ts';
import { seconds, withEvidence } from '../load.ts';

const PAGE = new URL('../../../docs/get-started/control-planes.md', import.meta.url);
const DEPLOY = fileURLToPath(new URL('../../../deploy', import.meta.url));
const NAMESPACE = 'get-started';

test('two control planes are started, and one is restored, filled up and offboarded', (context) =>
  withEvidence(context, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'matrixkv-get-started-'));
    await symlink(DEPLOY, join(folder.path, 'deploy'));
    const environment = { KUBECONFIG: join(folder.path, 'kubeconfig') };
    await writeFile(environment.KUBECONFIG, await kubectl('config', 'view', '--flatten'));
    await kubectl('create', 'namespace', NAMESPACE);
    const script = [
      'trap "kill \\$(jobs -p) 2> /dev/null || true" EXIT',
      `kubectl config set-context --current --namespace ${NAMESPACE}`,
      await readCommands(),
    ].join('\n');

    const start = performance.now();
    const output = await run(['bash', '-ec', script], { directory: folder.path, environment });
    context.diagnostic(`the page takes ${seconds(performance.now() - start)}`);

    assert.match(output, /^NAME .*\napples .*\nNAME .*\nberries .*\n/m);
    assert.match(output, /red-1 condition met\nNAME .*\napples /);
    assert.match(output, /^red is full\nconfigmap\/plums created$/m);
    assert.match(output, /"red" deleted.*\nNAME .*\nberries /);
    await kubectl('delete', 'namespace', NAMESPACE, '--timeout=120s');
  }));

async function readCommands(): Promise<string> {
  const blocks = (await readFile(PAGE, 'utf8')).matchAll(/^```sh\n(.*?)^```/gms);
  const [, ...afterInstallation] = [...blocks].map(([, commands]) => commands);
  const port = await findFreePorts(2);
  return afterInstallation
    .join('')
    .replaceAll('6441', `${port}`)
    .replaceAll('6442', `${port + 1}`);
}
