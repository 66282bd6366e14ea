// The stored changes of a keyspace (etcd: mvcc.store): in an index by key for reads, and in a log
// by revision for watches and compaction.
//
// A compaction has two steps. `compact` only raises `state.compacted`, below which new reads fail.
// The leader proposes `trim` later, so that reads in progress can finish. It deletes the data and
// raises `state.trimmed` (etcd: physical compaction). For the example in key-index.ts:
//
//                key a                   key b         log
//   compact 4    4.0(t) ─► 3.0 ─► 2.0    5.0 ─► 3.1    2.0 3.0 3.1 4.0 5.0
//   trim 4       4.0(t) ─► 3.0           5.0 ─► 3.1    4.0 5.0
//
// A watch from revision 4 must still see the delete (etcd#18089), so the tombstone and the change
// that it replaced stay until a trim passes revision 4.

import { search } from '../../../../lib/collections/binary-search.ts';
import { take } from '../../../../lib/collections/take.ts';
import { EMPTY, mapKeyBytes, toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { KeyspaceChange } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { StateReader } from '../../../core/shard/model/state-machine.ts';
import { openRecord } from '../../../core/storage/checksum.ts';
import type { RecordReader } from '../../../core/storage/write-buffer.ts';
import { INDEX_ENTRY_BYTES } from '../etcd-limits.ts';
import type { Change, Position } from './key-index.ts';
import { ALL_KEYS, after, changeAt, isBefore, KeyIndex, liveOrNone } from './key-index.ts';
import { CHANGE, positionOf, type Records, VALUE } from './records.ts';

export type NewChange = Omit<Change, 'previous' | 'valueBytes'>;

/** The size of keys and values on disk, and the memory of their entries in the index. */
export interface Usage {
  sizeBytes: number;
  indexBytes: number;
}

/** One `trim` or `purge` command deletes about this many changes. */
const BATCH_CHANGES = 2000;

/** Invariant: the usage depends only on the stored records, so a restart does not change it. */
export class Revisions {
  readonly index = new KeyIndex();
  readonly stored: Usage = { sizeBytes: 0, indexBytes: 0 };
  /** The part of `stored` that belongs to the current keys. */
  readonly live: Usage = { sizeBytes: 0, indexBytes: 0 };
  keys = 0;
  /** The tombstones of the trimmed revision and the changes that it replaced, kept for watches. */
  #retained: Usage = { sizeBytes: 0, indexBytes: 0 };
  /** The bytes deleted since the state machine's last `takeDeletedBytes`. */
  deletedBytes = 0;
  readonly #records: Records;
  /** The changes from the trimmed revision on, in order. */
  readonly #log: Change[] = [];

  constructor(records: Records) {
    this.#records = records;
  }

  /** Counts against the quota. It excludes `#retained`, which a client may be unable to free. */
  get charged(): Usage {
    const { sizeBytes, indexBytes } = this.stored;
    const kept = this.#retained;
    return { sizeBytes: sizeBytes - kept.sizeBytes, indexBytes: indexBytes - kept.indexBytes };
  }

  /** Rebuilds the index and the log, and visits each change in order. Throws CorruptRecordError. */
  async load(reader: StateReader, trimmed: number, visit: (change: Change) => void): Promise<void> {
    for await (const page of reader.pages(this.#records.range(CHANGE))) {
      for (const record of page) {
        const stored = KeyspaceChange.decode(openRecord(record.key, record.value).payload);
        const change = { ...stored, ...positionOf(record.key), key: toMapKey(stored.key) };
        visit(this.#link(change, stored.valueBytes, change.revision >= trimmed));
      }
    }
    this.#measureRetained(trimmed);
  }

  /** Stores the newest change of a key. A key from a restore (`isLoaded`) is not a watch event. */
  add(change: NewChange, value: Uint8Array, { isLoaded } = { isLoaded: false }): Change {
    const records = this.#records;
    const { key, createRevision, version, lease } = change;
    const valueBytes = value.length;
    const stored = { key: mapKeyBytes(key), createRevision, version, lease, valueBytes };
    records.put(records.changeKey(CHANGE, change), KeyspaceChange.encode(stored));
    if (valueBytes > 0) records.put(records.changeKey(VALUE, change), value);
    return this.#link(change, valueBytes, !isLoaded);
  }

  /** Throws CorruptRecordError. */
  valueOf(change: Change, flushed: RecordReader): Uint8Array {
    if (change.valueBytes === 0) return EMPTY;
    return this.#records.get(this.#records.changeKey(VALUE, change), flushed);
  }

  /** The log must not change meanwhile. */
  *changesFrom(position: Position): Generator<Change> {
    const log = this.#log;
    const first = search(log.length, (at) => isBefore(changeAt(log, at), position));
    for (let at = first; at < log.length; at += 1) yield changeAt(log, at);
  }

  /** The revision that divides the history after `revision` into halves. */
  middleAfter(revision: number): number | undefined {
    const log = this.#log;
    const first = search(log.length, (at) => changeAt(log, at).revision <= revision);
    return log[(first + log.length) >> 1]?.revision;
  }

  /** Trims one batch of the history below `revision`. Returns the new trimmed revision. */
  trim(revision: number): number {
    const log = this.#log;
    const reached = Math.min(revision, (log[BATCH_CHANGES]?.revision ?? revision) + 1);
    const length = search(log.length, (at) => changeAt(log, at).revision < reached);
    for (const change of log.splice(0, length)) {
      // A previous tombstone is already gone: it was dropped when it left the log.
      const replaced = liveOrNone(change.previous);
      if (replaced !== undefined) this.#drop(replaced);
      change.previous = undefined;
      if (change.version === 0) this.#drop(change);
    }
    this.#measureRetained(reached);
    return reached;
  }

  /** Erases one batch of keys, without tombstones. The history must be trimmed past `revision`. */
  purge(revision: number): void {
    for (const change of take(this.index.keys(ALL_KEYS, after(revision)), BATCH_CHANGES)) {
      this.#countLive(change, -1);
      this.#drop(change);
    }
  }

  #measureRetained(trimmed: number): void {
    this.#retained = { sizeBytes: 0, indexBytes: 0 };
    for (const change of this.#log) {
      if (change.revision !== trimmed) break;
      const replaced = liveOrNone(change.previous);
      if (replaced !== undefined) count(this.#retained, replaced, 1);
      if (change.version === 0) count(this.#retained, change, 1);
    }
  }

  #link(fields: NewChange, valueBytes: number, isLogged: boolean): Change {
    const previous = this.index.latest(fields.key);
    const change: Change = {
      // To save memory, the changes of a key share one string, and those without a lease one 0n.
      key: previous?.key ?? fields.key,
      revision: fields.revision,
      subRevision: fields.subRevision,
      createRevision: fields.createRevision,
      version: fields.version,
      lease: fields.lease === 0n ? 0n : fields.lease,
      valueBytes,
      previous,
    };
    this.index.set(change);
    if (isLogged) this.#log.push(change);
    count(this.stored, change, 1);
    this.#countLive(previous, -1);
    this.#countLive(change, 1);
    return change;
  }

  #drop(change: Change): void {
    const records = this.#records;
    records.delete(records.changeKey(CHANGE, change));
    if (change.valueBytes > 0) records.delete(records.changeKey(VALUE, change));
    this.index.remove(change);
    count(this.stored, change, -1);
    this.deletedBytes += sizeOf(change);
  }

  #countLive(change: Change | undefined, sign: 1 | -1): void {
    if (change === undefined || change.version === 0) return;
    count(this.live, change, sign);
    this.keys += sign;
  }
}

export function sizeOf({ key, valueBytes }: Change): number {
  return key.length + valueBytes;
}

export function toKeyValue(change: Change, value: Uint8Array): KeyValue {
  const { createRevision, revision: modRevision, version, lease } = change;
  return { key: mapKeyBytes(change.key), createRevision, modRevision, version, value, lease };
}

function count(usage: Usage, change: Change, sign: 1 | -1): void {
  usage.sizeBytes += sign * sizeOf(change);
  usage.indexBytes += sign * (INDEX_ENTRY_BYTES + change.key.length);
}
