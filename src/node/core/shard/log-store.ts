// Stores a shard's Raft log, and loads it with the hard state. Loading rejects a corrupt log: each
// entry must match its checksum, the log must have no gap, and the commit and applied indexes must
// be within it.

import { ByteArena } from '../../../lib/kernel/byte-arena.ts';
import { ByteWriter, DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import { type EntryId, type LogIndex, NO_ID, type ShardId } from '../../../lib/kernel/ids.ts';
import { checkDurableState } from '../raft/durable-state.ts';
import type { Entry, EntryKind, HardState } from '../raft/messages.ts';
import { finishRecord, readRecord, recordWriter } from '../storage/checksum.ts';
import type { Engine } from '../storage/engine.ts';
import { applyStateKey, hardStateKey, logKey, logRange } from '../storage/keys.ts';
import { readPages } from '../storage/read-pages.ts';
import type { ApplyBatch } from './model/state-machine.ts';
import { decodeApplyState, decodeHardState } from './shard-records.ts';

/** The durable state that a Raft instance starts from. */
export interface StoredLog {
  readonly hardState: HardState;
  readonly applied: EntryId;
  readonly truncated: EntryId;
  readonly entries: readonly Entry[];
}

/** A replica's durable state is inconsistent. The replica must neither vote nor serve. */
export class CorruptReplicaError extends CorruptionError {
  override readonly name = 'CorruptReplicaError';
}

const RECORD_VERSION = 1;
const KINDS: readonly EntryKind[] = ['normal', 'conf', 'empty'];
const PAGE_ENTRIES = 1000;
const PAGE_BYTES = 4 * 1024 * 1024;
const NOTHING: EntryId = { term: 0, index: 0 };

/**
 * Adds entries to the batch and deletes any stored entries after them, up to `lastOnDisk`. A
 * shorter suffix that overwrites a longer one must not leave the old tail behind (Raft 5.3).
 */
export function putEntries(
  batch: ApplyBatch,
  shardId: ShardId,
  log: {
    readonly entries: readonly Entry[];
    readonly lastOnDisk: LogIndex;
    readonly arena?: ByteArena;
  },
): void {
  const { arena = new ByteArena() } = log;
  for (const entry of log.entries) {
    const key = arena.copy(logKey(shardId, entry.index));
    const writer = recordWriter(RECORD_VERSION, 9 + entry.data.length, arena).u64(entry.term);
    const record = finishRecord(key, writer.u8(KINDS.indexOf(entry.kind)).raw(entry.data));
    batch.put(key, record, true);
    // Share the record's buffer, so that the log does not pin the frame that carried the entry.
    entry.data = record.subarray(record.length - entry.data.length);
  }
  const last = log.entries.at(-1)?.index ?? log.lastOnDisk;
  for (let index = last + 1; index <= log.lastOnDisk; index += 1) {
    batch.delete(logKey(shardId, index), true);
  }
}

/**
 * Deletes the entries in [from, to]. The deletes become durable only with the applied state,
 * because recovery from a crash needs the entries until then.
 */
export function deleteEntries(
  batch: ApplyBatch,
  shardId: ShardId,
  range: { readonly from: LogIndex; readonly to: LogIndex },
): void {
  for (let index = range.from; index <= range.to; index += 1) {
    batch.delete(logKey(shardId, index));
  }
}

/**
 * Loads and validates a replica's durable Raft state. Throws CorruptionError. An I/O error does not
 * imply corruption and propagates unchanged.
 */
export async function readLog(engine: Engine, shardId: ShardId): Promise<StoredLog> {
  const log = await readUnchecked(engine, shardId);
  checkLog(log);
  return log;
}

async function readUnchecked(engine: Engine, shardId: ShardId): Promise<StoredLog> {
  const hardKey = hardStateKey(shardId);
  const hard = engine.get(hardKey);
  const applyKey = applyStateKey(shardId);
  const apply = engine.get(applyKey);
  const state =
    apply === undefined
      ? { applied: NOTHING, truncated: NOTHING }
      : decodeApplyState(applyKey, apply);
  const { term, vote, commit } =
    hard === undefined ? { term: 0, vote: NO_ID, commit: 0 } : decodeHardState(hardKey, hard);
  return {
    // The stored commit index may lag, but every applied entry is committed.
    hardState: { term, vote, commit: Math.max(commit, state.applied.index) },
    ...state,
    entries: await readEntries(engine, shardId, state.truncated.index + 1),
  };
}

async function readEntries(engine: Engine, shardId: ShardId, from: LogIndex): Promise<Entry[]> {
  const entries: Entry[] = [];
  const range = logRange(shardId, from, Number.MAX_SAFE_INTEGER);
  const options = { ...range, limit: PAGE_ENTRIES, bytesMax: PAGE_BYTES };
  for await (const page of readPages(engine, options)) {
    for (const { key, value } of page) {
      entries.push(decodeEntry(key, value, from + entries.length));
    }
  }
  return entries;
}

function decodeEntry(key: Uint8Array, value: Uint8Array, index: LogIndex): Entry {
  const entry = readRecord(key, value, (reader) => {
    const term = reader.u64();
    const kind = KINDS[reader.u8()];
    if (kind === undefined) throw new DecodeError(`Log entry ${index} has an unknown kind`);
    return { term, index, kind, data: reader.rest() };
  });
  if (!Buffer.from(key).equals(logKeyTail(key, index))) {
    throw new CorruptReplicaError(`Log has a gap: entry ${index} is missing`);
  }
  return entry;
}

/** The expected key of entry `index` in the shard that `key` belongs to. */
function logKeyTail(key: Uint8Array, index: LogIndex): Uint8Array {
  const expected = Uint8Array.from(key);
  const tail = new ByteWriter(8).u64(index).finish();
  expected.set(tail, expected.length - tail.length);
  return expected;
}

function checkLog(log: StoredLog): void {
  const { applied, truncated, entries } = log;
  checkDurableState({ ...log, applied: applied.index, conf: { voters: [], learners: [] } });
  const atApplied = entries[applied.index - truncated.index - 1];
  if (atApplied !== undefined && atApplied.term !== applied.term) {
    throw new CorruptReplicaError(
      `Entry ${atApplied.index} has term ${atApplied.term}, but the apply state has term ${applied.term}`,
    );
  }
}
