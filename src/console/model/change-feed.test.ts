import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { coalesce, startFeed } from './change-feed.ts';

const LASTING = new Error('Unsupported');

/** Starts a feed whose watches the test writes to, on a clock that the test advances. */
function start({ mock }: TestContext) {
  mock.timers.enable({ apis: ['setTimeout'] });
  const watches: PassThrough[] = [];
  const calls: string[] = [];
  const stop = startFeed({
    watch(signal) {
      const stream = new PassThrough({ objectMode: true, signal });
      watches.push(stream);
      return stream;
    },
    isLasting: (error) => error === LASTING,
    onChange: () => calls.push('change'),
    onState: ({ type }) => calls.push(type),
  });
  const countAfter = async (milliseconds: number): Promise<number> => {
    await settle();
    mock.timers.tick(milliseconds);
    return watches.length;
  };
  /** Fails the open watch, and returns the seconds until the next one. */
  const pauseAfter = async (error: Error): Promise<number> => {
    const count = watches.length;
    watches.at(-1)?.destroy(error);
    let seconds = 1;
    while ((await countAfter(1_000)) === count && seconds < 100) seconds += 1;
    return seconds;
  };
  return { watches, calls, stop, countAfter, pauseAfter };
}

test('each watch causes a refresh when it is established, and not before', async (context) => {
  const { watches, calls, countAfter } = start(context);
  await countAfter(5_000);
  assert.equal(calls.length, 0);
  watches[0]?.end('established');
  assert.deepEqual([await countAfter(999), await countAfter(1)], [1, 2]);
  watches[1]?.write('established');
  watches[1]?.write('changed');
  await settle();
  assert.deepEqual(calls, ['live', 'change', 'live', 'change', 'change']);
});

test('failures lengthen the pause until a watch is established', async (context) => {
  const { watches, calls, pauseAfter } = start(context);
  for (const seconds of [1, 2, 4, 8, 8]) assert.equal(await pauseAfter(new Error('Lost')), seconds);
  watches.at(-1)?.write('established');
  await settle();
  assert.equal(await pauseAfter(new Error('Lost')), 1);
  assert.equal(await pauseAfter(LASTING), 60);
  assert.deepEqual(calls.slice(-4), ['live', 'change', 'retrying', 'unavailable']);
});

test('a stopped feed closes its watch and reports nothing', async (context) => {
  const { watches, calls, stop, countAfter } = start(context);
  stop();
  assert.deepEqual([await countAfter(600_000), watches[0]?.destroyed, calls], [1, true, []]);
});

test('a feed that is stopped during a pause opens no watch', async (context) => {
  const { watches, stop, countAfter } = start(context);
  watches[0]?.end();
  await settle();
  stop();
  assert.equal(await countAfter(600_000), 1);
});

test('coalesce() refreshes at once, and once more after a burst', ({ mock }) => {
  mock.timers.enable({ apis: ['setTimeout'] });
  let count = 0;
  const request = coalesce(() => count++);
  for (let call = 0; call < 100; call += 1) request();
  const counts = [999, 1, 60_000].map((milliseconds) => {
    mock.timers.tick(milliseconds);
    return count;
  });
  request();
  assert.deepEqual([...counts, count], [1, 2, 2, 3]);
});
