import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONTAINER } from '../objects/pod-template.ts';
import { worldOf } from '../testing/test-world.ts';
import { statusOf } from './status.ts';

const PLANNED = { clusterId: 'id', move: undefined, isApplied: true, hasTlsActions: false };

// An admission webhook may pin the image of a pod to its digest.
for (const [image, version] of [
  ['registry:5000/matrixkv:0.2.0', '0.2.0'],
  ['matrixkv:0.2.0@sha256:0a1b', '0.2.0'],
  ['registry:5000/matrixkv@sha256:0a1b', undefined],
] as const) {
  test(`the version is ${version} when all pods run ${image}`, () => {
    const world = worldOf();
    const spec = { containers: [{ name: CONTAINER, image }] };
    const pods = world.pods.map((pod) => ({ ...pod, spec: { ...pod.spec, ...spec } }));
    assert.equal(statusOf({ ...world, pods }, PLANNED).version, version);
  });
}
