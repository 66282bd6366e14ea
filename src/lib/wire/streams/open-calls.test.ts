import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../node/server/testing/memory-services.ts';
import type { Attempt } from '../../retry/attempt.ts';
import { OpenCalls } from './open-calls.ts';

/** Three open calls, with the ids 1 to 3. */
function threeCalls() {
  const calls = new OpenCalls<string>({ clock: new ManualClock(), address: 'node:1' });
  const deadline = Number.MAX_SAFE_INTEGER;
  const attempts = [1, 2, 3].map((): Attempt => ({ deadline, call: undefined, interrupt() {} }));
  const answers = attempts.map((attempt) => calls.open(deadline, attempt).response);
  const moving = () => attempts.map(({ call }) => Number.isFinite(call?.progressAt()));
  return { calls, attempts, answers, moving };
}

test('a response is progress for later calls, and not for one that it has overtaken', () => {
  const { calls, moving } = threeCalls();
  calls.noteResponse({ answers: [{ id: 2 }] });
  assert.deepEqual(moving(), [false, false, true]);
});

test('an upload is progress only for the calls that the node does not have yet', () => {
  const { calls, moving } = threeCalls();
  calls.noteResponse({ answers: [], receivingAfter: 1 });
  assert.deepEqual(moving(), [false, true, true]);
});

test('the response to a ping is no progress', () => {
  const { calls, moving } = threeCalls();
  calls.noteResponse({ answers: [{ id: 0 }] });
  assert.deepEqual(moving(), [false, false, false]);
});

test('a call that is cancelled while it is queued is never sent', async () => {
  const { calls, attempts, answers } = threeCalls();
  attempts[0]?.call?.cancel();
  assert.equal(calls.markSent(1), undefined);
  await assert.rejects(Promise.race(answers), { code: 'TIMEOUT', outcome: 'not-applied' });
});
