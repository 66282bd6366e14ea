import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '../kube/objects.ts';
import { isCovered } from './is-covered.ts';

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
