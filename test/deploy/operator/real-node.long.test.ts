// The controller and a real node together: the node starts from the flags and files that the
// operator wrote, and the operator reaches it with its own certificate while the authority changes.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createSecureContext } from 'node:tls';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import type { ClusterStatus } from '../../../src/operator/cluster/custom-resource.ts';
import { Controller } from '../../../src/operator/controller.ts';
import { DatabaseClient, type Fetch } from '../../../src/operator/database/database-client.ts';
import { httpFetch } from '../../../src/operator/database/http-fetch.ts';
import { connectApiServer } from '../../../src/operator/kube/api-server.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import type { ConfigMap, Pod } from '../../../src/operator/kube/objects.ts';
import { keyPairIn } from '../../../src/operator/observe/certificates.ts';
import { liveSource } from '../../../src/operator/observe/cluster-objects.ts';
import { clusterOf, podOf, TLS_OPTIONS } from '../../../src/operator/testing/test-world.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { FakeApiServer } from './fake-api-server.ts';

const NODE_MAIN = join(import.meta.dirname, '../../../src/node/main.ts');
const POD = 'demo-prophet-0';
const WAIT = { withinMs: 60_000, pollMs: 100 };
const keyOf = (name: string) => ({ namespace: 'kv', name });

test('the operator manages a real node with TLS, and replaces its authority', async (t) => {
  const clock = new SystemClock();
  const [fake, root, port] = await Promise.all([
    FakeApiServer.start(),
    makeDirectory(),
    findFreePorts(2),
  ]);
  const kube = connectApiServer({ clock, timeoutMs: 60_000, credentials: fake.credentials });
  t.after(async () => {
    kube.close();
    await fake.close();
  });
  const fetch: Fetch = (url, request) =>
    httpFetch(clock)(url.replace(':8080', `:${port}`), request);
  const controller = new Controller({
    clock,
    random: new SeededRandom(1),
    observer: NOOP_OBSERVER,
    kube,
    caches: liveSource(kube),
    database: new DatabaseClient(fetch),
    events: { record() {} },
    imageRepository: 'matrixkv',
    mayReadNodes: false,
    platformAssignsUserIds: false,
    tlsOptions: TLS_OPTIONS,
  });
  const reconcile = async (): Promise<ClusterStatus> =>
    (await controller.reconcile(keyOf('demo'))).status ?? {};
  const tlsDirectory = join(root, 'tls');
  /** Does the work of the kubelet. */
  const mount = async (): Promise<string> => {
    const trust: ConfigMap | undefined = fake.objects.get(KINDS.configMap, keyOf('demo-trust'));
    const { 'ca.crt': ca = '', 'service-account-keys.json': keys = '' } = trust?.data ?? {};
    const pair = keyPairIn(fake.objects.get(KINDS.secret, keyOf('demo-node')));
    await writeTlsDirectory(tlsDirectory, { ...pair, ca });
    await writeFile(join(tlsDirectory, 'service-account-keys.json'), keys);
    return ca;
  };

  const cluster = clusterOf({ clusterID: 'demo-id', tls: { trustOverlap: '0s' } });
  fake.objects.put({ ...cluster, metadata: keyOf('demo') });
  while (fake.objects.list(KINDS.statefulSet).length === 0) await reconcile();
  await mount();
  const { template } = Object(fake.objects.get(KINDS.statefulSet, keyOf('demo-prophet'))).spec;
  const args: readonly string[] = template.spec.containers[0].args;
  const node = startProgram([
    NODE_MAIN,
    ...args.map((flag) => flag.replace('/etc/matrixkv/tls', tlsDirectory)),
    `--name=${POD}`,
    '--cluster-id=demo-id',
    '--roles=prophet,data',
    '--max-replicas=1',
    `--data-dir=${join(root, 'data')}`,
    `--initial-prophet=${POD}=127.0.0.1:${port + 1}`,
    `--http=127.0.0.1:${port}`,
    `--listen=127.0.0.1:${port + 1}`,
  ]);
  t.after(async () => {
    node.signal('SIGKILL');
    await node.ended;
    await removeDirectory(root);
  });
  const pod = podOf(cluster, POD);
  const running: Pod = {
    ...pod,
    metadata: { ...keyOf(POD), labels: template.metadata.labels },
    status: { ...pod.status, podIP: '127.0.0.1' },
  };
  fake.objects.put(running);
  await until({ what: 'the operator sees the store', ...WAIT }, async () =>
    (await reconcile()).stores?.length === 1 ? '' : `the node's log is: ${node.output()}`,
  );

  const [old] = (await reconcile()).tls?.authorities ?? [];
  await kube.patch(KINDS.cluster, keyOf('demo'), { spec: { tls: { authorityGeneration: 2 } } });
  await until({ what: 'the authority is replaced', ...WAIT }, async () => {
    await mount();
    node.signal('SIGHUP');
    const { tls } = await reconcile();
    const isOld = tls?.authorities.some(({ fingerprint }) => fingerprint === old?.fingerprint);
    return isOld ? `the step is ${tls?.rotation}` : '';
  });

  const get = (ca: string, clusterId: string) =>
    fetch('https://127.0.0.1:8080/v1/health', {
      method: 'GET',
      timeoutMs: WAIT.withinMs,
      tls: { clusterId, secureContext: createSecureContext({ ca }) },
    });
  const ca = await mount();
  assert.equal((await get(ca, 'demo-id')).status, 401);
  await assert.rejects(get(ca, 'other-id'), /a node of cluster other-id needs/);
  await assert.rejects(get((await TestAuthority.create()).cert, 'demo-id'), /certificate/);
});
