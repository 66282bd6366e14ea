import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { SystemClock, yieldToEventLoop } from '../../../src/lib/kernel/clock.ts';
import { type Random, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { MetricValues } from '../../../src/lib/telemetry/metric-values.ts';
import type { Survives, WriteOperation } from '../../../src/node/core/storage/engine.ts';
import { dataKey, logKey, probeKey } from '../../../src/node/core/storage/keys.ts';
import { LoggedEngine } from '../../../src/node/core/storage/logged-engine/logged-engine.ts';
import { engineSuite } from '../../../src/node/core/storage/testing/engine-suite.ts';
import { MemoryEngine, MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { METRICS } from '../../../src/node/wiring/metrics.ts';
import { HandClock } from '../../deploy/operator/hand-clock.ts';
import { PowerlessFiles } from './powerless-files.ts';

for (const checkpointBytes of [50, 1_000_000]) {
  engineSuite(`LoggedEngine with checkpoints of ${checkpointBytes} bytes`, async () => {
    const state = new MemoryState();
    const random = new SeededRandom(1);
    const files = new PowerlessFiles(random);
    const open = () =>
      LoggedEngine.open({
        name: 'test',
        files,
        random,
        checkpointBytes,
        segmentBytes: 4096,
        database: new MemoryEngine({ state }),
        clock: new SystemClock(),
        onLoss: async (reason) => assert.fail(reason),
      });
    let engine = await open();
    return {
      engine,
      reopen: async () => {
        await engine.close();
        engine = await open();
        return engine;
      },
      cleanUp: () => engine.close(),
    };
  });
}

/** What a replica has on its disk: entries of its log, and the state that comes of them. */
interface Content {
  readonly log: Map<string, string>;
  readonly state: Map<string, string>;
}

const SHARD = 7;

/** Entries are written, cut off at the end, and forgotten where the state has what they say. */
function draw(random: Random): WriteOperation[] {
  return Array.from({ length: 1 + random.below(5) }, (): WriteOperation => {
    const index = 1 + random.below(40);
    const isEntry = random.below(2) === 0;
    const key = isEntry ? logKey(SHARD, index) : dataKey(Buffer.from(`key ${index}`));
    if (random.below(3) === 0)
      return { type: 'delete', key, inLog: isEntry && random.below(2) === 0 };
    const value = Buffer.from(`${random.below(1_000)}`.repeat(random.below(40)));
    return { type: 'put', key, value, inLog: isEntry };
  });
}

/** All writes in order, though of the state no more than the first `inState`. */
function contentAfter(
  before: Content,
  writes: readonly (readonly WriteOperation[])[],
  inState: number,
): Content {
  const content = { log: new Map(before.log), state: new Map(before.state) };
  for (const [at, operations] of writes.entries()) {
    for (const operation of operations) {
      const { type, key, inLog } = operation;
      if (inLog !== true && at >= inState) continue;
      const side = key[0] === 2 ? content.log : content.state;
      if (type === 'put') side.set(nameOf(key), Buffer.from(operation.value).toString());
      else side.delete(nameOf(key));
    }
  }
  return content;
}

/** Each life ends with the loss of power, in the middle of any write of any file. */
async function liveThrough(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const files = new PowerlessFiles(random);
  const memory = new MemoryState();
  let before: Content = { log: new Map(), state: new Map() };
  /** Since `before`. The last one may not have come to its end. */
  let writes: (readonly WriteOperation[])[] = [];
  let survived = 0;
  for (let life = 0; life < 10; life += 1) {
    files.writesLeft = Number.POSITIVE_INFINITY;
    const commit = async (apply: () => void): Promise<void> => {
      const isWhole = files.spend();
      if (isWhole || random.below(2) === 0) apply();
      files.requirePower();
    };
    const engine = await LoggedEngine.open({
      name: 'test',
      files,
      random,
      checkpointBytes: 2_000,
      segmentBytes: 4_096,
      database: new MemoryEngine({ state: memory, commit }),
      clock: new SystemClock(),
      onLoss: async (reason) => assert.fail(reason),
    });
    const found = await contentOf(engine);
    const possible = [writes, writes.slice(0, -1)].flatMap((those) =>
      Array.from({ length: those.length + 1 }, (_, inState) => inState)
        .filter((inState) => inState >= survived)
        .map((inState) => contentAfter(before, those, inState)),
    );
    const isPossible = possible.some((content) => isDeepStrictEqual(content, found));
    assert.ok(isPossible, `Seed ${seed}, life ${life}: what is there is of no moment`);
    before = found;
    writes = [];
    survived = 0;
    files.writesLeft = random.below(60);
    try {
      for (;;) {
        const operations = draw(random);
        const survives: Survives = random.below(10) === 0 ? 'everything' : 'log';
        writes.push(operations);
        await engine.write(operations, survives);
        if (survives === 'everything') survived = writes.length;
      }
    } catch (error) {
      assert.match(String(error), /Power is lost/);
    }
    await engine.close().catch(() => {});
  }
}

function nameOf(key: Uint8Array): string {
  const bytes = Buffer.from(key);
  return bytes[0] === 2 ? `entry ${bytes.readUInt32BE(14)}` : bytes.subarray(1).toString();
}

async function contentOf(engine: LoggedEngine): Promise<Content> {
  const range = { start: Buffer.alloc(0), end: Buffer.alloc(0), limit: 1_000, bytesMax: 1e9 };
  const content: Content = { log: new Map(), state: new Map() };
  for (const { key, value } of (await engine.scan(range)).entries) {
    const side = key[0] === 2 ? content.log : content.state;
    side.set(nameOf(key), Buffer.from(value).toString());
  }
  return content;
}

test('after a power loss the log is intact, and the state is that of one point in time', async () => {
  for (let seed = 1; seed <= 40; seed += 1) await liveThrough(seed);
});

test('a WAL that receives only disk probes is recycled too', async () => {
  const random = new SeededRandom(1);
  const files = new PowerlessFiles(random);
  const clock = new HandClock();
  const state = new MemoryState();
  const open = () =>
    LoggedEngine.open({
      name: 'test',
      files,
      random,
      clock,
      segmentBytes: 4_096,
      database: new MemoryEngine({ state }),
      onLoss: async (reason) => assert.fail(reason),
    });
  const engine = await open();
  const entry = { type: 'put', key: logKey(SHARD, 1), value: Buffer.from('entry') } as const;
  await engine.write([{ ...entry, inLog: true }], 'log');
  for (let second = 0; second < 3_000; second += 1) {
    await engine.write([{ type: 'delete', key: probeKey(), inLog: true }], 'log');
    clock.advance(1_000);
    await yieldToEventLoop(clock);
  }
  await engine.close();
  const { length } = await files.list();
  assert.ok(length <= 5, `${length} files`);
  const reopened = await open();
  assert.deepEqual(reopened.get(entry.key), entry.value);
  await reopened.close();
});

const SEGMENT_BYTES = 4_096;

function openSmall(files: PowerlessFiles, database: MemoryEngine, segmentBytes = SEGMENT_BYTES) {
  return LoggedEngine.open({
    name: 'test',
    files,
    database,
    segmentBytes,
    random: new SeededRandom(1),
    clock: new HandClock(),
    onLoss: async (reason) => assert.fail(reason),
  });
}

function segmentsIn({ files }: PowerlessFiles): number {
  return [...files.values()].reduce((sum, { length }) => sum + length, 0) / SEGMENT_BYTES;
}

function entryOf(index: number, bytes: number): WriteOperation & { type: 'put' } {
  return { type: 'put', key: logKey(SHARD, index), value: Buffer.alloc(bytes, index), inLog: true };
}

test('the log stays within 21 segments, with large records and a slow database', async () => {
  const random = new SeededRandom(1);
  const files = new PowerlessFiles(random);
  const state = new MemoryState();
  const commit = async (apply: () => void): Promise<void> => {
    await yieldToEventLoop(new SystemClock());
    apply();
  };
  const engine = await openSmall(files, new MemoryEngine({ state, commit }));
  const entries = Array.from({ length: 200 }, (_, at) =>
    entryOf(at + 1, random.below(4 * SEGMENT_BYTES)),
  );
  for (const entry of entries) {
    await engine.write([entry], 'log');
    assert.ok(segmentsIn(files) <= 21, `${segmentsIn(files)} segments`);
  }
  await engine.close();
  const reopened = await openSmall(files, new MemoryEngine({ state }));
  for (const { key, value } of entries) assert.deepEqual(reopened.get(key), value);
  await reopened.close();
});

test('the metrics time the WAL, the checkpoints, and the writes that wait for them', async () => {
  const clock = new HandClock();
  const metrics = new MetricValues(METRICS);
  const random = new SeededRandom(1);
  const databaseWrite = Promise.withResolvers<void>();
  const engine = await LoggedEngine.open({
    name: 'test',
    files: new PowerlessFiles(random),
    random,
    clock,
    metrics,
    checkpointBytes: 10,
    segmentBytes: SEGMENT_BYTES,
    database: new MemoryEngine({ commit: (apply) => databaseWrite.promise.then(apply) }),
    onLoss: async (reason) => assert.fail(reason),
  });
  const write = (index: number): Promise<void> =>
    engine.write(
      [
        entryOf(index, 100),
        { type: 'put', key: dataKey(Buffer.of(index)), value: Buffer.alloc(20) },
      ],
      'log',
    );
  const shown = (name: string): number | undefined =>
    metrics
      .samples()
      .flatMap((metric) => metric.values.map((sample) => ({ metricName: metric.name, ...sample })))
      .find(({ metricName }) => metricName === `matrixkv_storage_${name}`)?.value;
  // The first write starts a checkpoint, and the second fills the next memtable.
  await write(1);
  await write(2);
  const stalled = write(3);
  await yieldToEventLoop(new SystemClock());
  clock.advance(500);
  databaseWrite.resolve();
  await stalled;
  await engine.close();
  assert.equal(shown('write_stall_seconds_total'), 0.5);
  assert.equal(shown('checkpoint_seconds_sum'), 0.5);
  assert.equal(shown('wal_fsync_seconds_count'), 3);
  assert.equal(shown('wal_fsync_seconds_sum'), 0);
  assert.ok((shown('wal_written_bytes_total') ?? 0) > 300);
});

test('oversized files that an earlier process left are removed, also the newest', async () => {
  const files = new PowerlessFiles(new SeededRandom(1));
  const state = new MemoryState();
  const earlier = await openSmall(files, new MemoryEngine({ state }), 31 * SEGMENT_BYTES);
  for (let index = 1; index <= 8; index += 1) {
    const forgotten = { type: 'delete', key: logKey(SHARD, index - 1) } as const;
    await earlier.write([forgotten, entryOf(index, 20 * SEGMENT_BYTES)]);
  }
  await earlier.close();
  const engine = await openSmall(files, new MemoryEngine({ state }));
  await engine.write([{ type: 'delete', key: probeKey(), inLog: true }]);
  assert.ok(segmentsIn(files) <= 4, `${segmentsIn(files)} segments`);
  assert.deepEqual(engine.get(logKey(SHARD, 8)), entryOf(8, 20 * SEGMENT_BYTES).value);
  await engine.close();
});

test('many small writes start a checkpoint before their size would', async (t) => {
  const random = new SeededRandom(1);
  const database = new MemoryEngine();
  const engine = await LoggedEngine.open({
    name: 'test',
    files: new PowerlessFiles(random),
    random,
    database,
    clock: new HandClock(),
    onLoss: async (reason) => assert.fail(reason),
  });
  const checkpoints = t.mock.method(database, 'write').mock;
  const deletes = new Array(20_000).fill({ type: 'delete', key: dataKey(Buffer.of(1)) });
  await engine.write(deletes, 'log');
  assert.equal(checkpoints.callCount(), 0);
  await engine.write(deletes, 'log');
  assert.equal(checkpoints.callCount(), 1);
  await engine.close();
});
