import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import {
  type LogFiles,
  openLogFiles,
} from '../../../src/node/core/storage/segment-log/log-files.ts';
import { RECORDS_AT } from '../../../src/node/core/storage/segment-log/segment-codec.ts';
import { SegmentLog } from '../../../src/node/core/storage/segment-log/segment-log.ts';
import { trimLogFiles } from '../../../src/node/core/storage/segment-log/trim-log-files.ts';
import { PowerlessFiles } from './powerless-files.ts';

const SEGMENT_BYTES = 4096;
const SEEDS = 100;

interface Opened {
  readonly log: SegmentLog;
  readonly losses: string[];
  readonly records: Map<number, string>;
}

async function open(files: LogFiles, { from = 1, seed = 1 } = {}): Promise<Opened> {
  const records = new Map<number, string>();
  const losses: string[] = [];
  const log = await SegmentLog.open({
    name: 'test',
    files,
    from,
    segmentBytes: SEGMENT_BYTES,
    random: new SeededRandom(seed),
    onRecord: (content, { sequence }) => records.set(sequence, Buffer.from(content).toString()),
    onLoss: async (reason) => {
      losses.push(reason);
    },
  });
  return { log, records, losses };
}

/** Mostly small, now and then larger than a segment. */
function drawContent(random: SeededRandom, name: string): string {
  const bytes = random.below(20) === 0 ? SEGMENT_BYTES + random.below(5_000) : random.below(900);
  return name + 'x'.repeat(bytes);
}

/** One life after the other, each ended by the loss of power: what was acknowledged is there. */
async function liveThrough(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const files = new PowerlessFiles(random);
  const written = new Map<number, string>();
  let from = 1;
  for (let life = 1; life <= 12; life += 1) {
    files.writesLeft = Number.POSITIVE_INFINITY;
    const { log, records, losses } = await open(files, { from, seed: random.below(2 ** 31) });
    assert.deepEqual(losses, [], `Seed ${seed}`);
    // The record in flight may have made it, whole.
    const last = must([0, ...written.keys()].at(-1), 'There is a number');
    assert.ok(log.last === last || log.last === last - 1, `Seed ${seed}: ${log.last} of ${last}`);
    if (log.last < last) written.delete(last);
    const needed = new Map([...written].filter(([sequence]) => sequence >= from));
    assert.deepEqual(records, needed, `Seed ${seed}, life ${life}`);
    files.writesLeft = random.below(40);
    try {
      for (;;) {
        const content = drawContent(random, `${life}/${log.last + 1} `);
        written.set(log.last + 1, content);
        await log.append([Buffer.from(content.slice(0, 7)), Buffer.from(content.slice(7))]);
        if (random.below(8) > 0) continue;
        from += random.below(log.last - from + 2);
        await log.release(from);
      }
    } catch (error) {
      assert.match(String(error), /Power is lost/);
    }
  }
}

test('acknowledged records survive each power loss, and no other records appear', async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) await liveThrough(seed);
});

test('a corrupt record before the end is reported as a loss, and the log continues from before it', async () => {
  const random = new SeededRandom(7);
  for (let round = 0; round < 100; round += 1) {
    const files = new PowerlessFiles(random);
    const { log } = await open(files);
    for (let count = 1; count <= 20; count += 1) await log.append([Buffer.alloc(44, count)]);
    const file = must(files.files.get(1), 'There is a segment');
    // Any byte of any record but the last one: each takes 64 bytes.
    const at = RECORDS_AT + random.below(19 * 64);
    file.writeUInt8(file.readUInt8(at) ^ (1 << random.below(8)), at);
    const damaged = Math.floor((at - RECORDS_AT) / 64) + 1;
    const { log: rest, records, losses } = await open(files);
    assert.deepEqual(losses, [`record ${damaged} cannot be read`]);
    assert.deepEqual([records.size, rest.last], [damaged - 1, damaged - 1]);
    for (let count = 0; count < 100; count += 1) await rest.append([Buffer.alloc(40, 'new')]);
    const after = await open(files);
    assert.deepEqual([after.losses, after.records.size], [[], damaged + 99]);
  }
});

test('a missing segment in the middle is reported as a loss', async () => {
  const files = new PowerlessFiles(new SeededRandom(1));
  const { log } = await open(files);
  for (let count = 0; count < 30; count += 1) await log.append([Buffer.alloc(500)]);
  assert.ok(files.files.size > 3);
  files.files.delete(2);
  // Those before are needed by nobody.
  const newest = await open(files, { from: 15 });
  assert.deepEqual([newest.losses, newest.log.last], [[], 30]);
  const { log: rest, losses } = await open(files);
  assert.deepEqual([losses, rest.last], [['records 8 to 14 cannot be read'], 7]);
  assert.equal(await rest.append([Buffer.alloc(500)]), 8);
  const after = await open(files);
  assert.deepEqual([after.losses, after.log.last], [[], 8]);
});

test('segment files are recycled once their records are released', async () => {
  const files = new PowerlessFiles(new SeededRandom(1));
  const { log } = await open(files);
  for (let count = 0; count < 500; count += 1) {
    await log.append([Buffer.alloc(500)]);
    await log.release(log.last);
  }
  assert.ok(files.files.size <= 4, `${files.files.size} files`);
});

test('a value that is crafted to look like a record is not read as one', async () => {
  const files = new PowerlessFiles(new SeededRandom(3));
  const { log } = await open(files);
  await log.append([Buffer.alloc(40, 1)]);
  await log.append([Buffer.alloc(40, 2)]);
  const forged = must(files.files.get(1), 'There is a segment').subarray(
    RECORDS_AT,
    RECORDS_AT + 112,
  );
  // Of another log, whose salt is another: as a user could know it from a node of his own.
  const others = new PowerlessFiles(new SeededRandom(4));
  const victim = await open(others, { seed: 99 });
  files.writesLeft = 0;
  await victim.log.append([forged, forged]);
  others.files.get(1)?.fill(0, RECORDS_AT, RECORDS_AT + 16);
  assert.equal((await open(others)).log.last, 0);
});

test('real files keep their records across restarts', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-log-'));
  try {
    for (const life of [0, 1, 2]) {
      const { log, records } = await open(await openLogFiles(join(directory, 'log')));
      assert.equal(records.size, life * 20);
      for (let count = 0; count < 20; count += 1) await log.append([Buffer.alloc(700, 'a')]);
      await log.close();
    }
  } finally {
    await rm(directory, { recursive: true });
  }
});

test('trimmed files keep all records, and the evidence of a lost one', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-log-'));
  try {
    const files = await openLogFiles(directory);
    const { log } = await open(files);
    for (const bytes of [3000, 1500, 500, 3000, 300, 300]) await log.append([Buffer.alloc(bytes)]);
    await trimLogFiles(directory);
    const sizes = (await files.list()).map(({ bytes }) => bytes).sort((a, b) => a - b);
    assert.deepEqual(sizes, [2104, 3088, SEGMENT_BYTES]);
    assert.deepEqual(await recordsIn(files), [1, 2, 3, 4, 5, 6]);
    await files.write(2, RECORDS_AT + 100, [Buffer.of(1)]);
    await trimLogFiles(directory);
    assert.equal((await files.read(2, SEGMENT_BYTES)).length, 2104);
    assert.equal((await open(files)).losses.length, 1);
    await files.close();
  } finally {
    await rm(directory, { recursive: true });
  }
});

/** What a process finds that starts now. */
async function recordsIn(files: LogFiles, from = 1): Promise<readonly number[]> {
  const { records, losses } = await open(files, { from });
  assert.deepEqual(losses, []);
  return [...records.keys()];
}

test('a new segment without records is replaced by one that is large enough', async () => {
  const files = new PowerlessFiles(new SeededRandom(1));
  const { log } = await open(files);
  await log.append([Buffer.alloc(SEGMENT_BYTES - 200)]);
  // The header of the next segment is written, and nothing of its record.
  files.writesLeft = 2;
  await assert.rejects(log.append([Buffer.alloc(SEGMENT_BYTES - 200, 7)]), /Power is lost/);
  files.writesLeft = Number.POSITIVE_INFINITY;
  const { log: next } = await open(files);
  await next.append([Buffer.alloc(2 * SEGMENT_BYTES)]);
  // Directories are listed in any order.
  const listed = [...files.files].reverse();
  files.files.clear();
  for (const [number, content] of listed) files.files.set(number, content);
  assert.deepEqual(await recordsIn(files), [1, 2]);
  assert.deepEqual(await recordsIn(files, 2), [2]);
});

test('undersized files are removed, and no file number is reused', async () => {
  const files = new PowerlessFiles(new SeededRandom(1));
  for (const number of [4, 7, 9]) files.files.set(number, Buffer.alloc(100));
  const { log } = await open(files);
  assert.equal(files.files.size, 0);
  await log.append([Buffer.from('a')]);
  assert.deepEqual([...files.files.keys()], [10]);
});

test('a start rewrites what the last process may have left only in the page cache', async () => {
  const files = new PowerlessFiles(new SeededRandom(1));
  const { log } = await open(files);
  await log.append([Buffer.from('a')]);
  const written: number[] = [];
  const write = files.write.bind(files);
  files.write = (file, at, parts) => {
    written.push(at);
    return write(file, at, parts);
  };
  assert.deepEqual(await recordsIn(files), [1]);
  assert.deepEqual(written, [0, RECORDS_AT]);
});
