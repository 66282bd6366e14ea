import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { ManualClock } from '../../../server/testing/memory-services.ts';
import { FairQueue } from './fair-queue.ts';

function rig(capacity: number, contendedMax = capacity) {
  const clock = new ManualClock();
  const queue = new FairQueue({ clock, capacity, contendedMax });
  const running: { readonly name: string; end(): void }[] = [];
  /** The keyspace is the first letter of the name. Resolves with `ok` or the code. */
  const call = (name: string, options: { weight?: number; signal?: AbortSignal } = {}) => {
    const limit = { keyspace: name.charAt(0), deadline: clock.now() + 1000, ...options };
    const work = () => new Promise<void>((end) => running.push({ name, end }));
    return queue.run(limit, work, options.weight).then(
      () => 'ok',
      (error: unknown) => MatrixError.from(error).code,
    );
  };
  const names = () => running.map(({ name }) => name).join(' ');
  const endOldest = () => {
    running.shift()?.end();
    return setImmediate();
  };
  return { clock, call, names, endOldest };
}

test('busy keyspaces come to equal shares, and every keyspace can run a call', async () => {
  const { call, names, endOldest } = rig(12);
  for (const name of 'a'.repeat(30) + 'b'.repeat(30)) void call(name);
  assert.equal(names(), 'a a a a a a b b b');
  for (let ended = 0; ended < 20; ended += 1) await endOldest();
  assert.equal(names().split(' ').sort().join(''), 'aaaabbbb');
  for (const name of 'cdefgh') void call(name, { weight: 100 });
  assert.match(names(), /c d e f g h$/);
});

test('a keyspace runs fewer calls for a while after another has called', async () => {
  const { clock, call, names, endOldest } = rig(8, 2);
  void call('b');
  await endOldest();
  for (const name of 'aaaa') void call(name);
  assert.equal(names(), 'a a');
  for (const _ of 'aaaa') await endOldest();
  clock.advance(2000);
  for (const name of 'aaaa') void call(name);
  assert.equal(names(), 'a a a a');
});

test('light calls count as whole ones once a neighbor calls, even if they wait already', async () => {
  const { call, names, endOldest } = rig(8, 2);
  for (const name of 'a'.repeat(40)) void call(name, { weight: 1 / 4 });
  assert.equal(names(), 'a '.repeat(16).trim());
  void call('b');
  for (let ended = 0; ended < 20; ended += 1) await endOldest();
  assert.equal(names(), 'a a');
});

test('busy keyspaces with light calls share the capacity as with whole ones', async () => {
  const { call, names, endOldest } = rig(12);
  for (const name of 'ab'.repeat(40)) void call(name, { weight: 1 / 4 });
  for (let ended = 0; ended < 20; ended += 1) await endOldest();
  assert.equal(names().split(' ').sort().join(''), 'aaaabbbb');
});

test('calls start in order, and a heavy one runs alone', async () => {
  const { call, names, endOldest } = rig(4);
  for (const weight of [9, 1, 8, 1]) void call(`a${weight}`, { weight });
  assert.equal(names(), 'a9');
  await endOldest();
  assert.equal(names(), 'a1 a8');
});

test('a waiting call that is cancelled, late or one too many never runs', async () => {
  const { clock, call, names, endOldest } = rig(2);
  const abort = new AbortController();
  const results = [
    call('a'),
    call('a', { signal: abort.signal }),
    ...Array.from({ length: 16_384 }, () => call('a')),
  ];
  results.push(call('b'), call('b'));
  abort.abort();
  await endOldest();
  await endOldest();
  assert.equal(names(), 'a b');
  clock.advance(1000);
  await endOldest();
  await endOldest();
  const codes = await Promise.all(results);
  assert.deepEqual(codes.slice(0, 4), ['ok', 'UNAVAILABLE', 'TIMEOUT', 'TIMEOUT']);
  // The newest call takes the turn of a cancelled one.
  assert.deepEqual(codes.slice(-4), ['ok', 'OVERLOADED', 'ok', 'ok']);
  assert.equal(names(), '');
});
