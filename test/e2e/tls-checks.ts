// Checks of the shared cluster while it requires TLS and authentication.

import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { must } from '../../src/lib/kernel/assert.ts';
import { template } from '../deploy/chart/rendered-chart.ts';
import {
  jobsOf,
  type PodJob,
  type PodMonitor,
  podMonitorJobs,
} from '../deploy/chart/scrape-configs.ts';
import { nameOf } from './chart.ts';
import { run } from './command.ts';
import { mkv, NAME, NAMESPACE, untilTrue } from './database.ts';
import {
  apply,
  exists,
  kubectl,
  look,
  type Pod,
  readConfigMap,
  readSecret,
  readText,
} from './kubernetes.ts';
import { getFrom } from './port-forward.ts';
import { readSession } from './session.ts';

const AUDIENCE = `matrixkv/${NAME}.${NAMESPACE}`;
export const ACCESS = { serviceAccount: 'load', audience: AUDIENCE, trust: `${NAME}-trust` };
export const GUIDE = new URL('../../docs/operate/kubernetes-security.md', import.meta.url);
const CORE = `/api/v1/namespaces/${NAMESPACE}`;
const POD_MONITORS = 'podmonitors.monitoring.coreos.com';
const WAIT_MS = 90_000;

export async function readTrust(): Promise<string> {
  const files = await readConfigMap(`${NAME}-trust`, NAMESPACE);
  return must(files['ca.crt'], 'The ConfigMap has ca.crt');
}

/** From the Secret that the operator creates for a MatrixKVKeyspace. */
export async function readEtcdCredentials(
  keyspace: string,
  namespace = NAMESPACE,
): Promise<{ readonly ca: string; readonly cert: string; readonly key: string }> {
  const secret = await readSecret(`${keyspace}-etcd`, namespace);
  const { 'ca.crt': ca = '', 'tls.crt': cert = '', 'tls.key': key = '' } = secret;
  return { ca, cert, key };
}

/** Lets a `LoadPod` with `ACCESS` use the cluster. */
export async function authorizeLoad(): Promise<void> {
  if (await exists(`${CORE}/serviceaccounts/${ACCESS.serviceAccount}`)) return;
  const prefixes = ['marker/', 'mkv-verify/'].flatMap((key) => ['--read', key, '--write', key]);
  await mkv('user', 'add', '--service-account', `${NAMESPACE}/load`, '--monitor', ...prefixes);
  await kubectl('create', 'serviceaccount', ACCESS.serviceAccount, '-n', NAMESPACE);
}

/** Runs the commands and the pod under "Give an application access", except for the image. */
export async function followGuide(): Promise<void> {
  const guide = await readFile(GUIDE, 'utf8');
  const [, commands = '', manifest = ''] =
    /^## Give an application access$.*?^```sh\n(.*?)^```.*?^```yaml\n(.*?)^```/ms.exec(guide) ?? [];
  await run(['sh', '-ec', commands]);
  const pod = parse(manifest);
  pod.spec.containers[0].image = nameOf(readSession().image);
  await apply(pod);
  assert.equal(await logOfFinished(`${CORE}/pods/${pod.metadata.name}`), 'hello\n');
}

/** Needs the user and the key of `followGuide`, and deletes that user. */
export async function checkRejections(): Promise<void> {
  const tokenOf = async (account: string, audience = AUDIENCE): Promise<string> =>
    (await kubectl('create', 'token', account, '-n', NAMESPACE, '--audience', audience)).trim();
  const [path, ca, token] = ['/v1/kv/shop/greeting', await readTrust(), await tokenOf('shop')];
  const cases = [
    [{ path, ca, token }, /^200 hello$/],
    [{ path }, /^400 .*accepts only TLS/s],
    [{ path, ca }, /^401 .*UNAUTHENTICATED/s],
    [{ path, ca, token: await tokenOf('shop', 'another') }, /^401 .*audience/s],
    [{ path, ca, token: await tokenOf('default') }, /^40[13] .*serviceaccount:kv:default/s],
    [{ path: '/v1/kv/marker/1', ca, token }, /^403 .*PERMISSION_DENIED/s],
    [{ path: '/metrics', ca, token }, /^403 .*monitor/s],
  ] as const;
  for (const [request, expected] of cases) {
    const { status, body } = await getFrom(`${NAME}-data-0`, request);
    assert.match(`${status} ${body}`, expected);
  }
  await mkv('user', 'delete', '--service-account', `${NAMESPACE}/shop`);
  const { status, body } = await getFrom(`${NAME}-data-0`, { path, ca, token });
  assert.match(`${status} ${body}`, /^40[13] .*serviceaccount:kv:shop/s);
}

/** Runs the objects of `helm test` for the shared cluster, without upgrading the release. */
export async function runChartTest(): Promise<void> {
  const { repository, version } = readSession().image;
  const values = `watchNamespaces={${NAMESPACE}},test.cluster=${NAME},image.repository=${repository},image.tag=${version}`;
  const only = ['--show-only', 'templates/tests/install-check.yaml'];
  const input = await template(...only, '--set', values);
  await run(['kubectl', 'create', '-f', '-'], { input });
  try {
    const pod = '/api/v1/namespaces/matrixkv-system/pods/matrixkv-operator-test';
    assert.match(await logOfFinished(pod), /ok: read the metrics/);
  } finally {
    await run(['kubectl', 'delete', '-f', '-'], { input });
  }
}

/**
 * The operator creates a PodMonitor only if its kind exists. Unless the Prometheus Operator is
 * installed, this defines the kind without a schema until `undo` runs.
 */
export async function definePodMonitors(undo: AsyncDisposableStack): Promise<void> {
  const apiVersion = 'apiextensions.k8s.io/v1';
  if (await exists(`/apis/${apiVersion}/customresourcedefinitions/${POD_MONITORS}`)) return;
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  await apply({
    apiVersion,
    kind: 'CustomResourceDefinition',
    metadata: { name: POD_MONITORS },
    spec: {
      group: 'monitoring.coreos.com',
      scope: 'Namespaced',
      names: { kind: 'PodMonitor', plural: 'podmonitors' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  });
  undo.defer(async () => {
    await kubectl('delete', 'crd', POD_MONITORS);
  });
}

/** Translates the PodMonitors of the operator and of the chart. See `jobsOf` for `mounts`. */
export async function readScrapeJobs(mounts: string): Promise<readonly PodJob[]> {
  const path = `/apis/monitoring.coreos.com/v1/namespaces/${NAMESPACE}/podmonitors/${NAME}-nodes`;
  await untilTrue('the operator has discovered the kind, and created its PodMonitor', {
    withinMs: 2 * WAIT_MS,
    problem: async () => ((await exists(path)) ? '' : path),
  });
  const monitor = await look<PodMonitor>(path);
  return [...jobsOf(monitor, mounts), ...(await podMonitorJobs())];
}

/** Writes the files that Prometheus mounts into the directory `mounts`. */
export async function writeMonitorFiles(mounts: string): Promise<void> {
  const objects = {
    [`${NAME}-trust`]: { 'ca.crt': await readTrust() },
    [`${NAME}-monitor`]: await readSecret(`${NAME}-monitor`, NAMESPACE),
  };
  for (const [name, files] of Object.entries(objects)) {
    await mkdir(join(mounts, name));
    for (const [key, text] of Object.entries(files)) await writeFile(join(mounts, name, key), text);
  }
}

async function logOfFinished(path: string): Promise<string> {
  await untilTrue(`${path} ends`, {
    withinMs: WAIT_MS,
    problem: async () => {
      const { phase } = (await look<Pod>(path)).status;
      return phase === 'Succeeded' || phase === 'Failed'
        ? ''
        : `${phase}: ${await readText(`${path}/log`)}`;
    },
  });
  return await readText(`${path}/log`);
}
