import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteWriter } from '../../../lib/kernel/byte-codec.ts';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { CorruptRecordError, checksummedRecord } from '../../core/storage/checksum.ts';
import { sessionKey, sessionRange } from '../../core/storage/keys.ts';
import { OverlayBatch } from '../../core/storage/overlay-batch.ts';
import { MemoryEngine } from '../../core/storage/testing/memory-engine.ts';
import { clientId, contentOf, engineReader, stampOf } from '../kv/testing/machine-harness.ts';
import { SESSIONS_MAX } from './session-records.ts';
import { SESSION_WINDOW_MAX } from './session-results.ts';
import { SessionTable } from './sessions.ts';

const NO_FLOOR = clientId(0);

class TableRig {
  readonly engine = new MemoryEngine();
  readonly table = new SessionTable(1);
  readonly batch = new OverlayBatch(this.engine);

  record(client: number, sequence: number, acknowledgedBelow = 0): void {
    const stamp = stampOf(client, sequence, acknowledgedBelow);
    this.table.record(stamp, utf8(`${client}/${sequence}`), this.batch);
  }

  check(client: number, sequence: number): string {
    const check = this.table.check(stampOf(client, sequence), this.batch);
    return check.type === 'duplicate' ? Buffer.from(check.result).toString() : check.type;
  }

  /** What another table reads from the disk of this one. */
  async loaded(shardId = 1, floor = this.table.floor): Promise<SessionTable> {
    await this.engine.write(this.batch.operations());
    const table = new SessionTable(shardId);
    table.load(await engineReader(this.engine).list(sessionRange(shardId)), floor);
    return table;
  }
}

/** As a table says whose records lie in this engine. */
function describe(
  { table, engine }: { readonly table: SessionTable; readonly engine: MemoryEngine },
  client: number,
  sequence: number,
): string {
  const check = table.check(stampOf(client, sequence), engine);
  return check.type === 'duplicate' ? Buffer.from(check.result).toString() : check.type;
}

test('check() distinguishes a new request, a duplicate and an acknowledged duplicate', () => {
  const rig = new TableRig();
  assert.equal(rig.check(1, 5), 'new');
  rig.record(1, 5);
  assert.equal(rig.check(1, 5), '1/5');
  assert.equal(rig.check(1, 4), 'new', 'calls arrive in any order');
  assert.equal(rig.check(2, 5), 'new', 'sessions know nothing of each other');
  rig.record(1, 6, 6);
  assert.equal(rig.check(1, 5), 'stale');
  assert.equal(rig.check(1, 6), '1/6');
});

test('acknowledgedBelow never decreases', () => {
  const rig = new TableRig();
  rig.record(1, 9, 8);
  rig.record(1, 10, 2);
  assert.equal(rig.check(1, 7), 'stale');
  assert.equal(rig.check(1, 9), '1/9');
});

test('a session is full at its window size, and accepts requests after an acknowledgement', () => {
  const rig = new TableRig();
  for (let sequence = 1; sequence <= SESSION_WINDOW_MAX; sequence += 1) rig.record(1, sequence);
  assert.equal(rig.check(1, SESSION_WINDOW_MAX + 1), 'full');
  assert.equal(rig.check(1, 1), '1/1', 'a duplicate still returns its result');
  assert.equal(rig.check(2, 1), 'new', 'the bound is one for each session');
});

test('an acknowledgement frees capacity in the window', () => {
  const rig = new TableRig();
  for (let sequence = 1; sequence < SESSION_WINDOW_MAX; sequence += 1) rig.record(1, sequence);
  rig.record(1, SESSION_WINDOW_MAX, 100);
  assert.equal(rig.check(1, SESSION_WINDOW_MAX + 1), 'new');
});

test('a full table evicts the oldest session, and rejects it from then on', () => {
  const rig = new TableRig();
  for (let client = SESSIONS_MAX; client >= 1; client -= 1) rig.record(client, 1);
  assert.equal(rig.table.size, SESSIONS_MAX);
  assert.deepEqual(Buffer.from(rig.table.floor), NO_FLOOR);
  rig.record(SESSIONS_MAX + 1, 1);
  assert.equal(rig.table.size, SESSIONS_MAX);
  assert.equal(rig.check(1, 1), 'expired');
  assert.equal(rig.check(2, 1), '2/1');
  assert.deepEqual(Uint8Array.from(rig.table.floor), Uint8Array.from(clientId(1)));
});

test('the floor only rises, and an unknown id at or below it is expired', () => {
  const rig = new TableRig();
  for (let client = 1; client <= SESSIONS_MAX; client += 1) rig.record(10 * client, 1);
  rig.record(5, 1);
  assert.equal(rig.check(10, 1), 'expired', 'it was the first');
  assert.equal(rig.check(9, 1), 'expired', 'it may have been forgotten earlier');
  assert.equal(rig.check(11, 1), 'new');
  assert.equal(rig.check(5, 1), '5/1', 'a known session below the floor goes on');
  rig.record(15, 1);
  assert.equal(rig.check(5, 1), 'expired');
  assert.deepEqual(Uint8Array.from(rig.table.floor), Uint8Array.from(clientId(10)));
});

test('a session with the highest possible id does not block new sessions', () => {
  const rig = new TableRig();
  const last = { clientId: new Uint8Array(16).fill(0xff), sequence: 1, acknowledgedBelow: 0 };
  rig.table.record(last, EMPTY, rig.batch);
  for (let client = 1; client <= 3 * SESSIONS_MAX; client += 1) {
    assert.equal(rig.check(client, 1), 'new');
    rig.record(client, 1);
  }
  assert.equal(rig.table.check(last, rig.batch).type, 'duplicate');
});

test('load() restores the table that flush() wrote, without evicted sessions', async () => {
  const rig = new TableRig();
  for (let client = 1; client <= SESSIONS_MAX; client += 1) rig.record(client, client);
  rig.table.flush(rig.batch);
  for (let client = 1; client <= 3; client += 1) rig.record(SESSIONS_MAX + client, 1);
  rig.record(4, 5, 5);
  rig.table.flush(rig.batch);
  const loaded = await rig.loaded();
  assert.equal(loaded.size, SESSIONS_MAX);
  for (let client = 1; client <= SESSIONS_MAX + 4; client += 1) {
    for (const sequence of [1, 4, 5, client, client + 1]) {
      assert.equal(
        describe({ table: loaded, engine: rig.engine }, client, sequence),
        rig.check(client, sequence),
      );
    }
  }
  // The next to be forgotten is the same as well.
  for (const table of [loaded, rig.table]) {
    table.record(stampOf(5000, 1), EMPTY, new OverlayBatch(rig.engine));
  }
  assert.deepEqual(Uint8Array.from(loaded.floor), Uint8Array.from(rig.table.floor));
  assert.equal(describe({ table: loaded, engine: rig.engine }, 4, 5), 'expired');
});

test('load() reads the older format, in which sessions recorded their last use', async () => {
  const key = sessionKey(1, clientId(7));
  const [lastUsed, result] = [99, utf8('answer')];
  const payload = new ByteWriter(64)
    .raw(clientId(7))
    .u64(3)
    .u64(lastUsed)
    .u32(1)
    .u64(4)
    .bytes(result);
  const table = new SessionTable(1);
  const engine = new MemoryEngine();
  const value = checksummedRecord(1, key, payload.finish());
  await engine.write([{ type: 'put', key, value }]);
  table.load([{ key, value }], NO_FLOOR);
  assert.equal(describe({ table, engine }, 7, 4), 'answer');
});

test('a session that is changed and evicted in the same turn leaves nothing on disk', async () => {
  const rig = new TableRig();
  for (let client = 1; client <= SESSIONS_MAX + 1; client += 1) rig.record(client, 1);
  rig.table.flush(rig.batch);
  await rig.loaded();
  assert.equal(rig.engine.get(sessionKey(1, clientId(1))), undefined);
  assert.equal((await contentOf(rig.engine)).length, SESSIONS_MAX);
});

test('flush() writes what changed and nothing else', () => {
  const rig = new TableRig();
  rig.record(1, 1);
  rig.record(2, 1);
  rig.table.flush(rig.batch);
  const second = new OverlayBatch(rig.engine);
  rig.record(2, 2);
  rig.table.flush(second);
  assert.deepEqual(
    second.operations().map(({ key }) => Buffer.from(key).toString('hex')),
    [Buffer.from(sessionKey(1, clientId(2))).toString('hex')],
  );
});

test('copyTo() copies flushed and unflushed sessions to another shard', async () => {
  const rig = new TableRig();
  rig.record(1, 1);
  rig.table.flush(rig.batch);
  rig.record(1, 2);
  rig.record(2, 9, 9);
  rig.table.copyTo(2, rig.batch);
  const copy = await rig.loaded(2);
  assert.equal(copy.size, 2);
  assert.equal(describe({ table: copy, engine: rig.engine }, 1, 1), '1/1');
  assert.equal(describe({ table: copy, engine: rig.engine }, 1, 2), '1/2');
  assert.equal(describe({ table: copy, engine: rig.engine }, 2, 9), '2/9');
  assert.equal(describe({ table: copy, engine: rig.engine }, 2, 8), 'stale');
});

test('load() does not retain its input buffers', async () => {
  const rig = new TableRig();
  rig.record(1, 1);
  rig.table.flush(rig.batch);
  await rig.engine.write(rig.batch.operations());
  const floor = clientId(0);
  const records = structuredClone(await engineReader(rig.engine).list(sessionRange(1)));
  const table = new SessionTable(1);
  table.load(records, floor);
  for (const { value } of records) value.fill(0xee);
  floor.fill(0xff);
  assert.equal(describe({ table, engine: rig.engine }, 1, 1), '1/1');
  assert.equal(describe({ table, engine: rig.engine }, 2, 1), 'new');
});

test('unload() loses no results, whether flushed or not', async () => {
  const rig = new TableRig();
  rig.record(1, 1);
  rig.record(1, 2, 2);
  rig.table.flush(rig.batch);
  rig.record(2, 1);
  rig.table.unload();
  assert.equal(rig.check(1, 1), 'stale');
  assert.equal(rig.check(1, 2), '1/2');
  assert.equal(rig.check(2, 1), '2/1', 'what no record has yet stays in memory');
  rig.table.flush(rig.batch);
  rig.table.unload();
  rig.record(1, 3);
  rig.table.copyTo(2, rig.batch);
  const copy = { table: await rig.loaded(2), engine: rig.engine };
  const calls = [1, 2, 3].map((sequence) => describe(copy, 1, sequence));
  assert.deepEqual([...calls, describe(copy, 2, 1)], ['stale', '1/2', '1/3', '2/1']);
});

test('a session whose record is missing is treated as corruption, not as a new session', () => {
  const rig = new TableRig();
  rig.record(1, 1);
  rig.table.flush(rig.batch);
  rig.table.unload();
  rig.batch.delete(sessionKey(1, clientId(1)));
  assert.throws(() => rig.check(1, 1), CorruptRecordError);
});
