import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, type KeyRange, unsharedRange } from '../../../../lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { dataRange, logRange } from '../../storage/keys.ts';
import { DEAD_BYTES_MIN, SpaceReclaimer, WORTH_BYTES } from './space-reclaimer.ts';

class SlowCompaction {
  readonly ranges: KeyRange[] = [];
  #finish: ((error?: Error) => void) | undefined;

  compact(range: KeyRange): Promise<void> {
    assert.equal(this.#finish, undefined, 'One compaction at a time');
    this.ranges.push(range);
    return new Promise((resolve, reject) => {
      this.#finish = (error) => (error === undefined ? resolve() : reject(error));
    });
  }

  async finish(error?: Error): Promise<void> {
    const finish = this.#finish;
    this.#finish = undefined;
    finish?.(error);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

const MIB = 2 ** 20;
const PORTS = { observer: NOOP_OBSERVER, clock: { now: () => 0 }, host: { liveBytesIn: () => 0 } };
const rangeOf = (at: number): KeyRange =>
  unsharedRange(dataRange({ start: Uint8Array.of(at), end: Uint8Array.of(at + 1) }));

test('a range is compacted once enough of it was deleted, one range at a time', async () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS });
  reclaimer.deleted(rangeOf(1), 60 * MIB);
  reclaimer.deleted(rangeOf(2), 60 * MIB);
  assert.deepEqual(engine.ranges, []);
  reclaimer.deleted(rangeOf(1), 4 * MIB);
  reclaimer.deleted(rangeOf(2), 4 * MIB);
  assert.deepEqual(engine.ranges, [rangeOf(1)]);
  await engine.finish();
  assert.deepEqual(engine.ranges, [rangeOf(1), rangeOf(2)]);
  await engine.finish();
  reclaimer.deleted(rangeOf(1), WORTH_BYTES - 1);
  assert.equal(engine.ranges.length, 2);
});

test('a large unsplit range is compacted only once a quarter of its size was deleted', () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS });
  reclaimer.deletedFromUnsplit(rangeOf(1), 448 * MIB, 2048 * MIB);
  assert.deepEqual(engine.ranges, []);
  reclaimer.deletedFromUnsplit(rangeOf(1), 64 * MIB, 2048 * MIB);
  assert.deepEqual(engine.ranges, [rangeOf(1)]);
});

test('low disk space lowers the compaction threshold, also for earlier deletes', async () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS });
  reclaimer.deleted(rangeOf(1), MIB);
  reclaimer.deleted(rangeOf(2), MIB - 1);
  reclaimer.spaceIsShort(true);
  const urgent = [1, 2].map((shardId) => ({ ...rangeOf(shardId), isSpaceShort: true }));
  assert.deepEqual(engine.ranges, urgent.slice(0, 1));
  await engine.finish();
  reclaimer.deleted(rangeOf(2), 1);
  assert.deepEqual(engine.ranges, urgent);
  await engine.finish();
  reclaimer.spaceIsShort(false);
  reclaimer.deleted(rangeOf(1), WORTH_BYTES - 1);
  assert.equal(engine.ranges.length, 2);
});

test('a Raft log is compacted only if tables hold much of it, or space is short', async () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS });
  const log = logRange(1, 0, Number.MAX_SAFE_INTEGER);
  reclaimer.deleted(log, WORTH_BYTES);
  await engine.finish();
  reclaimer.spaceIsShort(true);
  reclaimer.deleted(log, WORTH_BYTES);
  assert.deepEqual(engine.ranges, [
    { ...log, bytesMin: DEAD_BYTES_MIN },
    { ...log, isSpaceShort: true },
  ]);
});

test('a failed compaction does not stop later ones', async () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS });
  reclaimer.deleted(rangeOf(1), WORTH_BYTES);
  await engine.finish(new Error('Disk is busy'));
  reclaimer.deleted(rangeOf(2), WORTH_BYTES);
  assert.deepEqual(engine.ranges, [rangeOf(1), rangeOf(2)]);
});

test('a full disk is swept once for uncounted deletes, and counted ones go first', async () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS });
  const border = Uint8Array.of(7);
  reclaimer.sweep(() => [border]);
  assert.equal(engine.ranges.length, 0);
  reclaimer.spaceIsShort(true);
  reclaimer.sweep(() => [border]);
  reclaimer.deleted(rangeOf(1), WORTH_BYTES);
  for (let count = 0; count < 3; count += 1) await engine.finish();
  reclaimer.sweep(() => [border]);
  const ranges = [{ start: EMPTY, end: border }, rangeOf(1), { start: border, end: EMPTY }];
  assert.deepEqual(
    engine.ranges,
    ranges.map((range) => ({ ...range, isSpaceShort: true })),
  );
});

const between = (start: number, end: number) => ({ start: Buffer.of(start), end: Buffer.of(end) });

test('a range that is mostly deleted is compacted long before the threshold', () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS });
  reclaimer.deleted(between(1, 2), DEAD_BYTES_MIN, DEAD_BYTES_MIN + 2);
  reclaimer.reclaimDead();
  assert.equal(engine.ranges.length, 0);
  reclaimer.deleted(between(1, 2), 1, DEAD_BYTES_MIN + 1);
  reclaimer.reclaimDead();
  assert.equal(engine.ranges.length, 1);
});

test('small emptied shards are compacted together once they are adjacent', () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS });
  for (const start of [1, 3, 5])
    reclaimer.deleted(between(start, start + 1), DEAD_BYTES_MIN / 2, 0);
  reclaimer.reclaimDead();
  assert.equal(engine.ranges.length, 0);
  reclaimer.deleted(between(2, 3), 1, 0);
  reclaimer.reclaimDead();
  assert.deepEqual(
    engine.ranges.map(({ start, end }) => [start[0], end[0]]),
    [[1, 4]],
  );
});

test('compactions of mostly deleted ranges take a tenth of the time', async () => {
  const engine = new SlowCompaction();
  let now = 0;
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS, clock: { now: () => now } });
  for (const start of [1, 3]) reclaimer.deleted(between(start, start + 1), DEAD_BYTES_MIN, 0);
  reclaimer.reclaimDead();
  now = 100;
  await engine.finish();
  const countAt = (ms: number) => {
    now = ms;
    reclaimer.reclaimDead();
    return engine.ranges.length;
  };
  assert.deepEqual([countAt(999), countAt(1000)], [1, 2]);
});

test('an emptied range is compacted without any counted delete', () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS });
  reclaimer.emptied(between(1, 2));
  reclaimer.reclaimDead();
  assert.equal(engine.ranges.length, 1);
});

test('a range that has filled up since it was empty does not widen a compaction', () => {
  const engine = new SlowCompaction();
  const reclaimer = new SpaceReclaimer({ engine, ...PORTS, host: { liveBytesIn: () => 2 ** 36 } });
  reclaimer.deleted(between(1, 9), 10, 0);
  reclaimer.deleted(between(3, 4), DEAD_BYTES_MIN, 0);
  reclaimer.reclaimDead();
  assert.deepEqual(
    engine.ranges.map(({ start, end }) => [start[0], end[0]]),
    [[3, 4]],
  );
});

test('a quick compaction does not shorten the pause that a slow one has earned', async () => {
  const engine = new SlowCompaction();
  let now = 0;
  const reclaimer = new SpaceReclaimer({ ...PORTS, engine, clock: { now: () => now } });
  reclaimer.deleted(rangeOf(1), 2 ** 30);
  reclaimer.deleted(rangeOf(2), 2 ** 30);
  now = 1000;
  await engine.finish();
  await engine.finish();
  reclaimer.emptied(rangeOf(3));
  now = 9999;
  reclaimer.reclaimDead();
  assert.equal(engine.ranges.length, 2);
  now = 10_000;
  reclaimer.reclaimDead();
  assert.equal(engine.ranges.length, 3);
});
