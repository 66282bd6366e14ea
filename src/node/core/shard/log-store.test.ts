import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import type { Entry, EntryKind } from '../raft/messages.ts';
import { applyStateKey, hardStateKey, logKey, logRange } from '../storage/keys.ts';
import { OverlayBatch } from '../storage/overlay-batch.ts';
import { MemoryEngine } from '../storage/testing/memory-engine.ts';
import { deleteEntries, putEntries, readLog } from './log-store.ts';
import { putApplyState, putHardState } from './shard-records.ts';

const SHARD = 3;

function entryOf(
  term: number,
  index: number,
  data = `${term}/${index}`,
  kind: EntryKind = 'normal',
): Entry {
  return { term, index, kind, data: utf8(data) };
}

function entriesOf(term: number, from: number, to: number): Entry[] {
  return Array.from({ length: to - from + 1 }, (_, n) => entryOf(term, from + n));
}

class LogRig {
  readonly engine = new MemoryEngine();

  async write(work: (batch: OverlayBatch) => void): Promise<void> {
    const batch = new OverlayBatch(this.engine);
    work(batch);
    await this.engine.write(batch.operations());
  }

  put(entries: readonly Entry[], lastOnDisk = 0): Promise<void> {
    return this.write((batch) => putEntries(batch, SHARD, { entries, lastOnDisk }));
  }

  state(state: {
    term?: number;
    commit?: number;
    applied?: number;
    truncated?: number;
  }): Promise<void> {
    const { term = 9, commit = 0, applied = 0, truncated = 0 } = state;
    return this.write((batch) => {
      putHardState(batch, SHARD, { term, vote: 1, commit });
      putApplyState(batch, SHARD, {
        applied: { term: 1, index: applied },
        truncated: { term: 1, index: truncated },
      });
    });
  }

  async indexes(): Promise<number[]> {
    const range = logRange(SHARD, 0, Number.MAX_SAFE_INTEGER);
    const page = await this.engine.scan({ ...range, limit: 1e5, bytesMax: 1e9 });
    return page.entries.map(({ key }) => Number(Buffer.from(key).readBigUInt64BE(10)));
  }

  async flip(key: Uint8Array): Promise<void> {
    const value = this.engine.get(key);
    assert.ok(value);
    value[value.length - 1] = (value[value.length - 1] ?? 0) ^ 1;
    await this.engine.write([{ type: 'put', key, value }]);
  }

  async refusal(): Promise<string> {
    const error: unknown = await readLog(this.engine, SHARD).then(
      () => undefined,
      (reason: unknown) => reason,
    );
    assert.ok(error instanceof CorruptionError, String(error));
    return error.message;
  }
}

test('a shard without records starts with an empty log', async () => {
  assert.deepEqual(await readLog(new MemoryEngine(), SHARD), {
    hardState: { term: 0, vote: 0, commit: 0 },
    applied: { term: 0, index: 0 },
    truncated: { term: 0, index: 0 },
    entries: [],
  });
});

test('readLog() returns entries of every kind, and none of another shard', async () => {
  const rig = new LogRig();
  const entries = [
    entryOf(1, 1, '', 'empty'),
    entryOf(1, 2, 'x'),
    entryOf(2, 3, 'change', 'conf'),
    entryOf(2, 4, ''),
  ];
  await rig.put(entries);
  await rig.write((batch) => {
    putEntries(batch, SHARD + 1, { entries: entriesOf(1, 5, 6), lastOnDisk: 0 });
  });
  await rig.state({ term: 2, commit: 3, applied: 2 });
  const log = await readLog(rig.engine, SHARD);
  assert.deepEqual(log.hardState, { term: 2, vote: 1, commit: 3 });
  assert.deepEqual(log.applied, { term: 1, index: 2 });
  assert.deepEqual(
    log.entries.map((entry) => [entry.term, entry.index, entry.kind, String(entry.data)]),
    entries.map((entry) => [entry.term, entry.index, entry.kind, String(entry.data)]),
  );
});

test('readLog() reads a log of several pages', async () => {
  const rig = new LogRig();
  await rig.put(entriesOf(1, 6, 2505));
  await rig.state({ commit: 2505, applied: 5, truncated: 5 });
  const { entries } = await readLog(rig.engine, SHARD);
  assert.equal(entries.length, 2500);
  assert.equal(entries.at(-1)?.index, 2505);
});

test('overwriting a suffix with a shorter one leaves no stale entries (Raft 5.3)', async () => {
  const rig = new LogRig();
  await rig.put(entriesOf(1, 1, 9));
  await rig.put(entriesOf(2, 4, 5), 9);
  assert.deepEqual(await rig.indexes(), [1, 2, 3, 4, 5]);
  await rig.state({ commit: 5 });
  const { entries } = await readLog(rig.engine, SHARD);
  assert.deepEqual(
    entries.map(({ term }) => term),
    [1, 1, 1, 2, 2],
  );
  await rig.put(entriesOf(2, 6, 7), 5);
  assert.deepEqual(await rig.indexes(), [1, 2, 3, 4, 5, 6, 7]);
});

test('deleteEntries() removes both ends of its range', async () => {
  const rig = new LogRig();
  await rig.put(entriesOf(1, 1, 6));
  await rig.write((batch) => deleteEntries(batch, SHARD, { from: 2, to: 4 }));
  assert.deepEqual(await rig.indexes(), [1, 5, 6]);
});

test('a gap at the start or in the middle of the log is rejected', async () => {
  for (const index of [1, 3]) {
    const rig = new LogRig();
    await rig.put(entriesOf(1, 1, 5));
    await rig.state({ commit: 5 });
    await rig.write((batch) => deleteEntries(batch, SHARD, { from: index, to: index }));
    assert.match(await rig.refusal(), /gap/);
  }
});

test('a lost tail is rejected if it was committed, and accepted otherwise', async () => {
  const rig = new LogRig();
  await rig.put(entriesOf(1, 1, 5));
  await rig.state({ commit: 4 });
  await rig.write((batch) => deleteEntries(batch, SHARD, { from: 5, to: 5 }));
  assert.equal((await readLog(rig.engine, SHARD)).entries.length, 4);
  await rig.write((batch) => deleteEntries(batch, SHARD, { from: 4, to: 4 }));
  assert.match(await rig.refusal(), /Commit index 4/);
});

test('lesson 23: a flipped byte in an entry or in a state record is rejected', async () => {
  for (const key of [logKey(SHARD, 2), hardStateKey(SHARD), applyStateKey(SHARD)]) {
    const rig = new LogRig();
    await rig.put(entriesOf(1, 1, 3));
    await rig.state({ commit: 3 });
    await rig.flip(key);
    assert.match(await rig.refusal(), /is corrupt/);
  }
});

test('lesson 1: inconsistent terms and commit, applied or truncated indexes are rejected', async () => {
  const cases = [
    { state: { commit: 3, applied: 6 }, reason: /Commit index 6/ },
    { state: { commit: 6 }, reason: /Commit index 6/ },
    { state: { commit: 5, applied: 1, truncated: 2 }, reason: /below truncated/ },
    { state: { term: 1, commit: 5 }, reason: /term 2 is above term 1/ },
  ];
  for (const { state, reason } of cases) {
    const rig = new LogRig();
    const first = (state.truncated ?? 0) + 1;
    await rig.put(entriesOf(2, first, 5));
    await rig.state(state);
    assert.match(await rig.refusal(), reason);
  }
});

test('the commit index is raised to the applied index if the stored one is lower', async () => {
  const rig = new LogRig();
  await rig.put(entriesOf(1, 1, 5));
  await rig.state({ commit: 3, applied: 4 });
  assert.equal((await readLog(rig.engine, SHARD)).hardState.commit, 4);
});

test('a fully truncated log keeps the term and index of its last entry', async () => {
  const rig = new LogRig();
  await rig.state({ commit: 8, applied: 8, truncated: 8 });
  const log = await readLog(rig.engine, SHARD);
  assert.deepEqual(log.truncated, { term: 1, index: 8 });
  assert.deepEqual(log.entries, []);
});

test('an entry of an unknown kind is rejected', async () => {
  const rig = new LogRig();
  await rig.put([{ term: 1, index: 1, kind: 'normal', data: EMPTY }]);
  const { checksummedRecord } = await import('../storage/checksum.ts');
  const key = logKey(SHARD, 1);
  const value = checksummedRecord(1, key, Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 1, 7));
  await rig.engine.write([{ type: 'put', key, value }]);
  await rig.state({ commit: 1 });
  assert.match(await rig.refusal(), /unknown kind/);
});

test('stored entries and their keys do not retain the buffer pool', async () => {
  await new LogRig().write((batch) => {
    const entries = entriesOf(1, 1, 3);
    putEntries(batch, SHARD, { entries, lastOnDisk: 0 });
    const keys = batch.operations().map(({ key }) => key);
    for (const { buffer } of [...keys, ...entries.map(({ data }) => data)]) {
      assert.ok(buffer.byteLength < 1_024);
    }
  });
});
