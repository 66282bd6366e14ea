import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { VolumeClaim } from '../kube/objects.ts';
import type { World } from '../model/world.ts';
import { plan } from '../plan/plan.ts';
import { applied, conditionIn, worldOf } from '../testing/test-world.ts';

type Sizes = readonly [wanted: string, requested: string, capacity: string];

function worldWith([size, requested, capacity]: Sizes, status: VolumeClaim['status'] = {}): World {
  const resize = (claim: VolumeClaim): VolumeClaim => ({
    ...claim,
    spec: { resources: { requests: { storage: requested } } },
    status: { phase: 'Bound', capacity: { storage: capacity }, ...status },
  });
  return applied(
    worldOf({
      spec: { data: { replicas: 4, storage: { size } } },
      claims: (all) => all.map((one) => (one.metadata.name.includes('-data-') ? resize(one) : one)),
    }),
  );
}

const REQUESTS: readonly (readonly [Sizes, next: string | undefined])[] = [
  [['2Gi', '1Gi', '1Gi'], '2Gi'],
  [['2Gi', '100Ti', '1Gi'], '2Gi'],
  [['1Gi', '100Ti', '1Gi'], '1025Mi'],
  [['512Mi', '100Ti', '1Gi'], '1025Mi'],
  [['1G', '100T', '1G'], '954Mi'],
  [['1Gi', '1025Mi', '1Gi'], undefined],
  [['1Gi', '1025Mi', '2Gi'], undefined],
  [['10Gi', '1Gi', '10Gi'], undefined],
];

for (const [sizes, next] of REQUESTS) {
  const [wanted, requested, capacity] = sizes;
  test(`size ${wanted}, request ${requested} and capacity ${capacity} lead to ${next ?? 'no change'}`, () => {
    const [action] = plan(worldWith(sizes)).actions;
    assert.equal(action?.type === 'fit-claim' ? action.size : undefined, next);
  });
}

test('a corrected size is not reported as an attempt to shrink', () => {
  assert.equal(
    conditionIn(worldWith(['1Gi', '1025Mi', '2Gi']), 'Progressing').reason,
    'Reconciled',
  );
});

function condition(type: string, message = ''): VolumeClaim['status'] {
  return { conditions: [{ type, status: 'True', message }] };
}

function state(storage: string): VolumeClaim['status'] {
  return { allocatedResourceStatuses: { storage } };
}

const REPORTS: readonly (readonly [VolumeClaim['status'], reason: string, RegExp])[] = [
  [{}, 'VolumeResizePending', /kubectl describe pvc -n kv data-demo-data-0/],
  [condition('Resizing'), 'ResizingVolumes', /1Gi to 2Gi/],
  [state('NodeResizeInProgress'), 'ResizingVolumes', /1Gi to 2Gi/],
  [condition('FileSystemResizePending'), 'VolumeResizePending', /file system/],
  [state('NodeResizePending'), 'VolumeResizePending', /file system/],
  [condition('ControllerResizeError', 'quota exceeded'), 'VolumeResizeFailed', /quota exceeded/],
  [condition('NodeResizeError', 'resize2fs failed'), 'VolumeResizeFailed', /resize2fs/],
  [state('ControllerResizeInfeasible'), 'VolumeResizeFailed', /Infeasible/],
  [state('NodeResizeFailed'), 'VolumeResizeFailed', /NodeResizeFailed/],
];

for (const [status, reason, message] of REPORTS) {
  test(`PVC status ${JSON.stringify(status)} is reported as ${reason}`, () => {
    const progressing = conditionIn(worldWith(['2Gi', '2Gi', '1Gi'], status), 'Progressing');
    assert.equal(progressing.reason, reason);
    assert.match(progressing.message, message);
  });
}
