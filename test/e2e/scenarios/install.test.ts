// The first steps of a new user: test the Helm release and create the smallest cluster.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { TOKEN_PREFIX } from '../../../src/lib/auth/policy.ts';
import { until } from '../../harness/until.ts';
import { OPERATOR_NAMESPACE, RELEASE } from '../chart.ts';
import { run } from '../command.ts';
import { kubectl, readText } from '../kubernetes.ts';
import { seconds } from '../load.ts';

const EXAMPLE = fileURLToPath(new URL('../../../deploy/examples/small.yaml', import.meta.url));
const PAGE = new URL('../../../docs/get-started/kubernetes.md', import.meta.url);
const NAMESPACE = 'first-steps';
const READY_MS = 300_000;

test('helm test passes', async () => {
  await run(['helm', 'test', RELEASE, '--namespace', OPERATOR_NAMESPACE]);
});

test('the smallest cluster becomes ready, authenticates and serves the console', async (context) => {
  await kubectl('create', 'namespace', NAMESPACE);
  try {
    const start = performance.now();
    await kubectl('apply', '--namespace', NAMESPACE, '-f', EXAMPLE);
    const wait = ['wait', 'mkv', '--all', '--for=condition=Ready', `--timeout=${READY_MS}ms`];
    await kubectl(...wait, '--namespace', NAMESPACE);
    const tookMs = performance.now() - start;
    context.diagnostic(`ready ${seconds(tookMs)} after kubectl apply`);
    const service = `/api/v1/namespaces/${NAMESPACE}/services/https:demo:http/proxy`;
    await until({ what: 'the Service serves the console', withinMs: READY_MS }, async () =>
      (await readText(`${service}/console/console.js`)).includes('MatrixKV') ? '' : 'the script',
    );
    await assert.rejects(readText(`${service}/v1/cluster`), /returned 401/);
    const commands = (await readFile(PAGE, 'utf8')).match(/^kubectl exec .*$/gm) ?? [];
    const script = commands.join('\n').replaceAll('kubectl', `kubectl -n ${NAMESPACE}`);
    assert.match(
      await run(['sh', '-ec', script]),
      new RegExp(`^hello.*^${TOKEN_PREFIX}\\S+$`, 'ms'),
    );
  } finally {
    await kubectl('delete', 'namespace', NAMESPACE, '--timeout=120s');
  }
});
