import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '../../../test/deploy/operator/hand-clock.ts';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { Attempts } from './attempts.ts';

test('an abandoned action is forgotten, while one that keeps failing keeps its backoff', () => {
  const clock = new HandClock();
  const attempts = new Attempts({ clock, random: new SeededRandom(1) });
  for (let round = 0; round < 10; round += 1) attempts.failed('abandoned', 'refused');
  for (let round = 0; round < 24; round += 1) {
    clock.advance(300_000);
    attempts.failed('retried', 'refused');
  }
  attempts.failed('abandoned', 'refused');
  clock.advance(2_000);
  assert.equal(attempts.errorInBackoff('abandoned'), undefined);
  assert.equal(attempts.errorInBackoff('retried'), 'refused');
});
