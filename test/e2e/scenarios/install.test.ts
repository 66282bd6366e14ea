// The first steps of a new user: test the Helm release and create the smallest cluster. It
// has TLS here, because most other scenarios use plain text.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import { until } from '../../harness/until.ts';
import { OPERATOR_NAMESPACE, RELEASE } from '../chart.ts';
import { run } from '../command.ts';
import { apply, kubectl, readText } from '../kubernetes.ts';
import { seconds } from '../load.ts';

const EXAMPLE = fileURLToPath(new URL('../../../deploy/examples/small.yaml', import.meta.url));
const NAMESPACE = 'first-steps';
const READY_MS = 300_000;

test('helm test passes', async () => {
  await run(['helm', 'test', RELEASE, '--namespace', OPERATOR_NAMESPACE]);
});

test('the smallest cluster with TLS becomes ready, authenticates and serves the console', async (context) => {
  await kubectl('create', 'namespace', NAMESPACE);
  try {
    const start = performance.now();
    const example = parse(await readFile(EXAMPLE, 'utf8'));
    const metadata = { ...example.metadata, namespace: NAMESPACE };
    await apply({ ...example, metadata, spec: { ...example.spec, tls: {} } });
    const wait = ['wait', 'mkv', '--all', '--for=condition=Ready', `--timeout=${READY_MS}ms`];
    await kubectl(...wait, '--namespace', NAMESPACE);
    const tookMs = performance.now() - start;
    context.diagnostic(`ready ${seconds(tookMs)} after kubectl apply`);
    const service = `/api/v1/namespaces/${NAMESPACE}/services/https:demo:http/proxy`;
    await until({ what: 'the Service serves the console', withinMs: READY_MS }, async () =>
      (await readText(`${service}/console/console.js`)).includes('MatrixKV') ? '' : 'the script',
    );
    await assert.rejects(readText(`${service}/v1/cluster`), /returned 401/);
    const grant = ['mkv', 'user', 'add', '--service-account', 'shop/app', '--read', 'shop/'];
    await kubectl('exec', '--namespace', NAMESPACE, 'demo-prophet-0', '--', ...grant);
  } finally {
    await kubectl('delete', 'namespace', NAMESPACE, '--timeout=120s');
  }
});
