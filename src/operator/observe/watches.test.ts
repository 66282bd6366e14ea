import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeApiServer } from '../../../test/deploy/operator/fake-api-server.ts';
import { HandClock } from '../../../test/deploy/operator/hand-clock.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { connectApiServer } from '../kube/api-server.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { ClusterNode } from '../kube/objects.ts';
import { Watches } from './watches.ts';

test('the cache of Nodes keeps their labels and readiness, and drops the rest', async (t) => {
  const fake = await FakeApiServer.start();
  const clock = new HandClock();
  const watches = new Watches({
    api: connectApiServer({ clock, timeoutMs: 10_000, credentials: fake.credentials }),
    clock,
    random: new SeededRandom(1),
    observer: NOOP_OBSERVER,
    namespaces: [],
    mayReadNodes: true,
    onChange: () => {},
  });
  t.after(async () => {
    await watches.close();
    await fake.close();
  });
  const labels = { 'topology.kubernetes.io/zone': 'a' };
  const ready = { type: 'Ready', status: 'True' };
  fake.objects.put({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'worker', labels, annotations: { large: 'text' } },
    status: {
      conditions: [{ type: 'MemoryPressure', status: 'False' }, ready],
      images: [{ names: ['an-image'] }],
    },
  } as ClusterNode);

  await watches.start();

  const node = (await watches.list(KINDS.node, undefined))[0] as ClusterNode;
  assert.deepEqual(node.metadata.labels, labels);
  assert.equal(node.metadata.annotations, undefined);
  assert.deepEqual(node.status, { conditions: [ready] });
});
