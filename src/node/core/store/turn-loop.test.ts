import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rangeContains } from '../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { encodeCommand } from '../../features/kv/state/commands.ts';
import { putOf, stampOf } from '../../features/kv/testing/machine-harness.ts';
import { LONE_SHARD, ReplicaRig } from '../shard/testing/replica-harness.ts';
import { logRange } from '../storage/keys.ts';
import { MemoryEngine } from '../storage/testing/memory-engine.ts';
import { STORE_LIMITS, storeLimitsFor } from './space/limits.ts';
import { TurnLoop } from './turn-loop.ts';

const MIB = 1024 * 1024;

/** Runs what the loop wants to do soon when the test says so. */
class StandingClock implements Clock {
  readonly waiting: (() => void)[] = [];

  now(): number {
    return 0;
  }

  wallNow(): number {
    return 0;
  }

  after(): { cancel: () => void } {
    return { cancel: () => {} };
  }

  soon(callback: () => void): void {
    this.waiting.push(callback);
  }
}

function loopOn(clock: Clock, engine: MemoryEngine, limits = STORE_LIMITS): TurnLoop {
  return new TurnLoop({
    delay: { beginWrite: () => {}, wrote: () => {} },
    tickMeter: { wrote: () => {} },
    limits,
    engine,
    stored: engine,
    clock,
    observer: NOOP_OBSERVER,
    send: () => {},
    reserve: () => {},
    perform: () => {},
    replicaCorrupted: () => {},
    written: () => {},
    tookTurn: () => {},
    failed: (error) => assert.fail(String(error)),
  });
}

test('a held loop writes nothing, and continues its pending work when resumed', async () => {
  const clock = new StandingClock();
  const engine = new MemoryEngine();
  const loop = loopOn(clock, engine);
  const key = Uint8Array.of(1);
  const written = loop.submit([{ type: 'put', key, value: key }]);
  loop.suspend();
  clock.waiting.shift()?.();
  void loop.submit([]);
  assert.equal(clock.waiting.length, 0);
  assert.equal(engine.get(key), undefined);
  loop.resume();
  clock.waiting.shift()?.();
  await written;
  assert.deepEqual(engine.get(key), Buffer.from(key));
});

test('a held loop can be stopped', async () => {
  const loop = loopOn(new StandingClock(), new MemoryEngine());
  loop.suspend();
  const waiting = loop.submit([]);
  await Promise.all([loop.stop(), assert.rejects(waiting, { code: 'UNAVAILABLE' })]);
  await assert.rejects(loop.nextTurn(), { code: 'UNAVAILABLE' });
});

test('stop() waits for the write in flight without polling', async () => {
  const clock = new StandingClock();
  const disk = Promise.withResolvers<void>();
  const engine = new MemoryEngine({
    commit: async (apply) => {
      await disk.promise;
      apply();
    },
  });
  const loop = loopOn(clock, engine);
  const key = Uint8Array.of(1);
  const written = loop.submit([{ type: 'put', key, value: key }]);
  clock.waiting.shift()?.();
  let isStopped = false;
  const stopped = loop.stop().then(() => {
    isStopped = true;
  });
  await Promise.resolve();
  assert.equal(clock.waiting.length, 0, 'Nothing is asked while the disk works');
  assert.equal(isStopped, false);
  disk.resolve();
  await written;
  await stopped;
  assert.deepEqual(engine.get(key), Buffer.from(key));
});

test('lesson 18: a turn writes a bounded amount, and the remaining replicas go first in the next turn', async () => {
  const ids = [1, 2, 3, 4, 5, 6];
  const turns: number[][] = [];
  const sizes: number[] = [];
  const engine = new MemoryEngine({
    commit: async (apply, operations) => {
      const isOf = (id: number): boolean =>
        operations.some(({ key }) => rangeContains(logRange(id, 0, Number.MAX_SAFE_INTEGER), key));
      turns.push(ids.filter(isOf));
      sizes.push(operations.reduce((sum, one) => sum + ('value' in one ? one.value.length : 0), 0));
      apply();
    },
  });
  const clock = new StandingClock();
  clock.soon = (callback) => setImmediate(callback);
  const loop = loopOn(clock, engine);
  const value = 'x'.repeat(6 * MIB);
  const limits = { uncommittedBytesMax: 100 * MIB, logBytesMax: 100 * MIB };
  for (const id of ids) {
    const rig = await ReplicaRig.open({ ...LONE_SHARD, id }, limits);
    await rig.lead();
    rig.propose(encodeCommand(putOf('key', value, { session: stampOf(1, 1, 1) })));
    loop.enqueue(rig.replica);
  }
  await loop.nextTurn();
  assert.deepEqual(turns, [
    [1, 2, 3],
    [4, 5, 6],
  ]);
  assert.ok(Math.max(...sizes) < 19 * MIB, `${sizes}`);
});

test('a burst on one shard is spread over turns whose size follows the volume', async () => {
  const limits = storeLimitsFor(1024 * MIB);
  const log = logRange(LONE_SHARD.id, 0, Number.MAX_SAFE_INTEGER);
  const logged: number[] = [];
  const engine = new MemoryEngine({
    commit: async (apply, operations) => {
      const entries = operations.filter(({ key }) => rangeContains(log, key));
      logged.push(entries.reduce((sum, one) => sum + ('value' in one ? one.value.length : 0), 0));
      apply();
    },
  });
  const clock = new StandingClock();
  clock.soon = (callback) => setImmediate(callback);
  const loop = loopOn(clock, engine, limits);
  const rig = await ReplicaRig.open(LONE_SHARD, limits);
  await rig.lead();
  const value = 'x'.repeat(MIB / 2);
  for (let sequence = 1; sequence <= 20; sequence += 1) {
    rig.propose(encodeCommand(putOf('key', value, { session: stampOf(1, sequence, 1) })));
  }
  loop.enqueue(rig.replica);
  while (rig.replica.hasWork()) await loop.nextTurn();
  assert.ok(logged.reduce((sum, bytes) => sum + bytes) > 10 * MIB, `${logged}`);
  assert.ok(Math.max(...logged) <= 2 * MIB, `${logged}`);
});
