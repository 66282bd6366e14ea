import assert from 'node:assert/strict';
import { test } from 'node:test';
import { worldOf } from '../testing/test-world.ts';
import { checkTemplates, checkTemplateTypes } from './template-checks.ts';

function check(template: object): string {
  const world = worldOf({ spec: { data: { storage: { size: '1Gi' }, template } } });
  return checkTemplateTypes(world.spec) || checkTemplates(world);
}

function node(fields: object): object {
  return { spec: { containers: [{ name: 'node', ...fields }] } };
}

const NO_MOUNT = /^spec.data.template leaves the data directory \/\S+ without a writable mount/;

const REJECTED: readonly (readonly [object, RegExp])[] = [
  [node({ volumeMounts: null }), NO_MOUNT],
  [node({ volumeMounts: [{ $patch: 'replace' }, { name: 'data', mountPath: '/tmp' }] }), NO_MOUNT],
  [node({ volumeMounts: [{ mountPath: '/data', $patch: 'delete' }] }), NO_MOUNT],
  [node({ volumeMounts: [{ name: 'scratch', mountPath: '/data' }] }), NO_MOUNT],
  [node({ volumeMounts: [{ name: 'scratch', mountPath: '/data/' }] }), NO_MOUNT],
  [node({ volumeMounts: [{ name: 'scratch', mountPath: '/data/matrixkv' }] }), NO_MOUNT],
  [node({ volumeMounts: [{ name: 'scratch', mountPath: '/data/matrixkv/db' }] }), NO_MOUNT],
  [node({ volumeMounts: [{ name: 'data', mountPath: '/data', readOnly: true }] }), NO_MOUNT],
  [node({ env: [{ name: 'MATRIXKV_DATA_DIR', value: '/data/../tmp' }] }), NO_MOUNT],
  [node({ args: ['--data-dir', '/tmp'] }), NO_MOUNT],
  [node({ args: ['--data-dir=/data/other'] }), /from \/matrixkv to \/other/],
  [node({ volumeMounts: [{ mountPath: '/data', subPath: 'kv' }] }), /to \/kv\/matrixkv/],
  [node({ volumeMounts: [{ mountPath: '/data', subPathExpr: '$(NODE_NAME)' }] }), NO_MOUNT],
  [node({ volumeMounts: [{ mountPath: '/data', subPath: 1 }] }), /to \/1\/matrixkv/],
  [node({ env: null }), /POD_NAME or MATRIXKV_NAME/],
  [node({ env: [{ name: 'MATRIXKV_ADVERTISE', $patch: 'delete' }] }), /MATRIXKV_ADVERTISE/],
  [node({ env: [{ name: 'MATRIXKV_CLUSTER_ID', value: 'other' }] }), /option cluster-id/],
  [node({ ports: [{ name: 'metrics', containerPort: 8080 }] }), /port http \(8080\)/],
  [node({ $patch: 'delete' }), /removes the container node/],
  [
    { spec: { containers: [{ name: 'matrixkv', env: [] }] } },
    /no image for the container matrixkv/,
  ],
  [{ spec: { containers: { name: 'node' } } }, /list of objects in spec.containers/],
  [node({ volumeMounts: { name: 'data', mountPath: '/tmp' } }), /list of objects in volumeMounts/],
  [node({ env: ['A=1'] }), /list of objects in env/],
  [{ metadata: { labels: { 'app.kubernetes.io/instance': 'x' } } }, /label app.kubernetes.io/],
];

for (const [template, message] of REJECTED) {
  test(`${JSON.stringify(template)} is rejected`, () => assert.match(check(template), message));
}

test('a template that only adds is accepted', () => {
  const fields = {
    volumeMounts: [{ name: 'data', mountPath: '/tmp', subPath: 'tmp' }],
    envFrom: [{ secretRef: { name: 'mine' } }],
    env: [{ name: 'MATRIXKV_LABELS', value: 'zone=a' }],
    ports: [{ name: 'http', hostPort: 8080 }],
    args: ['--ballast=0'],
  };
  assert.equal(check(node(fields)), '');
});
