// A second Kubernetes control plane, whose kube-apiserver stores its objects in a keyspace. It and
// its controller manager run as pods beside the shared cluster, and so does their load.

import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { parse } from 'yaml';
import { must } from '../../src/lib/kernel/assert.ts';
import { TestAuthority } from '../../src/lib/tls/testing/test-authority.ts';
import { nameOf } from './chart.ts';
import { NAMESPACE, untilTrue } from './database.ts';
import { apply, isReady, kubectl, look, type Pod, readText } from './kubernetes.ts';
import type { ObjectLoadReport } from './object-load.ts';
import { readSession } from './session.ts';

const GUIDE = new URL('../../docs/operate/kubernetes-keyspaces.md', import.meta.url);
const PROGRAM = new URL('object-load.ts', import.meta.url);
/** The Nodes of the local cluster have the images of this version. */
const VERSION = 'v1.34.4';
const PODS = `/api/v1/namespaces/${NAMESPACE}/pods`;
/** The name of the Service, and of the Secret with the control plane's own files. */
const HOSTED = 'hosted';
const FILES = '/hosted';
const SERVER = `https://${HOSTED}:6443`;
const WAIT_MS = 240_000;

interface PodSpec {
  readonly containers: readonly [{ readonly name: string; readonly [field: string]: unknown }];
  readonly volumes?: readonly object[];
  readonly restartPolicy?: string;
}

export async function startControlPlane(): Promise<void> {
  const metadata = { name: HOSTED, namespace: NAMESPACE };
  await apply({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: await filesOf() });
  const spec = { selector: { app: 'kube-apiserver' }, ports: [{ port: 6443 }] };
  await apply({ apiVersion: 'v1', kind: 'Service', metadata, spec });
  await startPod(await apiServerOf());
  const name = 'kube-controller-manager';
  const command = [name, `--kubeconfig=${FILES}/kubeconfig`, '--secure-port=0'];
  await startPod({ containers: [{ name, command, image: `registry.k8s.io/${name}:${VERSION}` }] });
}

export async function startLoad(): Promise<void> {
  const container = {
    name: 'load',
    image: nameOf(readSession().image),
    command: ['node', `${FILES}/load.mts`, SERVER, `${FILES}/token`],
    env: [{ name: 'NODE_EXTRA_CA_CERTS', value: `${FILES}/ca.crt` }],
  };
  await startPod({ containers: [container], restartPolicy: 'Never' });
}

/** Waits until the controllers have scaled the Deployment three more times. */
export async function untilScaled(): Promise<void> {
  const count = async (): Promise<number> => (await readLog()).match(/^Scaled/gm)?.length ?? 0;
  const wanted = (await count()) + 3;
  await untilTrue('the Deployment scales', {
    withinMs: WAIT_MS,
    problem: async () =>
      (await count()) >= wanted ? '' : (await readLog()).slice(-500) || 'a log',
  });
}

export async function finishLoad(): Promise<ObjectLoadReport> {
  const stop = ['node', '--eval', 'process.kill(1, "SIGTERM")'];
  await kubectl('exec', 'load', '-n', NAMESPACE, '--', ...stop);
  const find = async (): Promise<string> => /^\{.*\}$/m.exec(await readLog())?.[0] ?? '';
  await untilTrue('the load ends', {
    withinMs: WAIT_MS,
    problem: async () => ((await find()) === '' ? 'its report' : ''),
  });
  return JSON.parse(await find());
}

export async function restartsOf(pod: string): Promise<number | undefined> {
  return (await look<Pod>(`${PODS}/${pod}`)).status.containerStatuses?.[0]?.restartCount;
}

function readLog(): Promise<string> {
  return readText(`${PODS}/load/log`);
}

/** It mounts the keyspace's Secret exactly as the guide shows. */
async function apiServerOf(): Promise<PodSpec> {
  const guide = await readFile(GUIDE, 'utf8');
  const text = /^## Connect a kube-apiserver$.*?^```yaml\n(.*?)^```/ms.exec(guide)?.[1];
  const { containers, volumes } = parse(must(text, 'The guide shows the pod'));
  const command = [
    'kube-apiserver',
    `--tls-cert-file=${FILES}/tls.crt`,
    `--tls-private-key-file=${FILES}/tls.key`,
    `--token-auth-file=${FILES}/tokens.csv`,
    '--authorization-mode=RBAC',
    `--service-account-issuer=${SERVER}`,
    `--service-account-key-file=${FILES}/accounts.key`,
    `--service-account-signing-key-file=${FILES}/accounts.key`,
    '--service-cluster-ip-range=10.97.0.0/16',
    '--watch-cache-sizes=secrets#0',
    '--etcd-compaction-interval=30s',
  ];
  const httpGet = { path: '/readyz', port: 6443, scheme: 'HTTPS' };
  const startupProbe = { httpGet, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 120 };
  const image = `registry.k8s.io/kube-apiserver:${VERSION}`;
  return { containers: [{ ...containers[0], image, command, startupProbe }], volumes };
}

async function filesOf(): Promise<Readonly<Record<string, string>>> {
  const authority = await TestAuthority.create();
  const { cert, key, ca } = await authority.issue(SERVER, { hosts: [HOSTED] });
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const token = randomUUID();
  const cluster = { server: SERVER, 'certificate-authority': `${FILES}/ca.crt` };
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': HOSTED,
    clusters: [{ name: HOSTED, cluster }],
    users: [{ name: HOSTED, user: { token } }],
    contexts: [{ name: HOSTED, context: { cluster: HOSTED, user: HOSTED } }],
  };
  return {
    token,
    'tls.crt': cert,
    'tls.key': key,
    'ca.crt': ca,
    'accounts.key': privateKey.export({ type: 'pkcs1', format: 'pem' }).toString(),
    'tokens.csv': `${token},tester,tester,system:masters\n`,
    kubeconfig: JSON.stringify(kubeconfig),
    'load.mts': await readFile(PROGRAM, 'utf8'),
  };
}

/** The pod has the name of its container, and no credentials for the outer cluster. */
async function startPod({
  containers: [container],
  volumes = [],
  ...rest
}: PodSpec): Promise<void> {
  const { name } = container;
  const mounts = [container['volumeMounts'] ?? [], { name: HOSTED, mountPath: FILES }].flat();
  const spec = {
    ...rest,
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 1,
    containers: [{ ...container, imagePullPolicy: 'IfNotPresent', volumeMounts: mounts }],
    volumes: [...volumes, { name: HOSTED, secret: { secretName: HOSTED } }],
  };
  const metadata = { name, namespace: NAMESPACE, labels: { app: name } };
  await apply({ apiVersion: 'v1', kind: 'Pod', metadata, spec });
  await untilTrue(`${name} is ready`, {
    withinMs: WAIT_MS,
    problem: async () => (isReady(await look<Pod>(`${PODS}/${name}`)) ? '' : 'its readiness'),
  });
}
