// The stored changes of a keyspace: by key for reads, and by revision for watches and compaction.

import { search } from '../../../../lib/collections/binary-search.ts';
import { take } from '../../../../lib/collections/take.ts';
import { EMPTY, mapKeyBytes, toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { KeyspaceHead } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { StateReader } from '../../../core/shard/model/state-machine.ts';
import { openRecord } from '../../../core/storage/checksum.ts';
import type { RecordReader } from '../../../core/storage/write-buffer.ts';
import { INDEX_ENTRY_BYTES } from '../etcd-limits.ts';
import {
  ALL_KEYS,
  after,
  type Head,
  isBefore,
  KeyIndex,
  liveOrNone,
  type Position,
} from './key-index.ts';
import { HEAD, positionOf, type Records, VALUE } from './records.ts';

export type Change = Omit<Head, 'previous' | 'valueBytes'>;

/** The size of keys and values, and the memory of their heads. */
export interface Usage {
  sizeBytes: number;
  indexBytes: number;
}

/** One command deletes about this many changes. */
const STEP_CHANGES = 2000;

/** Invariant: the usage depends only on the stored records, so a restart does not change it. */
export class Revisions {
  readonly index = new KeyIndex();
  readonly stored: Usage = { sizeBytes: 0, indexBytes: 0 };
  /** The part of `stored` that belongs to the current keys. */
  readonly live: Usage = { sizeBytes: 0, indexBytes: 0 };
  keys = 0;
  /** What the changes of the trimmed revision have replaced or deleted. Only watches need it. */
  #retained: Usage = { sizeBytes: 0, indexBytes: 0 };
  /** Since the last `takeDeletedBytes` of the state machine. */
  deletedBytes = 0;
  readonly #records: Records;
  /** The changes from the trimmed revision on, in order. */
  readonly #log: Head[] = [];

  constructor(records: Records) {
    this.#records = records;
  }

  /** What counts against the quota. A client cannot compact past the newest revision. */
  get charged(): Usage {
    const [stored, retained] = [this.stored, this.#retained];
    return {
      sizeBytes: stored.sizeBytes - retained.sizeBytes,
      indexBytes: stored.indexBytes - retained.indexBytes,
    };
  }

  /** Reports each head in order. Throws CorruptRecordError. */
  async load(reader: StateReader, trimmed: number, onHead: (head: Head) => void): Promise<void> {
    for await (const page of reader.pages(this.#records.range(HEAD))) {
      for (const record of page) {
        const stored = KeyspaceHead.decode(openRecord(record.key, record.value).payload);
        const change = { ...stored, ...positionOf(record.key), key: toMapKey(stored.key) };
        onHead(this.#link(change, stored.valueBytes, change.revision >= trimmed));
      }
    }
    this.#measureRetained(trimmed);
  }

  /** The change must be the newest of its key. Watches see it unless it is `isLoaded`. */
  add(change: Change, value: Uint8Array, { isLoaded } = { isLoaded: false }): Head {
    const records = this.#records;
    const { key, createRevision, version, lease } = change;
    const valueBytes = value.length;
    const stored = { key: mapKeyBytes(key), createRevision, version, lease, valueBytes };
    records.put(records.changeKey(HEAD, change), KeyspaceHead.encode(stored));
    if (valueBytes > 0) records.put(records.changeKey(VALUE, change), value);
    return this.#link(change, valueBytes, !isLoaded);
  }

  /** Throws CorruptRecordError. */
  valueOf(head: Head, flushed: RecordReader): Uint8Array {
    if (head.valueBytes === 0) return EMPTY;
    return this.#records.get(this.#records.changeKey(VALUE, head), flushed);
  }

  /** The log must not change meanwhile. */
  *changesFrom(position: Position): Generator<Head> {
    const log = this.#log;
    const first = search(log.length, (at) => isBefore(log[at] ?? position, position));
    for (let at = first, head = log[at]; head !== undefined; at += 1, head = log[at]) yield head;
  }

  /** The revision that divides the history into halves. */
  get middleRevision(): number | undefined {
    return this.#log[this.#log.length >> 1]?.revision;
  }

  /**
   * Deletes some of what only a read below `revision` could see, and returns the revision that it
   * has reached. The changes of that revision stay for watches, even deletes (etcd#18089).
   */
  trim(revision: number): number {
    const log = this.#log;
    const reached = Math.min(revision, (log[STEP_CHANGES]?.revision ?? revision) + 1);
    const count = search(log.length, (at) => (log[at]?.revision ?? 0) < reached);
    for (const head of log.splice(0, count)) {
      // A delete was dropped when the trim passed it.
      const replaced = liveOrNone(head.previous);
      if (replaced !== undefined) this.#drop(replaced);
      head.previous = undefined;
      if (head.version === 0) this.#drop(head);
    }
    this.#measureRetained(reached);
    return reached;
  }

  /** Deletes some keys without a trace. All changes up to `revision` must be trimmed. */
  purge(revision: number): void {
    for (const head of take(this.index.keys(ALL_KEYS, after(revision)), STEP_CHANGES)) {
      this.#countLive(head, -1);
      this.#drop(head);
    }
  }

  #measureRetained(trimmed: number): void {
    this.#retained = { sizeBytes: 0, indexBytes: 0 };
    for (const head of this.#log) {
      if (head.revision !== trimmed) break;
      const replaced = liveOrNone(head.previous);
      if (replaced !== undefined) count(this.#retained, replaced, 1);
      if (head.version === 0) count(this.#retained, head, 1);
    }
  }

  #link(change: Change, valueBytes: number, isLogged: boolean): Head {
    const previous = this.index.latest(change.key);
    const head: Head = {
      // The changes of a key share one string.
      key: previous?.key ?? change.key,
      revision: change.revision,
      step: change.step,
      createRevision: change.createRevision,
      version: change.version,
      lease: change.lease === 0n ? 0n : change.lease,
      valueBytes,
      previous,
    };
    this.index.set(head);
    if (isLogged) this.#log.push(head);
    count(this.stored, head, 1);
    this.#countLive(previous, -1);
    this.#countLive(head, 1);
    return head;
  }

  #drop(head: Head): void {
    const records = this.#records;
    records.delete(records.changeKey(HEAD, head));
    if (head.valueBytes > 0) records.delete(records.changeKey(VALUE, head));
    this.index.remove(head);
    count(this.stored, head, -1);
    this.deletedBytes += sizeOf(head);
  }

  #countLive(head: Head | undefined, sign: 1 | -1): void {
    if (head === undefined || head.version === 0) return;
    count(this.live, head, sign);
    this.keys += sign;
  }
}

export function sizeOf({ key, valueBytes }: Head): number {
  return key.length + valueBytes;
}

export function toKeyValue(head: Head, value: Uint8Array): KeyValue {
  const { createRevision, revision: modRevision, version, lease } = head;
  return { key: mapKeyBytes(head.key), createRevision, modRevision, version, value, lease };
}

function count(usage: Usage, head: Head, sign: 1 | -1): void {
  usage.sizeBytes += sign * sizeOf(head);
  usage.indexBytes += sign * (INDEX_ENTRY_BYTES + head.key.length);
}
