// The stored changes of a keyspace (etcd: mvcc.store): in an index by key for reads, and in a log
// by revision for watches and compaction.
//
// A compaction has two steps. `compact` only raises `state.compacted`, below which new reads fail.
// The leader proposes `trim` later, so that reads in progress can finish. It deletes the data and
// raises `state.trimmed` (etcd: physical compaction). For the example in keys/key-index.ts:
//
//                key a                   key b         log
//   compact 4    4.0(t) ─► 3.0 ─► 2.0    5.0 ─► 3.1    2.0 3.0 3.1 4.0 5.0
//   trim 4       4.0(t) ─► 3.0           5.0 ─► 3.1    4.0 5.0
//
// A watch from revision 4 must still see the delete (etcd#18089), so the tombstone and the change
// that it replaced stay until a trim passes revision 4.

import { DEFAULT_REQUEST_LIMITS, putBytesOf } from '../../../../lib/api/keyspace/request-limits.ts';
import { search } from '../../../../lib/collections/binary-search.ts';
import { sortInSteps } from '../../../../lib/collections/sort-in-steps.ts';
import { assert, must } from '../../../../lib/kernel/assert.ts';
import { EMPTY, mapKeyBytes, toMapKey } from '../../../../lib/kernel/bytes.ts';
import { ITEM_COST, RECORD_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { KeyspaceChange } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { StateReader } from '../../../core/shard/model/state-machine.ts';
import { openRecord } from '../../../core/storage/checksum.ts';
import type { RecordReader } from '../../../core/storage/write-buffer.ts';
import { INDEX_ENTRY_BYTES, PAGE_KEYS } from '../etcd-limits.ts';
import { type Change, liveOrNone, type NewChange } from './keys/change.ts';
import { KeyIndex, SLOT_BYTES } from './keys/key-index.ts';
import { ALL_KEYS, after, type IndexRange, isBefore, type Position } from './positions.ts';
import { CHANGE, positionOf, type Records, VALUE } from './records.ts';

/** The size of keys and values on disk, and what the quota counts for their index entries. */
export interface Usage {
  sizeBytes: number;
  indexBytes: number;
}

/** The part of the history that is stored. */
export interface Stored {
  readonly trimmed: Position;
  readonly revision: number;
}

/** One `trim` or `purge` command deletes about this many changes. */
const BATCH_CHANGES = 2000;
const WRITTEN = { isLoaded: false };

/** Invariant: the usage depends only on the stored records, so a restart does not change it. */
export class Revisions {
  readonly index = new KeyIndex();
  readonly stored: Usage = { sizeBytes: 0, indexBytes: 0 };
  /** The part of `stored` that belongs to the current keys. */
  readonly live: Usage = { sizeBytes: 0, indexBytes: 0 };
  keys = 0;
  /** The tombstones of the trimmed revision and the changes that it replaced, kept for watches. */
  #retained: Usage = { sizeBytes: 0, indexBytes: 0 };
  /** The last trim's revision. If it is still to come, its changes are retained as they arrive. */
  #trimmedRevision = 0;
  /** The bytes deleted since the state machine's last `takeDeletedBytes`. */
  deletedBytes = 0;
  readonly #records: Records;
  /** The ids of the changes from the trimmed position on, in order. */
  readonly #log: number[] = [];
  /** How many changes have left the log, so that a paused read keeps its place. */
  #trimmedChanges = 0;
  /** The put sizes of live keys above the default request limit. The largest quota fits 5,461. */
  readonly #largePuts: number[] = [];

  constructor(records: Records) {
    this.#records = records;
  }

  /** Counts against the quota. It excludes `#retained`, which a client may be unable to free. */
  get charged(): Usage {
    const { sizeBytes, indexBytes } = this.stored;
    const kept = this.#retained;
    return { sizeBytes: sizeBytes - kept.sizeBytes, indexBytes: indexBytes - kept.indexBytes };
  }

  /** The size of the largest put of a live key, or 0 if all fit the default request limit. */
  get largestPutBytes(): number {
    return this.#largePuts.reduce((largest, bytes) => Math.max(largest, bytes), 0);
  }

  get memoryBytes(): number {
    return this.index.memoryBytes + this.#log.length * SLOT_BYTES;
  }

  /** Rebuilds the index and the log, and visits each change in order. Throws CorruptRecordError. */
  async load(
    reader: StateReader,
    { trimmed, revision }: Stored,
    visit: (change: Change) => void,
  ): Promise<void> {
    this.#trimmedRevision = trimmed.revision;
    // Records above `revision` were spilled. The Raft log has their commands, which rewrite them.
    for await (const page of reader.pages(this.#records.divide(CHANGE, revision).upTo)) {
      for (const record of page) {
        const stored = KeyspaceChange.decode(openRecord(record.key, record.value).payload);
        const change = { ...stored, ...positionOf(record.key), key: toMapKey(stored.key) };
        visit(this.#link(change, !isBefore(change, trimmed)));
      }
    }
  }

  /** Stores the newest change of a key. A key from a restore (`isLoaded`) is not a watch event. */
  add(change: NewChange, value: Uint8Array, { isLoaded } = WRITTEN): Change {
    const records = this.#records;
    const { key, createRevision, version, lease, valueBytes } = change;
    assert(valueBytes === value.length, 'A change must state the size of its value');
    const stored = { key: mapKeyBytes(key), createRevision, version, lease, valueBytes };
    records.put(records.changeKey(CHANGE, change), KeyspaceChange.encode(stored), !isLoaded);
    if (valueBytes > 0) records.put(records.changeKey(VALUE, change), value, !isLoaded);
    return this.#link(change, !isLoaded);
  }

  /** Throws CorruptRecordError. */
  valueOf(change: Change, flushed: RecordReader): Uint8Array {
    if (change.valueBytes === 0) return EMPTY;
    return this.#records.get(this.#records.changeKey(VALUE, change), flushed);
  }

  /** Yields changes in order. The log may change meanwhile, but no trim may pass `position`. */
  *changesFrom(position: Position): Generator<Change> {
    let next = this.#trimmedChanges + this.#countBefore(position);
    for (; next - this.#trimmedChanges < this.#log.length; next += 1)
      yield this.#changeAt(next - this.#trimmedChanges);
  }

  /**
   * Like `changesFrom`, but it may omit the changes outside the range. So the page of a watch that
   * has missed few events does not cost as much as all changes that the keyspace has had meanwhile.
   */
  *changesOf(range: IndexRange, position: Position): Steps<Iterable<Change>> {
    const all = this.#log.length - this.#countBefore(position);
    // The index visits all n events for each page, and the log `PAGE_KEYS * all / n` changes.
    const limits = { keysMax: all, changesMax: Math.sqrt(PAGE_KEYS * all) };
    const ids = yield* this.index.changedSince(range, position, limits);
    if (ids === undefined) return this.changesFrom(position);
    const sorted = yield* sortInSteps(ids, (a, b) =>
      isBefore(this.index.change(a), this.index.change(b)) ? -1 : 1,
    );
    return sorted.values().map((id) => this.index.change(id));
  }

  /** The revision that divides the history after `revision` into halves. */
  middleAfter(revision: number): number | undefined {
    const middle = (this.#countBefore(after(revision)) + this.#log.length) >> 1;
    return middle < this.#log.length ? this.#changeAt(middle).revision : undefined;
  }

  /** Where one batch of the history below `revision` ends. */
  endOfBatch(revision: number, { dividesRevisions }: { dividesRevisions: boolean }): Position {
    const next = this.#log.length > BATCH_CHANGES ? this.#changeAt(BATCH_CHANGES) : undefined;
    if (next === undefined || next.revision >= revision) return after(revision - 1);
    if (!dividesRevisions) return after(next.revision);
    return { revision: next.revision, subRevision: next.subRevision };
  }

  /** Deletes the history between two positions. Reads before `to` must fail already. */
  *trim(from: Position, to: Position): Steps<void> {
    assert(!isBefore(to, from), 'A trim must not bring history back');
    const ids = this.#log.splice(0, this.#countBefore(to));
    this.#trimmedChanges += ids.length;
    for (const id of ids) {
      const change = this.index.change(id);
      if (change.revision === from.revision) this.#countRetained(change, -1);
      // A previous tombstone has only its row left: it was dropped when it left the log.
      const replaced = liveOrNone(change.previous);
      if (replaced !== undefined) this.#drop(replaced);
      change.removePrevious();
      if (change.version === 0) this.#drop(change);
      yield RECORD_COST;
    }
    if (to.revision > from.revision) yield* this.#measureRetained(to.revision);
  }

  /** Erases one batch of keys, without tombstones. The history must be trimmed past `revision`. */
  *purge(revision: number): Steps<void> {
    let left = BATCH_CHANGES;
    for (const { changes } of this.index.scan(ALL_KEYS, after(revision))) {
      for (const change of changes) {
        this.erase(change);
        yield RECORD_COST;
        left -= 1;
        if (left === 0) return;
      }
    }
  }

  /** Removes a key that has no history, without a tombstone. */
  erase(change: Change): void {
    this.#countLive(change, -1);
    this.#drop(change);
  }

  #countBefore(position: Position): number {
    return search(this.#log.length, (at) => isBefore(this.#changeAt(at), position));
  }

  #changeAt(at: number): Change {
    return this.index.change(must(this.#log[at], 'The index of a change must be within the log'));
  }

  *#measureRetained(trimmed: number): Steps<void> {
    this.#trimmedRevision = trimmed;
    this.#retained = { sizeBytes: 0, indexBytes: 0 };
    for (const change of this.changesFrom(after(trimmed - 1))) {
      if (change.revision !== trimmed) break;
      this.#countRetained(change, 1);
      yield ITEM_COST;
    }
  }

  #countRetained(change: Change, sign: 1 | -1): void {
    const replaced = liveOrNone(change.previous);
    if (replaced !== undefined) count(this.#retained, replaced, sign);
    if (change.version === 0) count(this.#retained, change, sign);
  }

  #link(fields: NewChange, isLogged: boolean): Change {
    const change = this.index.add(fields);
    if (isLogged) this.#log.push(change.id);
    if (isLogged && fields.revision === this.#trimmedRevision) this.#countRetained(change, 1);
    count(this.stored, change, 1);
    this.#countLive(change.previous, -1);
    this.#countLive(change, 1);
    return change;
  }

  #drop(change: Change): void {
    const records = this.#records;
    records.delete(records.changeKey(CHANGE, change));
    if (change.valueBytes > 0) records.delete(records.changeKey(VALUE, change));
    count(this.stored, change, -1);
    assert(this.stored.sizeBytes >= 0, 'A change must be dropped only once');
    this.deletedBytes += sizeOf(change);
    this.index.removeIfNewest(change);
  }

  #countLive(change: Change | undefined, sign: 1 | -1): void {
    if (change === undefined || change.version === 0) return;
    count(this.live, change, sign);
    this.keys += sign;
    const putBytes = putBytesOf(change);
    if (putBytes <= DEFAULT_REQUEST_LIMITS.maxRequestBytes) return;
    if (sign === 1) this.#largePuts.push(putBytes);
    else {
      const at = this.#largePuts.indexOf(putBytes);
      assert(at >= 0, 'The put of each large live key must be listed');
      this.#largePuts.splice(at, 1);
    }
  }
}

function sizeOf({ keyBytes, valueBytes }: Change): number {
  return keyBytes + valueBytes;
}

export function toKeyValue(change: Change, value: Uint8Array, lease = change.lease): KeyValue {
  const { createRevision, revision: modRevision, version } = change;
  return { key: change.keyView, createRevision, modRevision, version, value, lease };
}

function count(usage: Usage, change: Change, sign: 1 | -1): void {
  usage.sizeBytes += sign * sizeOf(change);
  usage.indexBytes += sign * (INDEX_ENTRY_BYTES + change.keyBytes);
}
