// A second Kubernetes control plane, whose kube-apiserver stores its objects in a keyspace. It and
// its controller manager run as pods beside the shared cluster, and so does their load.

import assert from 'node:assert/strict';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { TestContext } from 'node:test';
import { parse } from 'yaml';
import { must } from '../../src/lib/kernel/assert.ts';
import { TestAuthority } from '../../src/lib/tls/testing/test-authority.ts';
import { nameOf } from './chart.ts';
import { NAMESPACE, untilTrue } from './database.ts';
import { apply, isReady, kubectl, look, type Pod, readText } from './kubernetes.ts';
import { seconds } from './load.ts';
import type { ObjectLoadReport } from './object-load.ts';
import { readSession } from './session.ts';
import { attribute, watchPods } from './timeline.ts';

const GUIDE = new URL('../../docs/operate/kubernetes-keyspaces.md', import.meta.url);
const PROGRAM = new URL('object-load.ts', import.meta.url);
const OUTAGE_LOG = new URL('outage-log.ts', import.meta.url);
/** The Nodes of the local cluster have the images of this version. */
const VERSION = 'v1.34.4';
/** Where the pods mount the Secret with the control plane's own files. */
const FILES = '/hosted';
const WAIT_MS = 240_000;
const CONTROLLERS_MS = 120_000;

interface PodSpec {
  readonly containers: readonly [{ readonly name: string; readonly [field: string]: unknown }];
  readonly volumes?: readonly object[];
  readonly restartPolicy?: string;
}

export interface Tenant {
  /** The name of its MatrixKVKeyspace. */
  readonly keyspace: string;
  readonly namespace: string;
  /** Replaces the endpoints in the keyspace's Secret. */
  readonly endpoint?: string;
  /** The request of each of its pods. */
  readonly cpu?: string;
}

interface LoadOptions {
  /** The pause of each writer between its objects. */
  readonly paceMs: number;
  /** Otherwise, a watch that expires is a violation. */
  readonly mayRelist?: boolean;
}

/** All its objects have names that start with that of its keyspace. */
export class HostedControlPlane {
  readonly keyspace: string;
  readonly #tenant: Tenant;
  readonly #pods: string;
  #hasControllers = false;

  private constructor(tenant: Tenant) {
    this.keyspace = tenant.keyspace;
    this.#tenant = tenant;
    this.#pods = `/api/v1/namespaces/${tenant.namespace}/pods`;
  }

  static async start(keyspace: string): Promise<HostedControlPlane> {
    const plane = await HostedControlPlane.startApiServer({ keyspace, namespace: NAMESPACE });
    await plane.startControllers();
    return plane;
  }

  static async startApiServer(tenant: Tenant): Promise<HostedControlPlane> {
    const { keyspace, namespace } = tenant;
    const metadata = { name: keyspace, namespace };
    await apply({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      stringData: await filesOf(keyspace),
    });
    const spec = { selector: { app: `${keyspace}-kube-apiserver` }, ports: [{ port: 6443 }] };
    await apply({ apiVersion: 'v1', kind: 'Service', metadata, spec });
    await startPod(tenant, await apiServerOf(tenant));
    return new HostedControlPlane(tenant);
  }

  async restartApiServer(): Promise<void> {
    await kubectl('delete', 'pod', `${this.keyspace}-kube-apiserver`, '-n', this.#tenant.namespace);
    await startPod(this.#tenant, await apiServerOf(this.#tenant));
  }

  async startControllers(): Promise<void> {
    await startPod(this.#tenant, controllerManagerWith([]));
    this.#hasControllers = true;
  }

  /** Starts a cheap controller manager, which only holds its lease and watches Nodes. */
  async startLeaderElection({ cpu }: { readonly cpu: string }): Promise<void> {
    await startPod(
      { ...this.#tenant, cpu },
      controllerManagerWith(['--controllers=ttl-controller']),
    );
    await this.untilLeading();
  }

  /** Resolves with the restarts of the controller manager, which exits when it loses its lease. */
  async untilLeading(): Promise<number | undefined> {
    const log = `${this.#pods}/${this.keyspace}-kube-controller-manager/log`;
    await untilTrue(`the controller manager of ${this.keyspace} leads`, {
      withinMs: WAIT_MS,
      problem: async () => {
        const text = await readText(log);
        const isLeading =
          /successfully acquired lease/i.test(text) && !text.includes('leaderelection lost');
        return isLeading ? '' : text.slice(-500) || 'a log';
      },
    });
    return await this.restartsOf('kube-controller-manager');
  }

  async stopControllers(): Promise<void> {
    await kubectl(
      'delete',
      'pod',
      `${this.keyspace}-kube-controller-manager`,
      '-n',
      this.#tenant.namespace,
    );
    this.#hasControllers = false;
  }

  /** Runs kubectl as an administrator of this control plane. */
  kubectl(...args: readonly string[]): Promise<string> {
    const pod = [`${this.keyspace}-kube-apiserver`, '-n', this.#tenant.namespace];
    return kubectl('exec', ...pod, '--', 'kubectl', `--kubeconfig=${FILES}/kubeconfig`, ...args);
  }

  async startLoad({ paceMs, mayRelist = false }: LoadOptions): Promise<void> {
    watchPods();
    const container = {
      name: 'load',
      image: nameOf(readSession().image),
      command: [
        'node',
        `${FILES}/load.mts`,
        serverOf(this.keyspace),
        `${FILES}/token`,
        `${paceMs}`,
        ...(this.#hasControllers ? ['--scale'] : []),
        ...(mayRelist ? ['--relist'] : []),
      ],
      env: [{ name: 'NODE_EXTRA_CA_CERTS', value: `${FILES}/ca.crt` }],
    };
    await startPod(this.#tenant, { containers: [container], restartPolicy: 'Never' });
  }

  /** Waits until the controllers have scaled the Deployment three more times. */
  async untilScaled(): Promise<void> {
    const count = async (): Promise<number> =>
      (await this.#readLog()).match(/^Scaled/gm)?.length ?? 0;
    const wanted = (await count()) + 3;
    await untilTrue('the Deployment scales', {
      withinMs: WAIT_MS,
      problem: async () =>
        (await count()) >= wanted ? '' : (await this.#readLog()).slice(-500) || 'a log',
    });
  }

  /** Stops the load, and asserts that no acknowledged write and no event was lost. */
  async finishLoad(context: Pick<TestContext, 'diagnostic'>): Promise<ObjectLoadReport> {
    const stop = ['node', '--eval', 'process.kill(1, "SIGTERM")'];
    await kubectl('exec', `${this.keyspace}-load`, '-n', this.#tenant.namespace, '--', ...stop);
    const find = async (): Promise<string> => /^\{.*\}$/m.exec(await this.#readLog())?.[0] ?? '';
    await untilTrue('the load ends', {
      withinMs: WAIT_MS,
      problem: async () => ((await find()) === '' ? 'its report' : ''),
    });
    const report: ObjectLoadReport = JSON.parse(await find());
    const { acknowledged, events, failures, lastFailure, longestOutageMs } = report;
    context.diagnostic(`longest outage: ${seconds(longestOutageMs)}`);
    for (const outage of report.outages) context.diagnostic(attribute('kube-apiserver', outage));
    context.diagnostic(`checked: ${acknowledged} writes, ${events} events`);
    context.diagnostic(`failed requests: ${failures} ${lastFailure}`);
    if (this.#hasControllers) {
      const restarts = await this.restartsOf('kube-controller-manager');
      context.diagnostic(`controller manager restarts: ${restarts}`);
    }
    assert.deepEqual(report.violations, []);
    assert.ok(acknowledged > 0, lastFailure);
    assert.equal(await this.restartsOf('kube-apiserver'), 0);
    return report;
  }

  async restartsOf(container: string): Promise<number | undefined> {
    const { status } = await look<Pod>(`${this.#pods}/${this.keyspace}-${container}`);
    return status.containerStatuses?.[0]?.restartCount;
  }

  #readLog(): Promise<string> {
    return readText(`${this.#pods}/${this.keyspace}-load/log`);
  }
}

/** Creates a namespace, to which a controller must give a ServiceAccount. */
export async function untilControllersWork(
  plane: Pick<HostedControlPlane, 'kubectl'>,
  namespace: string,
): Promise<void> {
  await plane.kubectl('create', 'namespace', namespace);
  await untilTrue(`${namespace} has a ServiceAccount`, {
    withinMs: CONTROLLERS_MS,
    problem: () => plane.kubectl('get', 'sa', 'default', '-n', namespace).then(() => ''),
  });
}

function serverOf(keyspace: string): string {
  return `https://${keyspace}:6443`;
}

/** Its leader election has the default timings: it gives up after 10 s without a renewal. */
function controllerManagerWith(flags: readonly string[]): PodSpec {
  const name = 'kube-controller-manager';
  const command = [name, `--kubeconfig=${FILES}/kubeconfig`, '--secure-port=0', ...flags];
  return { containers: [{ name, command, image: `registry.k8s.io/${name}:${VERSION}` }] };
}

/** It mounts the keyspace's Secret exactly as the guide shows. */
async function apiServerOf({ keyspace, endpoint }: Tenant): Promise<PodSpec> {
  const guide = await readFile(GUIDE, 'utf8');
  const text = /^## Connect a kube-apiserver$.*?^```yaml\n(.*?)^```/ms.exec(guide)?.[1];
  const { containers, volumes } = parse(
    must(text, 'The guide shows the pod').replaceAll('tenant', keyspace),
  );
  const command = [
    'kube-apiserver',
    `--tls-cert-file=${FILES}/tls.crt`,
    `--tls-private-key-file=${FILES}/tls.key`,
    `--token-auth-file=${FILES}/tokens.csv`,
    '--authorization-mode=RBAC',
    `--service-account-issuer=${serverOf(keyspace)}`,
    `--service-account-key-file=${FILES}/accounts.key`,
    `--service-account-signing-key-file=${FILES}/accounts.key`,
    '--service-cluster-ip-range=10.97.0.0/16',
    '--watch-cache-sizes=secrets#0',
    '--etcd-compaction-interval=30s',
  ];
  const httpGet = { path: '/readyz', port: 6443, scheme: 'HTTPS' };
  const startupProbe = { httpGet, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 120 };
  // As in kubeadm's manifest, the kubelet restarts an API server whose etcd fails for 80 s.
  const livenessProbe = {
    httpGet: { ...httpGet, path: '/livez' },
    timeoutSeconds: 15,
    failureThreshold: 8,
  };
  const image = `registry.k8s.io/kube-apiserver:${VERSION}`;
  const container = { ...containers[0], image, command, startupProbe, livenessProbe };
  if (endpoint !== undefined) container.env = [{ name: 'ENDPOINTS', value: endpoint }];
  return { containers: [container], volumes };
}

async function filesOf(keyspace: string): Promise<Readonly<Record<string, string>>> {
  const authority = await TestAuthority.create();
  const { cert, key, ca } = await authority.issue(serverOf(keyspace), { hosts: [keyspace] });
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const token = randomUUID();
  const cluster = { server: serverOf(keyspace), 'certificate-authority': `${FILES}/ca.crt` };
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': keyspace,
    clusters: [{ name: keyspace, cluster }],
    users: [{ name: keyspace, user: { token } }],
    contexts: [{ name: keyspace, context: { cluster: keyspace, user: keyspace } }],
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
    'outage-log.ts': await readFile(OUTAGE_LOG, 'utf8'),
  };
}

/** The pod has no credentials for the outer cluster. */
async function startPod(
  { keyspace, namespace, cpu = '150m' }: Tenant,
  { containers: [container], volumes = [], ...rest }: PodSpec,
): Promise<void> {
  const name = `${keyspace}-${container.name}`;
  const mounts = [container['volumeMounts'] ?? [], { name: keyspace, mountPath: FILES }].flat();
  // Without a request, the database's pods starve it.
  const resources = { requests: { cpu } };
  const spec = {
    ...rest,
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 1,
    containers: [
      { ...container, resources, imagePullPolicy: 'IfNotPresent', volumeMounts: mounts },
    ],
    volumes: [...volumes, { name: keyspace, secret: { secretName: keyspace } }],
  };
  const metadata = { name, namespace, labels: { app: name } };
  await apply({ apiVersion: 'v1', kind: 'Pod', metadata, spec });
  const path = `/api/v1/namespaces/${namespace}/pods/${name}`;
  await untilTrue(`${name} is ready`, {
    withinMs: WAIT_MS,
    problem: async () => (isReady(await look<Pod>(path)) ? '' : 'its readiness'),
  });
}
