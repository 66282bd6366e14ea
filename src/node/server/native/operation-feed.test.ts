import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OperateRequest } from '../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { ManualClock } from '../testing/memory-services.ts';
import { OperationFeed } from './operation-feed.ts';

const COUNT = 5000;
const IDS = Array.from({ length: COUNT }, (_, id) => id);

function frameOf(ids: readonly number[]): Uint8Array {
  return OperateRequest.encode({ operations: ids.map((id) => ({ id })) });
}

function runTicks(held: (() => void)[]): void {
  while (held.length > 0) held.shift()?.();
}

function startFeed() {
  const clock = new ManualClock();
  const held = clock.holdSoon();
  const seen = { ids: [] as number[], link: 'open' };
  const feed = new OperationFeed({
    clock,
    take: ({ operations }) => seen.ids.push(...operations.map(({ id }) => id)),
    link: {
      pause: () => Object.assign(seen, { link: 'paused' }),
      resume: () => Object.assign(seen, { link: 'open' }),
      end: () => Object.assign(seen, { link: 'ended' }),
      destroy: ({ code }) => Object.assign(seen, { link: code }),
    },
  });
  return { held, feed, seen };
}

test('a feed yields within a long frame and between many short ones, and keeps their order', () => {
  for (const frames of [[frameOf(IDS)], IDS.map((id) => frameOf([id]))]) {
    const { held, feed, seen } = startFeed();
    for (const frame of frames) feed.push(frame);
    feed.end();
    assert.ok(seen.ids.length < COUNT / 2);
    assert.equal(seen.link, 'paused');
    runTicks(held);
    assert.deepEqual(seen, { ids: IDS, link: 'ended' });
  }
});

test('a paused feed stops within a frame until it is resumed', () => {
  const { held, feed, seen } = startFeed();
  feed.push(frameOf(IDS));
  feed.pause();
  runTicks(held);
  assert.ok(seen.ids.length < COUNT / 2);
  feed.resume();
  runTicks(held);
  assert.deepEqual(seen, { ids: IDS, link: 'open' });
});

test('a closed feed drops the rest of a frame', () => {
  const { held, feed, seen } = startFeed();
  feed.push(frameOf(IDS));
  feed.close();
  runTicks(held);
  assert.ok(seen.ids.length < COUNT / 2);
});

test('a malformed frame breaks the stream, and nothing after it runs', () => {
  const { feed, seen } = startFeed();
  feed.push(frameOf([1, 2]).subarray(0, -1));
  feed.push(frameOf([3]));
  assert.deepEqual(seen, { ids: [], link: 'UNAVAILABLE' });
});
