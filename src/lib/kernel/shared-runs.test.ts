import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { SharedRuns } from './shared-runs.ts';

test('callers share the run after the current one, even if that fails', async () => {
  const started: PromiseWithResolvers<string>[] = [];
  const runs = new SharedRuns(() => {
    const run = Promise.withResolvers<string>();
    started.push(run);
    return run.promise;
  });
  const first = runs.run();
  await setImmediate();
  const later = [runs.run(), runs.run()];
  await setImmediate();
  assert.equal(started.length, 1);
  started[0]?.reject(new Error('failed'));
  await assert.rejects(first, /failed/);
  await setImmediate();
  started[1]?.resolve('fresh');
  assert.deepEqual(await Promise.all(later), ['fresh', 'fresh']);
  assert.equal(started.length, 2);
});
