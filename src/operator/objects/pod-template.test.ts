import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Component } from '../cluster/custom-resource.ts';
import { readSpec } from '../cluster/custom-resource.ts';
import { clusterOf } from '../testing/test-world.ts';
import { overlay, podTemplate } from './pod-template.ts';
import { withTls } from './pod-tls.ts';

function templateOf(
  component: Component,
  spec = {},
  platformAssignsUserIds = false,
): ReturnType<typeof podTemplate> {
  const cluster = clusterOf(spec);
  const image = 'matrixkv/matrixkv:0.1.0';
  return podTemplate({
    cluster,
    spec: readSpec(cluster),
    component,
    image,
    configHash: 'hash',
    platformAssignsUserIds,
  });
}

test('the pod template is stable, because any change restarts every pod of every cluster', () => {
  const file = new URL('../../../test/deploy/operator/pod-template.json', import.meta.url);
  const template = templateOf('data');
  if (process.env['UPDATE_GOLDEN']) writeFileSync(file, `${JSON.stringify(template, null, 2)}\n`);
  assert.deepEqual(template, JSON.parse(readFileSync(file, 'utf8')));
});

test('options of the resource become flags, so that the node rejects a misspelled one', () => {
  const config = { 'shard-capacity': '64MiB', ballast: 0 };
  const { spec } = templateOf('data', {
    data: { replicas: 3, storage: { size: '1Gi' }, config },
  });
  assert.match(JSON.stringify(spec), /"args":\["--ballast=0","--shard-capacity=64MiB"\]/);
});

test('the switch `unprotected` is passed without a value', () => {
  const argsOf = (unprotected: string): unknown => {
    const data = { storage: { size: '1Gi' }, config: { unprotected } };
    return Object(templateOf('data', { data })).spec.containers[0].args;
  };
  assert.deepEqual([argsOf('true'), argsOf('false')], [['--unprotected'], []]);
});

test("TLS applies on top of the user's arguments and probes", () => {
  const livenessProbe = { httpGet: null, exec: { command: ['true'] } };
  const containers = [{ name: 'node', args: ['--ballast=0'], livenessProbe }];
  const data = { storage: { size: '1Gi' }, template: { spec: { containers } } };
  const tls = { cluster: clusterOf(), mode: 'Require', accountIssuer: undefined } as const;
  const [node] = Object(withTls(templateOf('data', { data }), tls)).spec.containers;
  assert.deepEqual(node.args, [
    '--ballast=0',
    '--tls=require',
    '--tls-dir=/etc/matrixkv/tls',
    '--auth',
  ]);
  assert.equal(node.readinessProbe.httpGet.scheme, 'HTTPS');
  assert.equal(node.livenessProbe.httpGet, undefined);
});

test('pods request no user or group ID where the platform assigns them', () => {
  const template = JSON.stringify(templateOf('data', {}, true));
  assert.doesNotMatch(template, /"(?:runAsUser|runAsGroup|fsGroup)"/);
  assert.match(template, /"runAsNonRoot":true/);
});

test('a larger volume changes no pod', () => {
  const sized = (size: string): unknown =>
    templateOf('data', { data: { replicas: 3, storage: { size } } });
  assert.deepEqual(sized('1Gi'), sized('1Ti'));
});

test('overlay() merges objects, merges lists by their key, and replaces the rest', () => {
  const base = {
    tolerations: [{ key: 'a' }],
    containers: [{ name: 'node', image: 'x', env: [{ name: 'A', value: '1' }] }],
  };
  const over = {
    priorityClassName: 'high',
    tolerations: [{ key: 'b' }],
    containers: [
      { name: 'node', env: [{ name: 'B', value: '2' }], image: null },
      { name: 'sidecar', image: 'y' },
    ],
  };
  assert.deepEqual(overlay(base, over), {
    priorityClassName: 'high',
    tolerations: [{ key: 'b' }],
    containers: [
      {
        name: 'node',
        env: [
          { name: 'A', value: '1' },
          { name: 'B', value: '2' },
        ],
      },
      { name: 'sidecar', image: 'y' },
    ],
  });
});

function nodeWith(fields: object) {
  const template = { spec: { containers: [{ name: 'node', ...fields }] } };
  return Object(templateOf('data', { data: { storage: { size: '1Gi' }, template } })).spec
    .containers[0];
}

test('a second mount of the data volume keeps the first', () => {
  const tmp = { name: 'data', mountPath: '/tmp', subPath: 'tmp' };
  const { volumeMounts } = nodeWith({ volumeMounts: [tmp] });
  assert.deepEqual(volumeMounts, [{ name: 'data', mountPath: '/data' }, tmp]);
});

test("the node's ConfigMap is in envFrom once, whatever the user lists", () => {
  const [own, mine] = [{ configMapRef: { name: 'demo-data' } }, { secretRef: { name: 'mine' } }];
  assert.deepEqual(nodeWith({ envFrom: [mine] }).envFrom, [mine, own]);
  assert.deepEqual(nodeWith({ envFrom: [own, mine] }).envFrom, [own, mine]);
  assert.deepEqual(nodeWith({ envFrom: null }).envFrom, [own]);
});
