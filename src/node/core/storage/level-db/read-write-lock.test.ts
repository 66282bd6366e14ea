import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as tick } from 'node:timers/promises';
import { ReadWriteLock } from './read-write-lock.ts';

test('readers share the lock, and a waiting writer blocks later readers', async () => {
  const lock = new ReadWriteLock();
  const holders = new Map<string, () => void>();
  const hold = (name: string) => () => new Promise<void>((release) => holders.set(name, release));
  const release = async (name: string) => {
    holders.get(name)?.();
    holders.delete(name);
    await tick();
    return [...holders.keys()];
  };
  const all = ['r1', 'r2', 'w1', 'r3', 'r4', 'w2'].map((name) =>
    name.startsWith('r') ? lock.read(hold(name)) : lock.write(hold(name)),
  );
  assert.deepEqual([...holders.keys()], ['r1', 'r2']);
  assert.deepEqual(await release('r1'), ['r2']);
  assert.deepEqual(await release('r2'), ['w1']);
  assert.deepEqual(await release('w1'), ['r3', 'r4']);
  assert.deepEqual(await release('r4'), ['r3']);
  assert.deepEqual(await release('r3'), ['w2']);
  assert.deepEqual(await release('w2'), []);
  await Promise.all(all);
});

test('work that fails releases the lock', async () => {
  const lock = new ReadWriteLock();
  const failing = lock.write(() => Promise.reject(new Error('failed')));
  const next = lock.read(async () => 'read');
  await assert.rejects(failing, /failed/);
  assert.equal(await next, 'read');
});
