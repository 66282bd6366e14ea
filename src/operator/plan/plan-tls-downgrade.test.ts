// Only the spec may weaken the protection of a cluster.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../lib/kernel/assert.ts';
import { COMPONENTS, selectorOf } from '../cluster/names.ts';
import type { ConfigMap, Pod } from '../kube/objects.ts';
import { modeOf, modesInUse, nextMode } from '../model/tls-mode.ts';
import { podsOf, setOf, type World } from '../model/world.ts';
import { podOf } from '../testing/test-world.ts';
import { TlsModel } from '../testing/tls-model.ts';
import { plan } from './plan.ts';

/** Adds a pod that has the cluster's labels and runs no node, such as that of a user's Job. */
function withForeignPod(world: World): World {
  const pod = podOf(world.cluster, 'demo-backup-x7k2p');
  const foreign: Pod = { ...pod, metadata: { ...pod.metadata, labels: selectorOf(world.cluster) } };
  return { ...world, pods: [...world.pods, foreign] };
}

test('a foreign pod with the labels of a cluster does not change its mode', () => {
  const world = withForeignPod(new TlsModel({ tls: {} }).world);
  const { apply, tls, status } = plan(world);
  assert.deepEqual([nextMode(world), status.tls?.mode, apply, tls], ['Require', 'Require', [], []]);
});

test('a foreign pod does not make a new cluster start without TLS', () => {
  const { world } = new TlsModel({ tls: {} });
  assert.equal(nextMode(withForeignPod({ ...world, owned: [], pods: [] })), 'Require');
});

test('the pods of a deleted cluster do not make its successor start without TLS', () => {
  const { world } = new TlsModel({ tls: {} });
  const pod = podOf(world.cluster, 'demo-data-0');
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'demo-data', uid: 'old', controller: true },
  ];
  const pods = [{ ...pod, metadata: { ...pod.metadata, ownerReferences } }];
  assert.equal(nextMode({ ...world, owned: [], pods }), 'Require');
});

test('a template that has lost TLS is restored without passing through Prefer', () => {
  const model = new TlsModel({ tls: {} });
  const plain = must(new TlsModel().find('demo-prophet', 'StatefulSet'), 'It was applied');
  model.remove(plain);
  model.owned = [...model.owned, plain];
  model.observeTemplate('prophet');
  assert.deepEqual(
    model.settle(() => modesInUse(model.world).join('+')),
    ['Require'],
  );
});

test('a node that serves without TLS is reconnected through Prefer', () => {
  const { world } = new TlsModel({ tls: {} });
  const modeWith = (isReady: boolean): string => {
    const plain = podOf(world.cluster, 'demo-data-4', { isReady });
    return nextMode({ ...world, pods: [...world.pods, plain] });
  };
  assert.deepEqual([modeWith(true), modeWith(false)], ['Prefer', 'Require']);
});

test('the NetworkPolicy admits nobody before every node authenticates', () => {
  const model = new TlsModel({ tls: { mode: 'Prefer' } });
  model.spec = { tls: {} };
  const hasPolicy = (): boolean => model.find('demo-nodes', 'NetworkPolicy') !== undefined;
  assert.deepEqual(
    model.settle(() => (hasPolicy() ? modesInUse(model.world).join('+') : undefined)),
    ['Require'],
  );
});

test('nodes may start unprotected for as long as a pod or a template lacks authentication', () => {
  const model = new TlsModel();
  const settingOf = (component: string): string | undefined => {
    const settings: ConfigMap | undefined = model.find(`demo-${component}`);
    return settings?.data?.['MATRIXKV_UNPROTECTED'];
  };
  const findStranded = (): string | undefined =>
    COMPONENTS.find((component) => {
      const { world } = model;
      const all = [setOf(world, component)?.spec?.template ?? {}, ...podsOf(world, component)];
      return all.some((one) => modeOf(one) !== 'Require') && settingOf(component) !== 'true';
    });
  model.spec = { tls: {} };
  assert.deepEqual(model.settle(findStranded), []);
  assert.deepEqual(COMPONENTS.map(settingOf), [undefined, undefined]);
  model.spec = {};
  assert.deepEqual(model.settle(findStranded), []);
  assert.deepEqual(modesInUse(model.world), ['Off']);
});

test('no pod loses authentication before the protection record is cleared', () => {
  const model = new TlsModel({ tls: {} });
  model.isProtected = true;
  model.settle();
  assert.equal(model.isProtected, true);
  model.spec = { tls: { mode: 'Disabled' } };
  // Nodes that do not respond may have the record.
  const { world } = model;
  const tls = { ...must(world.tls, 'The cluster has TLS'), reports: new Map() };
  assert.equal(nextMode({ ...world, tls }), 'Require');
  model.reconcile(() => false);
  assert.equal(nextMode(model.world), 'Require');
  model.settle();
  assert.deepEqual([model.isProtected, modesInUse(model.world)], [false, ['Off']]);
});
