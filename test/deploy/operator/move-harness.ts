// Two clusters of the operator with a real node each, and the parts of Kubernetes that a move needs
// besides the API server: a kubelet for its Job and for the nodes' Secrets, and a Service's proxy.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer, request } from 'node:http';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { OWNER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import { MOUNTS } from '../../../src/operator/backup/mkv-pod.ts';
import { LABELS } from '../../../src/operator/cluster/names.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import type { ConfigMap, KubeObject, Secret } from '../../../src/operator/kube/objects.ts';
import { conditionOf } from '../../../src/operator/model/world.ts';
import { textIn } from '../../../src/operator/observe/certificates.ts';
import { MKV } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { NEXT, type Scenario } from './operator-harness.ts';
import { SMALL, shrink } from './operator-tls-scenarios.ts';
import { credentialsIn } from './tenant-harness.ts';

export type Clusters = Awaited<ReturnType<typeof startClusters>>;

export const OPERATOR = { withKeyspaces: true, withBackups: true };

export async function startClusters(t: TestContext, s: Scenario, { hasTls }: { hasTls: boolean }) {
  const directory = await makeDirectory();
  t.after(() => removeDirectory(directory));
  shrink(s);
  s.clusterVersion = OWNER_VERSION;
  const names = ['demo', NEXT.name];
  for (const name of names) await s.createCluster({ ...SMALL, ...(hasTls && { tls: {} }) }, name);
  await s.startOperator(OPERATOR);
  for (const name of names) {
    const ready = async () => conditionOf(Object(await s.get(KINDS.cluster, name)), 'Ready');
    await s.untilEqual(async () => (await ready())?.reason, 'AllHealthy');
  }
  const mount = async (secret: string): Promise<string> => {
    await writeTlsDirectory(join(directory, secret), await credentialsIn(s, secret));
    return join(directory, secret);
  };
  const startNode = async (name: string) => {
    const tls = hasTls ? [`--tls-dir=${await mount(`${name}-node`)}`, '--auth'] : [];
    const nodes = await PlainNodes.prepare({
      nodes: 1,
      flags: [`--cluster-id=${name}-id`, ...tls],
    });
    t.after(() => nodes.close());
    await nodes.start(0);
    const url = hasTls ? nodes.url(0).replace('http:', 'https:') : nodes.url(0);
    const admin = hasTls ? [`--tls-dir=${await mount(`${name}-operator`)}`] : [];
    const mkv = (...args: string[]) =>
      runMkv(['-e', url, '--timeout=60s', '-o', 'json', ...admin, ...args], { environment: {} });
    await until({ what: `${name} is ready`, withinMs: 120_000 }, async () => {
      const { out, notes } = await mkv('status');
      return new RegExp(`"clusterVersion": ${OWNER_VERSION}`).test(out) ? '' : out + notes;
    });
    return { url, mkv };
  };
  const [demo, next] = await Promise.all([startNode('demo'), startNode(NEXT.name)]);
  [s.keyspaceNode, s.nextNode, s.isHealthReal] = [demo.url, next.url, hasTls];
  const urlOf = (name: string): string => (name === NEXT.name ? next : demo).url;
  const mountNodeSecrets = () =>
    Promise.all(hasTls ? names.map((one) => mount(`${one}-node`)) : []);
  return { s, demo, next, directory, urlOf, mount, mountNodeSecrets };
}

/** Like kube-proxy: a new connection goes to the selected cluster, and an open one stays. */
export async function startService(
  t: TestContext,
  { s, urlOf }: Clusters,
  name: string,
): Promise<string> {
  const server = createServer(async (client) => {
    client.on('error', () => {});
    t.after(() => client.destroy());
    const service = await s.get(KINDS.service, name).catch(() => undefined);
    const { port } = new URL(urlOf(Object(service).spec?.selector[LABELS.instance]));
    const node = connect(Number(port), '127.0.0.1').on('error', () => client.destroy());
    client.on('close', () => node.destroy());
    client.setNoDelay().pipe(node.setNoDelay()).pipe(client);
  });
  t.after(() => server.close());
  return await listen(server);
}

/** Runs the pod of the move's Job once it exists. It may be killed while no side is writable. */
export async function runMovePod(clusters: Clusters, { isKilled = false } = {}): Promise<void> {
  const { s, directory, urlOf } = clusters;
  const where = { namespace: s.namespace, labelSelector: `${LABELS.component}=move` };
  const pending = async (): Promise<KubeObject | undefined> =>
    (await s.admin.list(KINDS.pod, where)).items.find(
      (one) => Object(one).status.phase === 'Pending',
    );
  await s.untilEqual(async () => (await pending()) !== undefined, true);
  const pod = must(await pending(), 'The Job has a pod');
  const { containers, volumes = [] } = Object(pod).spec;
  for (const { name, projected } of volumes) {
    await mkdir(join(directory, name), { recursive: true });
    for (const { secret, configMap } of projected.sources) {
      for (const { key, path } of (secret ?? configMap).items) {
        const content = secret
          ? textIn(await s.get<Secret>(KINDS.secret, secret.name), key)
          : (await s.get<ConfigMap>(KINDS.configMap, configMap.name)).data?.[key];
        await writeFile(join(directory, name, path), content ?? '');
      }
    }
  }
  const localize = (text: string): string =>
    text
      .replace(MOUNTS, directory)
      .replace(/https?:\/\/(\w+)\.\w+\.svc:8080/, (_, one) => urlOf(one));
  const [{ args, env }] = containers;
  const environment = Object.fromEntries(
    env.map(({ name, value }: Record<string, string>) => [name, localize(value ?? '')]),
  );
  const gate = isKilled
    ? await gateOpening(urlOf(NEXT.name), () => program.signal('SIGKILL'))
    : undefined;
  const last = gate === undefined ? [] : [`--to=${gate.url}`];
  const program = startProgram([MKV, ...args.map(localize), ...last], { environment });
  const { code } = await program.ended;
  gate?.close();
  assert.equal(code === 0, !isKilled, program.output());
  const state = { terminated: { exitCode: code ?? 137 } };
  const status = {
    phase: code === 0 ? 'Succeeded' : 'Failed',
    containerStatuses: [
      { name: 'mkv', image: 'mkv', imageID: '', ready: false, restartCount: 0, state },
    ],
  };
  // The operator may have deleted the Job already.
  await s.patch(KINDS.pod, `${pod.metadata.name}/status`, { status }).catch(() => {});
}

/** A proxy to a node without TLS, which calls `onOpen` instead of opening a keyspace. */
async function gateOpening(node: string, onOpen: () => void) {
  const server = createHttpServer((incoming, outgoing) => {
    const { url = '', method, headers } = incoming;
    if (url.includes('/open?')) return onOpen();
    const sent = request(`${node}${url}`, { method, headers }, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers)),
    );
    incoming.pipe(sent.on('error', () => outgoing.destroy()));
  });
  return { url: `http://${await listen(server)}`, close: () => server.close() };
}

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // A TCP server has such an address.
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
