import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../node/server/testing/memory-services.ts';
import type { MatrixError } from '../kernel/errors.ts';
import { between, SeededRandom } from '../kernel/random.ts';
import { DeadlineQueue, type DeadlineQueueOptions, type QueuedCall } from './deadline-queue.ts';

type Call = Partial<QueuedCall> & { readonly timeoutMs?: number; readonly weight?: number };

const SERIAL = { serial: { heavyWeight: 10, batchedWeight: 0 } };

function rig(callsMax: number, options: Partial<DeadlineQueueOptions> = {}) {
  const clock = new ManualClock();
  const hasCapacity = ({ running }: DeadlineQueue) => running < callsMax;
  const queue = new DeadlineQueue({ clock, awaited: 'others', hasCapacity, ...options });
  const ends: (() => void)[] = [];
  /** The name of each call that starts, and the name and code of each that fails. */
  const events: string[] = [];
  const call = (name: string, { timeoutMs = 1000, weight, ...rest }: Call = {}) => {
    const work = () => {
      events.push(name);
      return new Promise<void>((end) => ends.push(end));
    };
    queue
      .run({ deadline: clock.now() + timeoutMs, ...rest }, work, weight)
      .catch(({ code, outcome }: MatrixError) => events.push(`${name} ${code} ${outcome}`));
  };
  /** Ends the oldest running call after this time, and returns the events since the last end. */
  const endAfter = async (ms: number) => {
    clock.advance(ms);
    ends.shift()?.();
    await setImmediate();
    return events.splice(0).sort();
  };
  /** Like `endAfter`, for all running calls. */
  const endAll = (ms: number) => {
    clock.advance(ms);
    for (const end of ends.splice(0)) end();
    return endAfter(0);
  };
  return { clock, queue, call, endAfter, endAll };
}

test('a backlog that drains in time is served in order, however long it waits', async () => {
  const { call, endAfter } = rig(1);
  for (let number = 10; number < 55; number += 1) call(`${number}`);
  await endAfter(20);
  for (let number = 12; number < 55; number += 1) {
    if (number === 45) call('later');
    assert.deepEqual(await endAfter(20), [`${number}`]);
  }
  assert.deepEqual(await endAfter(20), ['later']);
});

for (const timeoutMs of [25, 100, 1000]) {
  test(`a tenfold load with timeouts of ${timeoutMs} ms keeps the goodput`, async () => {
    const { call, endAfter, clock } = rig(1);
    const waitedMs: number[] = [];
    for (let round = 0; round < 300; round += 1) {
      clock.advance(10);
      for (let count = 0; count < 10; count += 1) call(`${clock.now()}`, { timeoutMs });
      const started = (await endAfter(0)).filter((event) => !event.includes(' '));
      waitedMs.push(...started.map((calledAt) => clock.now() - Number(calledAt)));
    }
    assert.ok(waitedMs.length >= 300);
    assert.ok(Math.max(...waitedMs) + 10 <= timeoutMs);
  });
}

test('a stall rejects no call that has a quarter of its time left', async () => {
  const { call, clock, endAfter } = rig(1);
  for (const name of 'abc') call(name);
  clock.advance(700);
  call('d');
  const events = [];
  for (const _ of 'abcd') events.push(...(await endAfter(1)));
  assert.deepEqual(events.sort(), [...'abcd']);
});

test('a cancelled call never starts, and the newest takes its turn', async () => {
  const { call, endAfter } = rig(1);
  const abort = new AbortController();
  call('a');
  call('b', { signal: abort.signal });
  for (const name of 'cd') call(name);
  abort.abort();
  assert.deepEqual(await endAfter(1), ['a', 'b UNAVAILABLE not-applied', 'd']);
  assert.deepEqual(await endAfter(1), ['c']);
});

test('a continued call precedes new ones, and a call that gets no turn times out', async () => {
  const { call, endAfter } = rig(1);
  for (const name of 'ab') call(name);
  call('c', { isContinued: true });
  assert.deepEqual(await endAfter(1), ['a', 'c']);
  assert.deepEqual(await endAfter(999), ['b TIMEOUT not-applied']);
});

test('an idle serial queue rejects only a heavy call, and only while it knows its speed', async () => {
  const { call, endAfter } = rig(2, SERIAL);
  call('first', { weight: 10 });
  await endAfter(500);
  call('heavy', { weight: 10, timeoutMs: 400 });
  assert.deepEqual(await endAfter(0), ['heavy OVERLOADED not-applied']);
  call('light', { timeoutMs: 10 });
  assert.deepEqual(await endAfter(1), ['light']);
  await endAfter(1000);
  call('heavy', { weight: 10, timeoutMs: 400 });
  assert.deepEqual(await endAfter(0), ['heavy']);
});

test('the latency of light calls does not reject a heavy one', async () => {
  const { call, endAfter } = rig(2, SERIAL);
  call('light');
  await endAfter(30);
  call('heavy', { weight: 1000 });
  assert.deepEqual(await endAfter(0), ['heavy']);
});

test('a serial queue starts fewer calls at a time if their deadlines are short', async () => {
  const { call, endAfter, queue } = rig(8, SERIAL);
  call('first', { weight: 10 });
  await endAfter(100);
  for (const name of 'abc') call(name, { timeoutMs: 250, weight: 10 });
  assert.equal(queue.running, 1);
  call('patient', { timeoutMs: 10_000 });
  const rejected = ['b OVERLOADED not-applied', 'c OVERLOADED not-applied'];
  assert.deepEqual(await endAfter(200), ['a', ...rejected, 'patient']);
});

test('a burst that ends in batches loses no call, whatever the batches predict', async () => {
  for (let seed = 1; seed <= 500; seed += 1) {
    const random = new SeededRandom(seed);
    const serial = { heavyWeight: 4096, batchedWeight: 256 };
    const { clock, call, endAll, queue } = rig(4096, { serial });
    // Time also passes while the queue works.
    const now = clock.now.bind(clock);
    let readings = 0;
    clock.now = () => now() + readings++ / 1000;
    const events: string[] = [];
    for (let left = 1100; left > 0 || queue.running > 0;) {
      for (let count = 1 << between(random, 0, 10); count > 0 && left > 0; count -= 1, left -= 1) {
        call('put', { timeoutMs: 10_000 });
        clock.advance(between(random, 0, 2));
      }
      events.push(...(await endAll(between(random, 1, 1 << between(random, 1, 11)))));
    }
    assert.deepEqual([...new Set(events)], ['put'], `seed ${seed}`);
  }
});
