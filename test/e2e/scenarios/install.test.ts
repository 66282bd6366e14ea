// The first steps of a new user: test the Helm release and create the smallest cluster.

import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { until } from '../../process/until.ts';
import { OPERATOR_NAMESPACE, RELEASE } from '../chart.ts';
import { run } from '../command.ts';
import { kubectl, readText } from '../kubernetes.ts';
import { seconds } from '../load.ts';

const EXAMPLE = fileURLToPath(new URL('../../../deploy/examples/small.yaml', import.meta.url));
const NAMESPACE = 'first-steps';
const READY_MS = 300_000;

test('helm test passes', async () => {
  await run(['helm', 'test', RELEASE, '--namespace', OPERATOR_NAMESPACE]);
});

test('the smallest cluster becomes ready and serves the console', async (context) => {
  await kubectl('create', 'namespace', NAMESPACE);
  try {
    const start = performance.now();
    await kubectl('apply', '--namespace', NAMESPACE, '-f', EXAMPLE);
    const wait = ['wait', 'mkv', '--all', '--for=condition=Ready', `--timeout=${READY_MS}ms`];
    await kubectl(...wait, '--namespace', NAMESPACE);
    const tookMs = performance.now() - start;
    context.diagnostic(`ready ${seconds(tookMs)} after kubectl apply`);
    const folder = `/api/v1/namespaces/${NAMESPACE}/services/demo:http/proxy/console`;
    await until({ what: 'the Service serves the console', withinMs: READY_MS }, async () =>
      (await readText(`${folder}/console.js`)).includes('MatrixKV') ? '' : 'the script',
    );
  } finally {
    await kubectl('delete', 'namespace', NAMESPACE, '--timeout=120s');
  }
});
