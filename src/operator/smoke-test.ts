// A smoke test that runs in a pod: it checks that a cluster becomes ready, stores a key and serves
// metrics. If the test creates the cluster, it deletes the cluster and its volumes afterwards, even
// after a failure.

import { createSecureContext } from 'node:tls';
import { type Clock, sleep } from '../lib/kernel/clock.ts';
import { messageOf } from '../lib/kernel/error-text.ts';
import type { JsonObject } from '../lib/kernel/json-reader.ts';
import { trustOptions } from '../lib/tls/trust-anchors.ts';
import type { MatrixKVCluster } from './cluster/custom-resource.ts';
import { CLIENT_PORT, LABELS } from './cluster/names.ts';
import { secretName, TLS_KEYS, trustName } from './cluster/tls-names.ts';
import type { Fetch } from './database/database-client.ts';
import type { NodeTls } from './database/database-view.ts';
import { KINDS, type KubeClient, KubeError } from './kube/kube-client.ts';
import type { ConfigMap, Secret } from './kube/objects.ts';
import { keyPairIn } from './observe/certificates.ts';

export interface SmokeTest {
  readonly kube: Pick<KubeClient, 'get' | 'list' | 'apply' | 'delete'>;
  readonly clock: Clock;
  readonly namespace: string;
  readonly name: string;
  /** The spec of the cluster to create. If undefined, an existing cluster is used and kept. */
  readonly spec: JsonObject | undefined;
  readonly fetch: Fetch;
  readonly timeoutMs: number;
  /** Aborts the test. The cleanup still runs. */
  readonly signal: AbortSignal;
  readonly log: (text: string) => void;
}

const POLL_MS = 1_000;
/** The timeout of one request, which may reach a node that has just stopped. */
const REQUEST_TIMEOUT_MS = 5_000;
/** The cleanup timeout. PVCs are deleted only after their pods have terminated. */
const REMOVAL_MS = 50_000;
const KEY = '/v1/kv/matrixkv-install-check';

/** Throws an Error that names the step that failed. */
export async function runSmokeTest(test: SmokeTest): Promise<void> {
  if (test.spec === undefined) return await useCluster(test);
  try {
    await useCluster(test);
  } finally {
    await removeCluster(test);
  }
}

async function useCluster(test: SmokeTest): Promise<void> {
  const { namespace, name, spec, clock, timeoutMs, signal } = test;
  const { apiVersion, kind } = KINDS.cluster;
  const until = clock.now() + timeoutMs;
  const step = (what: string, attempt: () => Promise<string>): Promise<void> =>
    retryStep(test, { what, until, signal }, attempt);
  if (spec !== undefined) {
    const object = { apiVersion, kind, metadata: { namespace, name }, spec };
    await step(`create the cluster ${namespace}/${name}`, async () => {
      await test.kube.apply(object);
      return '';
    });
  }
  await step('wait for the cluster to become ready', () => describeNotReady(test));
  const value = `written at ${clock.wallNow()}`;
  await step('write and read a key', async () => {
    await fetchText(test, KEY, { method: 'PUT', body: value });
    const read = await fetchText(test, KEY);
    return read === value ? '' : `read "${read}", expected "${value}"`;
  });
  await step('delete the key', async () => {
    await fetchText(test, KEY, { method: 'DELETE' });
    return '';
  });
  await step('read the metrics', async () => {
    const metrics = await fetchText(test, '/metrics');
    return /^matrixkv_store_leaders /m.test(metrics) ? '' : 'the store metrics are missing';
  });
}

async function describeNotReady({ kube, namespace, name }: SmokeTest): Promise<string> {
  const cluster: MatrixKVCluster | undefined = await kube.get(KINDS.cluster, { namespace, name });
  if (cluster === undefined) return `MatrixKVCluster ${namespace}/${name} does not exist`;
  const ready = cluster.status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready === undefined) return 'no operator has reconciled the cluster yet';
  const isCurrent = ready.observedGeneration === cluster.metadata.generation;
  return ready.status === 'True' && isCurrent ? '' : `${ready.reason}: ${ready.message}`;
}

async function removeCluster(test: SmokeTest): Promise<void> {
  const { kube, clock, namespace, name } = test;
  const labelSelector = `${LABELS.instance}=${name}`;
  // Uses a new signal, because the cleanup must also run after an abort.
  const wait = { until: clock.now() + REMOVAL_MS, signal: new AbortController().signal };
  await retryStep(test, { ...wait, what: 'delete the cluster and its volumes' }, async () => {
    const cluster = await kube.get(KINDS.cluster, { namespace, name });
    const uid = cluster?.metadata.uid;
    if (uid !== undefined) await kube.delete(KINDS.cluster, { namespace, name }, { uid });
    const { items } = await kube.list(KINDS.volumeClaim, { namespace, labelSelector });
    if (items.length > 0) return `PVCs still exist: ${items.map((item) => item.metadata.name)}`;
    return cluster === undefined ? '' : 'the cluster still exists';
  });
}

interface Wait {
  readonly what: string;
  readonly until: number;
  readonly signal: AbortSignal;
}

/**
 * Retries until `attempt` returns ''. Errors are retried too, because DNS, routes and leaders take
 * time to become available.
 */
async function retryStep({ clock, log }: SmokeTest, wait: Wait, attempt: () => Promise<string>) {
  let logged = '';
  for (;;) {
    const missing = await attempt().catch(describeRetryable);
    if (missing === '') return log(`ok: ${wait.what}`);
    if (missing !== logged) log(`...   ${missing}`);
    logged = missing;
    if (wait.signal.aborted) throw new Error(`Aborted while trying to ${wait.what}`);
    if (clock.now() > wait.until) throw new Error(`Timed out trying to ${wait.what}: ${missing}`);
    await sleep(clock, POLL_MS, wait.signal);
  }
}

/** Returns the message of a retryable error. Rethrows a validation error, which is permanent. */
function describeRetryable(error: unknown): string {
  if (error instanceof KubeError && error.reason === 'Invalid') throw error;
  return messageOf(error);
}

async function fetchText(
  test: SmokeTest,
  path: string,
  request: { readonly method: string; readonly body?: string } = { method: 'GET' },
): Promise<string> {
  const tls = await readTls(test);
  const url = `${tls ? 'https' : 'http'}://${test.name}.${test.namespace}.svc:${CLIENT_PORT}${path}`;
  const { status, text } = await test.fetch(url, {
    ...request,
    timeoutMs: REQUEST_TIMEOUT_MS,
    tls,
  });
  if (status >= 300) throw new Error(`${path} responded with HTTP ${status}: ${text.trim()}`);
  return text;
}

/** Returns the operator's credentials, or undefined if the cluster has no TLS. */
async function readTls({ kube, namespace, name }: SmokeTest): Promise<NodeTls | undefined> {
  const cluster: MatrixKVCluster | undefined = await kube.get(KINDS.cluster, { namespace, name });
  const { tls, clusterID: clusterId = '' } = cluster?.status ?? {};
  if (cluster === undefined || tls === undefined || tls.mode === 'Off') return undefined;
  const [trust, secret]: [ConfigMap | undefined, Secret | undefined] = await Promise.all([
    kube.get(KINDS.configMap, { namespace, name: trustName(cluster) }),
    kube.get(KINDS.secret, { namespace, name: secretName(cluster, 'operator') }),
  ]);
  const ca = trust?.data?.[TLS_KEYS.ca];
  if (ca === undefined || secret === undefined) throw new Error('the certificates are missing');
  const secureContext = createSecureContext({ ...trustOptions(ca), ...keyPairIn(secret) });
  return { secureContext, clusterId };
}
