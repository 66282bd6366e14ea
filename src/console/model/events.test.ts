import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ListedEvent } from '../../lib/api/admin/activity.ts';
import { mergeEvents, withoutFinishedStarts } from './events.ts';

function event(second: number, type = 'store-up'): ListedEvent {
  const time = new Date(second * 1_000).toISOString();
  return { id: `1-${second}`, time, type, severity: 'info', message: '', shardId: 5 };
}

test('mergeEvents() keeps each event once, newest first, up to a limit', () => {
  const lists = { known: [event(3), event(2)], received: [event(4), event(3), event(1)] };
  assert.deepEqual(mergeEvents(lists), [event(4), event(3), event(2), event(1)]);
  const many = Array.from({ length: 600 }, (_, at) => event(at));
  assert.deepEqual(mergeEvents({ known: [], received: many }).at(-1), event(100));
});

test('withoutFinishedStarts() keeps the starts of running and failed operations', () => {
  const steps = ['started', 'finished', 'started', 'failed', 'started'];
  const events = steps.map((step, at) => event(9 - at, `operation-${step}`));
  assert.deepEqual(withoutFinishedStarts(events), events.toSpliced(2, 1));
});
