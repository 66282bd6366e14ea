import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import {
  FIRST_CLUSTER_VERSION,
  WATCH_VERSION,
} from '../../../lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { VersionGate } from '../../core/routing/version-gate.ts';
import { FEATURES } from './version-gate.ts';

function watchOnStaleNode(committedVersion: () => Promise<number>) {
  const clock = new SystemClock();
  const clusterVersion = () => FIRST_CLUSTER_VERSION;
  const gate = new VersionGate(FEATURES, { clock, clusterVersion, committedVersion });
  return gate.run('watch', { deadline: clock.now() }, () => assert.fail('The call must not run'));
}

test('a feature is unsupported if Prophet confirms the lower version', async () => {
  await assert.rejects(
    watchOnStaleNode(async () => WATCH_VERSION - 1),
    { code: 'UNSUPPORTED' },
  );
});

test('a node that may have missed the version lets the caller retry', async () => {
  const unreachable = () => Promise.reject(new MatrixError('TIMEOUT', 'No response'));
  for (const prophet of [unreachable, async () => WATCH_VERSION]) {
    await assert.rejects(watchOnStaleNode(prophet), {
      code: 'UNAVAILABLE',
      outcome: 'not-applied',
    });
  }
});
