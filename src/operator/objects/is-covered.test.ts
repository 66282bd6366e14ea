import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '../kube/objects.ts';
import { admissionOf, isCovered } from './is-covered.ts';

function service(spec: unknown): KubeObject & { readonly spec: unknown } {
  return { apiVersion: 'v1', kind: 'Service', metadata: { name: 'demo' }, spec };
}

test('an object is covered by itself with the defaults and notes of the API server', () => {
  const wanted = service({ ports: [{ port: 8080 }], resources: { memory: '1024Mi' } });
  const live = service({
    clusterIP: '10.0.0.1',
    ports: [{ port: 8080, protocol: 'TCP' }],
    resources: { memory: '1Gi' },
  });
  assert.ok(isCovered(wanted, live));
});

test('a changed, missing or additional item is not covered', () => {
  const wanted = service({ ports: [{ port: 8080 }] });
  assert.ok(!isCovered(wanted, service({ ports: [{ port: 9090 }] })));
  assert.ok(!isCovered(wanted, service({ ports: [{ port: 8080 }, { port: 1 }] })));
  assert.ok(!isCovered(wanted, service({})));
});

test('a field that the desired object leaves undefined may have any value', () => {
  assert.ok(isCovered(service({ externalIPs: undefined }), service({ externalIPs: ['10.0.0.1'] })));
});

test('an admission holds until the desired object, or what it sets, changes', () => {
  const withNotes = (annotations: Record<string, string>, port = 1): KubeObject => ({
    ...service({ port }),
    metadata: { name: 'demo', annotations },
  });
  const [desired, live] = [withNotes({ own: 'a' }), withNotes({ own: 'a' }, 2)];
  const admission = admissionOf({ desired, live });
  assert.equal(
    admissionOf({ desired, live: withNotes({ own: 'a', revision: '2' }, 2) }),
    admission,
  );
  assert.notEqual(admissionOf({ desired, live: withNotes({ own: 'b' }, 2) }), admission);
  assert.notEqual(admissionOf({ desired, live: withNotes({ own: 'a' }, 3) }), admission);
  assert.notEqual(admissionOf({ desired: withNotes({ own: 'a' }, 3), live }), admission);
});
