// An earlier release let a second mount of the data volume replace the first, so that the nodes
// wrote to the image's VOLUME. The current operator moves such a cluster onto its volumes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { installChart, nameOf } from '../chart.ts';
import {
  allPods,
  conditionOf,
  deleteDatabase,
  NAME,
  NAMESPACE,
  readCluster,
  readStores,
  untilTrue,
  untilWhole,
  wholeDatabase,
} from '../database.ts';
import { apply, kubectl, look, type Pod } from '../kubernetes.ts';
import { seconds, underLoad } from '../load.ts';
import { installRelease, LEGACY_MERGE_RELEASE, needsHistory } from '../previous-release.ts';
import { needsMachines, readSession } from '../session.ts';

const NOTICE_MS = 60_000;
const MOVE_MS = 480_000;
const volumeMounts = [{ name: 'data', mountPath: '/tmp', subPath: 'tmp' }];
const template = { spec: { containers: [{ name: 'node', volumeMounts }] } };
const options = { ...needsMachines(), ...(await needsHistory(LEGACY_MERGE_RELEASE)) };

const VARIANTS = {
  'with three copies of everything': { dataPods: 3 },
  'with one copy of everything': { prophetPods: 1, dataPods: 1, replication: 1 },
};

for (const [name, variant] of Object.entries(VARIANTS)) {
  test(`a cluster ${name} moves onto its volumes`, options, async (context) => {
    const { image } = readSession();
    context.after(() => installChart(image));
    context.after(deleteDatabase);
    const setUp = () => installRelease(LEGACY_MERGE_RELEASE, { ...variant, template, tls: {} });
    await underLoad({ context, setUp }, async ({ tell }) => {
      await installChart(image);
      await untilTrue('the status names the pods', {
        withinMs: NOTICE_MS,
        problem: async () => {
          const { reason = '' } = conditionOf(await readCluster(), 'Ready') ?? {};
          return reason === 'DataNotOnVolume' ? '' : reason;
        },
      });
      tell(`moved after ${seconds(await untilWhole(MOVE_MS))}`);
      if ('replication' in variant) {
        // A further store would have started in the drained pod, and could have taken shards along.
        const stores = (await readStores()).filter(({ name }) => name === `${NAME}-data-0`);
        assert.deepEqual(stores.map(({ state }) => state).sort(), ['removed', 'up']);
      }
      // This would have deleted all keys before.
      const pods = (await allPods()).map(({ metadata }) => metadata.name);
      await kubectl('delete', 'pod', '-n', NAMESPACE, ...pods);
    });
  });
}

test("a node in a pod creates no store in the image's VOLUME or an emptyDir", async () => {
  await wholeDatabase();
  const mounts = { VOLUME: [], emptyDir: [{ name: 'scratch', mountPath: '/data' }] };
  for (const [storage, volumeMounts] of Object.entries(mounts)) {
    const name = storage.toLowerCase();
    const node = {
      name: 'node',
      image: nameOf(readSession().image),
      envFrom: [{ configMapRef: { name: `${NAME}-data` } }],
      args: [
        '--name=stray',
        '--advertise=stray:9080',
        '--http-advertise=stray:8080',
        '--unprotected',
      ],
      terminationMessagePolicy: 'FallbackToLogsOnError',
      volumeMounts,
    };
    const spec = { restartPolicy: 'Never', containers: [node], volumes: [{ name: 'scratch' }] };
    await apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: NAMESPACE }, spec });
    const pod = [`pod/${name}`, '-n', NAMESPACE];
    await kubectl('wait', ...pod, '--for=jsonpath={.status.phase}=Failed', '--timeout=60s');
    const { status } = await look<Pod>(`/api/v1/namespaces/${NAMESPACE}/pods/${name}`);
    assert.equal(status.containerStatuses?.[0]?.state.terminated?.exitCode, 2);
    assert.match(await kubectl('logs', ...pod), new RegExp(`${storage}.*would lose the data`));
    await kubectl('delete', ...pod);
  }
});
