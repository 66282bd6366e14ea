import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { tellsOfDisk } from './disk-faults.ts';
import { Scheduler } from './scheduler.ts';
import { SimulatedClock } from './simulated-clock.ts';
import { SimulatedDisk } from './simulated-disk.ts';

const KEY = utf8('key');
const SPEED = { writeMicrosMin: 1_000, writeMicrosMax: 5_000, slowPerMille: 0 };

interface Rig {
  readonly scheduler: Scheduler;
  readonly disk: SimulatedDisk;
  readonly clock: SimulatedClock;
  readonly engine: Engine;
}

async function rig(seed = 1, speed = SPEED): Promise<Rig> {
  const scheduler = new Scheduler();
  const disk = new SimulatedDisk({
    random: new SeededRandom(seed),
    speed,
    now: () => scheduler.now(),
  });
  const clock = new SimulatedClock({ scheduler });
  return { scheduler, disk, clock, engine: await disk.open(clock) };
}

function read(engine: Engine): string | undefined {
  const bytes = engine.get(KEY);
  return bytes === undefined ? undefined : view(bytes).toString();
}

/** Writes and tells when the disk has it. */
function write(engine: Engine, value: string): { isDurable: boolean } {
  const state = { isDurable: false };
  void engine.write([{ type: 'put', key: KEY, value: utf8(value) }]).then(() => {
    state.isDurable = true;
  });
  return state;
}

const ANY = { mayHarm: (): boolean => true };

describe('the simulated disk', () => {
  test('a write takes time and then survives every crash', async () => {
    const { scheduler, disk, clock, engine } = await rig();
    const state = write(engine, 'a');
    await scheduler.run({ untilMs: 0.5 });
    assert.equal(state.isDurable, false);
    await scheduler.run({ untilMs: 10 });
    assert.equal(state.isDurable, true);
    clock.kill();
    assert.equal(disk.crash(), 'idle');
    assert.equal(read(await disk.open(new SimulatedClock({ scheduler }))), 'a');
  });

  test('lesson 24: a crash loses or keeps the write in flight, which is never reported durable', async () => {
    const seen = new Set<string>();
    for (let seed = 1; seed <= 20; seed += 1) {
      const { scheduler, disk, clock, engine } = await rig(seed);
      const state = write(engine, 'a');
      await scheduler.run({ untilMs: 0.5 });
      clock.kill();
      const fate = disk.crash();
      const reopened = await disk.open(new SimulatedClock({ scheduler }));
      await scheduler.run({ untilMs: 100 });
      assert.equal(state.isDurable, false);
      assert.equal(read(reopened), fate === 'kept' ? 'a' : undefined);
      seen.add(fate);
    }
    assert.deepEqual([...seen].sort(), ['kept', 'lost']);
  });

  test('a dead process cannot write any more', async () => {
    const { scheduler, disk, clock, engine } = await rig();
    clock.kill();
    disk.crash();
    write(engine, 'ghost');
    const reopened = await disk.open(new SimulatedClock({ scheduler }));
    await scheduler.run({ untilMs: 100 });
    assert.equal(read(reopened), undefined);
    assert.equal(disk.crash(), 'idle');
  });

  test('a stalled disk completes no write until the stall ends', async () => {
    const { scheduler, disk, engine } = await rig();
    disk.troubles.stall(1_000);
    const state = write(engine, 'a');
    await scheduler.run({ untilMs: 999 });
    assert.equal(state.isDurable, false);
    await scheduler.run({ untilMs: 1_010 });
    assert.equal(state.isDurable, true);
  });

  test('a slow disk takes longer, and is fast again afterwards', async () => {
    const { scheduler, disk, engine } = await rig();
    disk.troubles.slowDown(50, 1_000);
    const slow = write(engine, 'a');
    await scheduler.run({ untilMs: 49 });
    assert.equal(slow.isDurable, false);
    await scheduler.run({ untilMs: 1_001 });
    assert.equal(slow.isDurable, true);
    const fast = write(engine, 'b');
    await scheduler.run({ untilMs: 1_010 });
    assert.equal(fast.isDurable, true);
  });

  test('a disk reports its usage, and rejects writes when it is full', async () => {
    const { scheduler, disk, engine } = await rig();
    const empty = disk.space();
    disk.troubles.fill(90, 1_000);
    const { capacityBytes, freeBytes } = disk.space();
    assert.equal(capacityBytes, empty.capacityBytes);
    assert.equal(Math.round((freeBytes * 100) / capacityBytes), 10);
    write(engine, 'a');
    await scheduler.run({ untilMs: 10 });
    assert.ok(disk.space().freeBytes < freeBytes);
    disk.troubles.fill(100, 1_000);
    assert.equal(disk.space().freeBytes, 0);
    const failure = engine.write([{ type: 'delete', key: KEY }]).catch((error: unknown) => error);
    await scheduler.run({ untilMs: 20 });
    const error = await failure;
    assert.ok(error instanceof MatrixError && error.code === 'DISK_FULL', String(error));
    assert.ok(tellsOfDisk(error));
    assert.equal(read(disk.copy()), 'a');
  });

  test('a write that fails may have reached the disk, and no other follows it', async () => {
    const seen = new Set<string | undefined>();
    for (let seed = 1; seed <= 20; seed += 1) {
      const { scheduler, disk, engine } = await rig(seed);
      disk.troubles.failNextWrite();
      const put = { type: 'put', key: KEY, value: utf8('a') } as const;
      const failure = engine.write([put]).catch((error: unknown) => error);
      await scheduler.run({ untilMs: 10 });
      assert.ok(tellsOfDisk(await failure));
      assert.ok(tellsOfDisk(await engine.write([put]).catch((error: unknown) => error)));
      seen.add(read(await disk.open(new SimulatedClock({ scheduler }))));
    }
    assert.deepEqual([...seen].sort(), ['a', undefined]);
  });

  test('reads of a flaky disk fail intermittently, and never return wrong data', async () => {
    const { scheduler, disk, engine } = await rig();
    write(engine, 'a');
    await scheduler.run({ untilMs: 10 });
    disk.troubles.failReads(1_000);
    const answers = Array.from({ length: 100 }, () => {
      try {
        return read(engine);
      } catch (error) {
        return tellsOfDisk(error);
      }
    });
    assert.deepEqual(new Set(answers), new Set(['a', true]));
    await scheduler.run({ untilMs: 1_000 });
    assert.ok(Array.from({ length: 100 }, () => read(engine)).every((value) => value === 'a'));
  });

  test('a flipped bit persists, also for handles that were opened before', async () => {
    const { scheduler, disk, engine } = await rig();
    write(engine, 'a');
    await scheduler.run({ untilMs: 10 });
    assert.equal(disk.flipBit({ kinds: ['log'], mayHarm: () => true }), undefined);
    assert.equal(disk.flipBit({ mayHarm: () => false }), undefined);
    assert.equal(disk.isDamaged, false);
    assert.match(disk.flipBit(ANY) ?? '', /^bit [0-7] of other 6b6579$/);
    assert.equal(disk.isDamaged, true);
    const value = read(engine) ?? '';
    assert.equal(value.length, 1);
    assert.notEqual(value, 'a');
    assert.equal(read(await disk.open(new SimulatedClock({ scheduler }))), value);
  });

  test('a replacement disk is empty', async () => {
    const { scheduler, disk, clock, engine } = await rig();
    write(engine, 'a');
    await scheduler.run({ untilMs: 10 });
    clock.kill();
    disk.crash();
    disk.wipe();
    assert.equal(disk.flipBit(ANY), undefined);
    assert.equal(read(await disk.open(new SimulatedClock({ scheduler }))), undefined);
  });

  test('a replaced disk can be reinserted and removed again', async () => {
    const { scheduler, disk, clock, engine } = await rig();
    assert.equal(disk.hasFormer, false);
    write(engine, 'a');
    await scheduler.run({ untilMs: 10 });
    clock.kill();
    disk.crash();
    disk.wipe();
    for (const value of ['a', undefined, 'a']) {
      disk.exchange();
      assert.equal(read(await disk.open(new SimulatedClock({ scheduler }))), value);
      disk.crash();
    }
  });

  test('random slow writes end with the other faults', async () => {
    const { scheduler, disk, engine } = await rig(1, { ...SPEED, slowPerMille: 1_000 });
    disk.troubles.end();
    const written = write(engine, 'a');
    await scheduler.run({ untilMs: scheduler.now() + 50 });
    assert.equal(written.isDurable, true);
  });

  test('the end of a stall lets the write through', async () => {
    const { scheduler, disk, engine } = await rig();
    disk.troubles.stall(1_000_000);
    const state = write(engine, 'a');
    await scheduler.run({ untilMs: 500 });
    disk.troubles.end();
    await scheduler.run({ untilMs: 700 });
    assert.equal(state.isDurable, true);
  });
});
