import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Action, type Ending, History } from '../../../src/lib/verify/history.ts';
import { boundsOfCount, type CountBounds } from './count-bounds.ts';

const PUT: Action = { type: 'put', value: 'v' };
const DELETE: Action = { type: 'delete' };
const APPLIED: Ending = {
  type: 'ok',
  result: { type: 'written', applied: true, existed: false, version: 1 },
};
const UNKNOWN: Ending = { type: 'unknown' };
const FAIL: Ending = { type: 'fail' };

/** Bounds for one key: some calls ended before the count began, others go on meanwhile. */
function bounds(
  before: readonly (readonly [Action, Ending])[],
  meanwhile: readonly Action[] = [],
): CountBounds {
  const history = new History(() => 0);
  for (const [action, ending] of before) {
    history.end(history.begin({ process: 1, key: 'k', action }), ending);
  }
  const { position: start } = history.mark();
  for (const action of meanwhile) history.begin({ process: 2, key: 'k', action });
  return boundsOfCount(history.operations(), { keys: ['k'], start });
}

test('a key counts if it existed throughout, and not if it never existed', () => {
  assert.deepEqual(bounds([]), { min: 0, max: 0 });
  assert.deepEqual(bounds([[PUT, APPLIED]]), { min: 1, max: 1 });
  assert.deepEqual(bounds([[PUT, FAIL]]), { min: 0, max: 0 });
  const gone = bounds([
    [PUT, APPLIED],
    [DELETE, APPLIED],
  ]);
  assert.deepEqual(gone, { min: 0, max: 0 });
  assert.deepEqual(bounds([[PUT, APPLIED]], [PUT]), { min: 1, max: 1 });
});

test('a key that may or may not have existed widens the bounds', () => {
  const either = { min: 0, max: 1 };
  assert.deepEqual(bounds([], [PUT]), either);
  assert.deepEqual(bounds([[PUT, APPLIED]], [DELETE]), either);
  assert.deepEqual(bounds([[PUT, UNKNOWN]]), either);
  const late = bounds([
    [DELETE, UNKNOWN],
    [PUT, APPLIED],
  ]);
  assert.deepEqual(late, either, 'a write of unknown outcome may happen later');
});
