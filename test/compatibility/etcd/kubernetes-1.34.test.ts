import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { startCluster } from './cluster.ts';
import { runStorageTests } from './kubernetes.ts';

/** The Kubernetes of the end-to-end tests. */
const MANIFEST = join(import.meta.dirname, '../../e2e/node-image/kube/go.mod');
const endpoints = await startCluster();

test('a keyspace passes the storage tests of Kubernetes 1.34', async (t) => {
  const requirements = (await readFile(MANIFEST, 'utf8')).replace(/^module .*/, '');
  await runStorageTests(t, { endpoints, version: 'v0.34.4', requirements });
});
