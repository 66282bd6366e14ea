import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { must } from '../../../src/lib/kernel/assert.ts';
import { EMPTY, keyAfter, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import {
  chance,
  generateBytes,
  type Random,
  SeededRandom,
} from '../../../src/lib/kernel/random.ts';
import { BlobEngine } from '../../../src/node/core/storage/blob-engine/blob-engine.ts';
import {
  CorruptRecordError,
  checksummedRecord,
  openRecord,
} from '../../../src/node/core/storage/checksum.ts';
import type { Engine, ScanOptions, WriteOperation } from '../../../src/node/core/storage/engine.ts';
import type { SpareBytes } from '../../../src/node/core/storage/engine-snapshot-space.ts';
import {
  blobListKey,
  blobUsageKey,
  dataKey,
  identKey,
} from '../../../src/node/core/storage/keys.ts';
import { engineSuite } from '../../../src/node/core/storage/testing/engine-suite.ts';
import { MemoryEngine, MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { until } from '../../harness/until.ts';
import { bytesIn, SimulatedBlobFiles } from '../../sim/world/simulated-blob-files.ts';
import type { FileContents, LateWrite } from '../../sim/world/simulated-files.ts';

const LIMITS = { valueBytesMin: 50, fileBytes: 2_000, garbageBytes: 1_000_000 };
const ALL = { start: EMPTY, end: EMPTY, limit: 10_000, bytesMax: 1e9 };

class Disk {
  readonly state = new MemoryState();
  readonly contents: FileContents = new Map();
  readonly losses: string[] = [];
  readonly failures: string[] = [];
  readonly random: Random;
  /** After so many writes power is lost, in the middle of the next one. */
  writesLeft = Number.POSITIVE_INFINITY;
  spareBytes: SpareBytes | undefined;
  readonly warnings: string[] = [];

  constructor(seed = 1) {
    this.random = new SeededRandom(seed);
  }

  open(limits = LIMITS): Promise<BlobEngine> {
    const { state, contents, random } = this;
    const commit = async ({ apply, tear }: LateWrite): Promise<void> => {
      this.writesLeft -= 1;
      if (this.writesLeft >= 0) return apply();
      if (this.writesLeft === -1) tear();
      throw new Error('Power is lost');
    };
    const commitBatch = (apply: () => void): Promise<void> => {
      const tear = (): boolean => {
        if (chance(random, 1, 2)) apply();
        return false;
      };
      return commit({ apply, tear });
    };
    return BlobEngine.open({
      name: 'test',
      clock: new SystemClock(),
      limits,
      log: { ...NOOP_OBSERVER.log, warn: (_, text) => void this.warnings.push(text) },
      spareBytes: this.spareBytes,
      database: new MemoryEngine({ state, commit: commitBatch }),
      files: new SimulatedBlobFiles({ contents, random, commit }),
      onLoss: async (reason) => void this.losses.push(reason),
      onFailure: ({ text }) => this.failures.push(text),
    });
  }

  /** As it lies in the database. */
  stored(key: Uint8Array): Uint8Array {
    return must(new MemoryEngine({ state: this.state.clone() }).get(key), 'The key is there');
  }
}

const keyOf = (number: number): Uint8Array => dataKey(utf8(`key ${number}`));

function put(number: number, text = 'x'): WriteOperation & { type: 'put' } {
  const key = keyOf(number);
  return { type: 'put', key, value: checksummedRecord(1, key, Buffer.alloc(95, text)) };
}

function draw(random: Random, keys: number): WriteOperation[] {
  return Array.from({ length: 1 + random.below(12) }, (): WriteOperation => {
    const key = chance(random, 1, 20) ? identKey() : keyOf(random.below(keys));
    if (chance(random, 1, 5)) return { type: 'delete', key };
    return { type: 'put', key, value: generateBytes(random, random.below(200)) };
  });
}

function drawScan(random: Random): ScanOptions {
  const bound = (): Uint8Array => (chance(random, 1, 2) ? EMPTY : keyOf(random.below(400)));
  return {
    start: bound(),
    end: bound(),
    reverse: chance(random, 1, 2),
    limit: 1 + random.below(400),
    bytesMax: 1 + random.below(40_000),
    keysOnly: chance(random, 1, 5),
  };
}

async function fill(engine: Engine, count: number, text = 'x'): Promise<void> {
  await engine.write(Array.from({ length: count }, (_, number) => put(number, text)));
}

async function compact(engine: BlobEngine, isSpaceShort = false): Promise<void> {
  await engine.compact({ ...ALL, isSpaceShort });
  await engine.collected();
}

/** Overwrites random keys of the first thousand, and returns the peak size of the files. */
async function churn(disk: Disk, engine: Engine, first = 0): Promise<number> {
  let peakBytes = 0;
  for (let round = 0; round < 100; round += 1) {
    const next = (): WriteOperation => put(first + disk.random.below(1_000 - first), 'new');
    await engine.write(Array.from({ length: 20 }, next));
    await new Promise(setImmediate);
    peakBytes = Math.max(peakBytes, bytesIn(disk.contents));
  }
  return peakBytes;
}

const only = (number: number) => ({ ...ALL, start: keyOf(number), end: keyAfter(keyOf(number)) });

function deleteEvery(step: number, count: number): WriteOperation[] {
  return Array.from({ length: count / step }, (_, at) => ({
    type: 'delete',
    key: keyOf(at * step),
  }));
}

engineSuite('BlobEngine', async () => {
  const disk = new Disk();
  let engine = await disk.open();
  const reopen = async (): Promise<Engine> => {
    await engine.close();
    engine = await disk.open();
    return engine;
  };
  return { engine, reopen, cleanUp: () => engine.close() };
});

test('pages and values are those of an engine without blob files, in snapshots too', async () => {
  const disk = new Disk();
  const [engine, plain] = [await disk.open(), new MemoryEngine()];
  let [snapshot, plainSnapshot] = [engine.snapshot([ALL]), plain.snapshot([ALL])];
  for (let round = 0; round < 600; round += 1) {
    const operations = draw(disk.random, 400);
    const compacting = round % 70 === 0 ? engine.compact(ALL) : undefined;
    await Promise.all([engine.write(operations), plain.write(operations), compacting]);
    const scan = drawScan(disk.random);
    assert.deepEqual(await engine.scan(scan), await plain.scan(scan));
    assert.deepEqual(engine.get(scan.start), plain.get(scan.start));
    assert.deepEqual(
      await engine.scan({ ...scan, snapshot }),
      await plain.scan({ ...scan, snapshot: plainSnapshot }),
    );
    if (round % 100 !== 99) continue;
    await snapshot.close();
    [snapshot, plainSnapshot] = [engine.snapshot([ALL]), plain.snapshot([ALL])];
  }
  assert.ok(disk.contents.size > 5 && !disk.contents.has(1), 'Files were made and collected');
});

test('every write survives a power loss, and the last one is atomic', async () => {
  for (let seed = 1; seed <= 40; seed += 1) {
    const disk = new Disk(seed);
    const plain = new MemoryEngine();
    let last: WriteOperation[] = [];
    for (let life = 0; life < 10; life += 1) {
      disk.writesLeft = Number.POSITIVE_INFINITY;
      const engine = await disk.open();
      const found = await engine.scan(ALL);
      if (!isDeepStrictEqual(found, await plain.scan(ALL))) await plain.write(last);
      assert.deepEqual(found, await plain.scan(ALL), `Seed ${seed}, life ${life}`);
      disk.writesLeft = disk.random.below(80);
      await assert.rejects(async () => {
        for (;;) {
          last = draw(disk.random, 40);
          await engine.write(last);
          await plain.write(last);
          if (chance(disk.random, 1, 10)) await compact(engine);
        }
      }, /Power is lost/);
      await engine.close();
    }
    assert.deepEqual(disk.losses, []);
  }
});

for (const [garbageBytes, times] of [
  [1_000_000, 2],
  [0, 1.125],
] as const) {
  test(`with ${garbageBytes} bytes of garbage allowed, files take ${times} times their data`, async () => {
    const disk = new Disk();
    const engine = await disk.open({ ...LIMITS, garbageBytes });
    await fill(engine, 1_000);
    for (let round = 0; round < 300; round += 1) {
      await engine.write(Array.from({ length: 20 }, () => put(disk.random.below(1_000))));
      await new Promise(setImmediate);
      const bytes = bytesIn(disk.contents);
      assert.ok(bytes <= times * 100_000 + 3 * LIMITS.fileBytes, `${bytes} in round ${round}`);
    }
  });
}

test('deleted and compacted values leave no files or records once no snapshot reads them', async () => {
  const disk = new Disk();
  const engine = await disk.open();
  await fill(engine, 110);
  const snapshot = engine.snapshot([ALL]);
  const before = await engine.scan(ALL);
  await engine.write(before.entries.map(({ key }) => ({ type: 'delete', key })));
  await compact(engine);
  assert.deepEqual(await engine.scan({ ...ALL, snapshot }), before);
  await snapshot.close();
  await engine.close();
  assert.deepEqual([...disk.contents.keys(), ...disk.state.records()], []);
});

test('lesson 16: on a full disk a few deletes free space, and snapshots cost none', async () => {
  const disk = new Disk();
  const engine = await disk.open({ ...LIMITS, garbageBytes: 5_000 });
  await fill(engine, 1_000);
  await engine.write(deleteEvery(10, 1_000));
  const snapshot = engine.snapshot([ALL]);
  await compact(engine, true);
  assert.ok(bytesIn(disk.contents) <= 100_000 + 2 * LIMITS.fileBytes);
  await snapshot.close();
  await engine.collected();
  await engine.close();
  assert.ok(bytesIn(disk.contents) <= 91_000, `${bytesIn(disk.contents)} bytes`);
});

test('a snapshot retains no file that was created after it', async () => {
  const disk = new Disk();
  const engine = await disk.open();
  await fill(engine, 20);
  engine.snapshot([ALL]);
  for (let round = 0; round < 20; round += 1) await fill(engine, 20);
  await engine.close();
  assert.deepEqual([...disk.contents.keys()], [1, 20, 21]);
});

for (const [what, numbers] of [
  ['an empty range', [5_000]],
  ['three keys', [0, 3, 6]],
] as const) {
  test(`a snapshot of ${what} retains only their files while other keys are overwritten`, async () => {
    const disk = new Disk();
    const engine = await disk.open({ ...LIMITS, garbageBytes: 5_000 });
    await fill(engine, 1_000);
    const ranges = numbers.map(only);
    const before = await Promise.all(ranges.map((range) => engine.scan(range)));
    const snapshot = engine.snapshot(ranges);
    const peakBytes = await churn(disk, engine, 10);
    assert.ok(peakBytes <= 112_500 + (3 + numbers.length) * LIMITS.fileBytes, `${peakBytes} bytes`);
    const after = await Promise.all(ranges.map((range) => engine.scan({ ...range, snapshot })));
    assert.deepEqual(after, before);
  });
}

test('a snapshot of everything does not stop the collection of newer files', async () => {
  const disk = new Disk();
  const engine = await disk.open({ ...LIMITS, garbageBytes: 5_000 });
  await fill(engine, 1_000);
  const before = await engine.scan(ALL);
  const snapshot = engine.snapshot([ALL]);
  const peakBytes = await churn(disk, engine);
  assert.ok(peakBytes <= 100_000 + 112_500 + 3 * LIMITS.fileBytes, `${peakBytes} bytes`);
  assert.deepEqual(await engine.scan({ ...ALL, snapshot }), before);
});

test('when space gets short, the snapshot that retains files expires, and no other', async (t) => {
  const disk = new Disk();
  disk.spareBytes = async () => 150_000 - bytesIn(disk.contents);
  const engine = await disk.open({ ...LIMITS, garbageBytes: 5_000 });
  t.after(() => engine.close());
  await fill(engine, 1_000);
  const [harmless, snapshot] = [engine.snapshot([only(5_000)]), engine.snapshot([ALL])];
  const peakBytes = await churn(disk, engine);
  assert.ok(peakBytes <= 150_000 + 3 * LIMITS.fileBytes, `${peakBytes} bytes`);
  await assert.rejects(engine.scan({ ...ALL, snapshot }), /short of space/);
  assert.deepEqual((await engine.scan({ ...only(5_000), snapshot: harmless })).entries, []);
  assert.equal(disk.warnings.length, 1);
});

test('a snapshot also expires if space gets short while nothing is written', async (t) => {
  const disk = new Disk();
  let spareBytes = 1e9;
  disk.spareBytes = async () => spareBytes;
  const engine = await disk.open({ ...LIMITS, garbageBytes: 5_000 });
  t.after(() => engine.close());
  await fill(engine, 100);
  engine.snapshot([ALL]);
  await engine.write(deleteEvery(1, 100));
  await engine.collected();
  spareBytes = -1;
  await until({ what: 'the files are deleted', withinMs: 60_000 }, async () =>
    disk.contents.size === 0 ? '' : `${disk.contents.size} are left`,
  );
});

test('garbage is collected without further writes, and close() does not wait for it', async () => {
  const disk = new Disk();
  const first = await disk.open();
  await fill(first, 1_000);
  await first.write(deleteEvery(1, 1_000));
  await first.close();
  assert.ok(disk.contents.size > 40);
  const second = await disk.open();
  await second.write([{ type: 'delete', key: identKey() }]);
  await second.collected();
  await second.close();
  assert.equal(disk.contents.size, 0);
});

test('a missing usage record loses no value', async () => {
  const disk = new Disk();
  await fill(await disk.open(), 20);
  await new MemoryEngine({ state: disk.state }).write([{ type: 'delete', key: blobUsageKey(1) }]);
  const engine = await disk.open();
  await compact(engine);
  assert.deepEqual(engine.get(keyOf(0)), put(0).value);
});

test('a value that looks like a pointer is returned unchanged', async () => {
  const disk = new Disk();
  const engine = await disk.open();
  await fill(engine, 1);
  const value = disk.stored(keyOf(0));
  await engine.write([{ type: 'put', key: keyOf(0), value }]);
  assert.deepEqual(engine.get(keyOf(0)), value);
});

test('a pointer with any flipped bit is reported as corrupt, and never yields an older value', async () => {
  const disk = new Disk();
  const engine = await disk.open();
  await fill(engine, 5, 'old');
  await fill(engine, 1, 'new');
  const key = keyOf(0);
  const pointer = disk.stored(key);
  for (let bit = 0; bit < 8 * pointer.length; bit += 1) {
    disk.state.decay(
      key,
      pointer.map((byte, at) => (at === bit >>> 3 ? byte ^ (1 << (bit & 7)) : byte)),
    );
    assert.throws(() => openRecord(key, must(engine.get(key), 'It is there')), CorruptRecordError);
  }
});

for (const [what, key] of [
  ['usage', blobUsageKey(1)],
  ['key list', blobListKey({ file: 1, offset: 0 })],
] as const) {
  test(`a corrupt ${what} loses no value`, async () => {
    const disk = new Disk();
    await fill(await disk.open(), 20);
    disk.state.decay(key, disk.stored(key).toReversed());
    const engine = await disk.open();
    await engine.write(Array.from({ length: 19 }, (_, at) => put(at + 1, 'new')));
    await compact(engine);
    assert.deepEqual(engine.get(keyOf(0)), put(0).value);
    assert.equal(disk.contents.has(1), what === 'key list');
  });
}

test('a missing file is reported once, and its values are corrupt', async () => {
  const disk = new Disk();
  await fill(await disk.open(), 10);
  disk.contents.delete(1);
  await (await disk.open()).write([put(50)]);
  const record = must((await disk.open()).get(keyOf(0)), 'It is not absent');
  assert.throws(() => openRecord(keyOf(0), record), CorruptRecordError);
  assert.deepEqual(disk.losses, ['blob file 1 has 0 of 1000 bytes']);
});

test('any failed background write is reported to the owner without a further write', async () => {
  for (let writes = 0; ; writes += 1) {
    const disk = new Disk();
    const engine = await disk.open();
    await fill(engine, 60);
    await engine.write(deleteEvery(3, 60));
    await engine.collected();
    disk.writesLeft = writes;
    await compact(engine, true);
    await engine.close();
    if (disk.writesLeft >= 0) {
      assert.ok(!disk.contents.has(1), 'Values were moved, and their file removed');
      assert.deepEqual(disk.failures, []);
      return;
    }
    assert.match(disk.failures[0] ?? '', /must stop: .*Power is lost/, `After ${writes} writes`);
  }
});

test('a write does not continue the file that a scrub has begun, which is mostly live', async () => {
  const disk = new Disk();
  const engine = await disk.open();
  for (let number = 0; number < 20; number += 1) await engine.write([put(number)]);
  await engine.write([{ type: 'delete', key: keyOf(19) }]);
  await engine.collected();
  const steps = engine.scrub();
  await steps.next();
  const before = bytesIn(disk.contents);
  await engine.write([put(20)]);
  await engine.write([{ type: 'delete', key: identKey() }]);
  await engine.collected();
  assert.equal(bytesIn(disk.contents) - before, put(20).value.length);
  // The collector may choose that file by itself.
  await engine.write(deleteEvery(2, 20));
  await compact(engine, true);
  for await (const _ of steps) assert.deepEqual(engine.get(keyOf(1)), put(1).value);
  assert.ok(!disk.contents.has(1));
  for (let number = 1; number < 19; number += 2)
    assert.deepEqual(engine.get(keyOf(number)), put(number).value);
});

test('scrubs that run beside writes and snapshots change no value', async () => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const disk = new Disk(seed);
    const [engine, model] = [await disk.open(), new MemoryEngine({ state: new MemoryState() })];
    const data = { ...ALL, start: keyOf(0), end: dataKey(utf8('l')) };
    let steps = engine.scrub();
    for (let round = 0; round < 20; round += 1) {
      const [snapshot, expected] = [engine.snapshot([data]), await model.scan(data)];
      for (let count = 0; count < 10; count += 1) {
        const operations = draw(disk.random, 200);
        const [step] = await Promise.all([steps.next(), engine.write(operations)]);
        await model.write(operations);
        if (step.done) steps = engine.scrub();
      }
      assert.deepEqual(await engine.scan({ ...data, snapshot }), expected);
      await snapshot.close();
    }
    await engine.close();
    assert.deepEqual(await (await disk.open()).scan(data), await model.scan(data));
    assert.deepEqual([disk.failures, disk.losses], [[], []]);
  }
});
