// The sizes that the operator plans for a PVC, checked by a real API server's validation.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { VolumeClaim } from '../../../src/operator/kube/objects.ts';
import { plan } from '../../../src/operator/plan/plan.ts';
import { claimFor, clusterOf, worldOf } from '../../../src/operator/testing/test-world.ts';
import { ApiServer, type Call } from '../../harness/api-server.ts';
import { findProgram } from '../../harness/programs.ts';

const KUBE = findProgram('kube');
const CLAIMS = '/api/v1/namespaces/default/persistentvolumeclaims';
const CLAIM = `${CLAIMS}/data-demo-data-0`;

function patch(path: string, body: unknown): Call {
  return { method: 'PATCH', path, body, contentType: 'application/merge-patch+json' };
}

function request(storage: string): Call {
  return patch(CLAIM, { spec: { resources: { requests: { storage } } } });
}

test('a mistyped volume size can be corrected', { skip: KUBE.skip }, async (t) => {
  const server = await ApiServer.start(KUBE);
  t.after(() => server.close());
  const accept = async (call: Call): Promise<unknown> => {
    const { status, body } = await server.call(call);
    assert.ok(status < 300, JSON.stringify(body));
    return body;
  };
  /** Returns the sizes that the operator requested. */
  const reconcile = async (size: string): Promise<readonly string[]> => {
    const claim = (await accept({ method: 'GET', path: CLAIM })) as VolumeClaim;
    const spec = { data: { replicas: 4, storage: { size } } };
    const { actions } = plan(worldOf({ spec, claims: () => [claim] }));
    const sizes = actions.flatMap((action) => (action.type === 'fit-claim' ? [action.size] : []));
    for (const planned of sizes) await accept(request(planned));
    return sizes;
  };

  await accept({
    method: 'POST',
    path: '/apis/storage.k8s.io/v1/storageclasses',
    body: { metadata: { name: 'ssd' }, provisioner: 'example.com/ssd', allowVolumeExpansion: true },
  });
  const { metadata, spec, status } = claimFor(clusterOf(), 'demo-data-0');
  const body = {
    metadata: { name: metadata.name, labels: metadata.labels },
    spec: { ...spec, storageClassName: 'ssd', accessModes: ['ReadWriteOnce'] },
  };
  await accept({ method: 'POST', path: CLAIMS, body });
  await accept(patch(`${CLAIM}/status`, { status }));

  for (const corrected of ['1Gi', '512Mi', '2Gi']) {
    assert.deepEqual(await reconcile('100Ti'), ['100Ti']);
    assert.equal((await server.call(request('1Gi'))).status, 422, 'The capacity is rejected');
    assert.equal((await reconcile(corrected)).length, 1);
    assert.deepEqual(await reconcile(corrected), []);
  }
});
