// The keys, history and leases of a keyspace. During a replacement, a keyspace has two contents
// (ADR 0073). The machine stores each one's revision and counters (`Progress`), and passes them in.

import { EMPTY, toMapKey } from '../../../../lib/kernel/bytes.ts';
import { ITEM_COST, RECORD_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import type { DeleteRangeRequest, PutRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type {
  KeyspaceLease,
  KeyspaceLoad,
  KeyspaceState,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { StateReader } from '../../../core/shard/model/state-machine.ts';
import type { RecordReader } from '../../../core/storage/write-buffer.ts';
import { etcdError } from '../etcd-error.ts';
import { INDEX_ENTRY_BYTES, indexBytesMax } from '../etcd-limits.ts';
import { liveOrNone, type NewChange } from './keys/change.ts';
import { type Lease, Leases } from './leases.ts';
import { after, type Position, rangeOf } from './positions.ts';
import type { Records } from './records.ts';
import { Revisions, type Usage } from './revisions.ts';

/** The part of a `KeyspaceState` or a `KeyspaceSpare` that describes its content. */
export type Progress = Pick<KeyspaceState, 'revision' | 'trimmed' | 'trimmedChanges' | 'loaded'>;

/** The used fractions of the quota, and of the index's memory limit. */
export type Shares = Readonly<Record<'quota' | 'index', number>>;

export class Content {
  readonly revisions: Revisions;
  readonly leases: Leases;
  /** The sub-revision of the next change. The machine resets it at the end of a revision. */
  subRevision = 0;

  constructor(records: Records) {
    this.revisions = new Revisions(records);
    this.leases = new Leases(records);
  }

  get sizeBytes(): number {
    return this.revisions.stored.sizeBytes;
  }

  get memoryBytes(): number {
    return this.revisions.memoryBytes + this.leases.memoryBytes;
  }

  get isEmpty(): boolean {
    return this.sizeBytes + this.leases.size === 0;
  }

  /** What counts against the index's limit, including the leases. */
  indexBytesOf({ indexBytes }: Usage): number {
    return indexBytes + this.leases.size * INDEX_ENTRY_BYTES;
  }

  sharesOf(usage: Usage, quotaBytes: number): Shares {
    const index = this.indexBytesOf(usage) / indexBytesMax(quotaBytes);
    return { quota: usage.sizeBytes / quotaBytes, index };
  }

  /** Throws CorruptRecordError. */
  async load(reader: StateReader, progress: Progress): Promise<void> {
    const { revisions, leases } = this;
    await leases.load(reader);
    const stored = { trimmed: trimmedOf(progress), revision: progress.revision };
    await revisions.load(reader, stored, (change) => leases.follow(change));
  }

  /** Returns the cost. Like `deleteRange` and `revoke`, it writes its changes at `revision`. */
  put(request: PutRequest, revision: number, flushed: RecordReader): number {
    const { revisions } = this;
    const key = toMapKey(request.key);
    // Even with `ignoreLease` or `ignoreValue`, an earlier operation may have deleted the key.
    const old = liveOrNone(revisions.index.latest(key));
    const value = old && request.ignoreValue ? revisions.valueOf(old, flushed) : request.value;
    const change = {
      key,
      revision,
      subRevision: this.subRevision,
      createRevision: old?.createRevision ?? revision,
      version: (old?.version ?? 0) + 1,
      lease: request.ignoreLease ? (old?.lease ?? 0n) : request.lease,
      valueBytes: value.length,
    };
    return this.#add(change, value);
  }

  *deleteRange(request: DeleteRangeRequest, revision: number): Steps<void> {
    yield ITEM_COST + request.key.length;
    for (const { changes, cost } of this.revisions.index.scan(rangeOf(request), after(revision))) {
      yield cost;
      for (const { key } of changes) yield this.#delete(key, revision);
    }
  }

  *revoke({ id, keys }: Lease, revision: number): Steps<void> {
    const { index } = this.revisions;
    for (const keyId of yield* index.sortKeys([...keys]))
      yield this.#delete(index.latestOf(keyId).key, revision);
    this.leases.delete(id);
  }

  *import({ leases, kvs }: KeyspaceLoad, progress: Progress): Steps<void> {
    const { revisions } = this;
    if (kvs.some(({ modRevision }) => modRevision >= progress.revision))
      throw etcdError('badCommand');
    for (const lease of leases) this.leases.start(lease, 0);
    for (const { modRevision, createRevision, version, lease, value, ...kv } of kvs) {
      const key = toMapKey(kv.key);
      const hasEnded = lease !== 0n && this.leases.get(lease) === undefined;
      if (hasEnded || revisions.index.latest(key) !== undefined) continue;
      const position = { revision: modRevision, subRevision: progress.loaded };
      const change = { ...position, key, createRevision, version, lease, valueBytes: value.length };
      this.leases.follow(revisions.add(change, value, { isLoaded: true }));
      progress.loaded += 1;
      yield RECORD_COST + key.length + value.length;
    }
  }

  /** Like `import`, but it replaces keys, and deletes keys and leases. */
  *amend({ source, leases, kvs }: KeyspaceLoad, progress: Progress): Steps<void> {
    for (const { key } of kvs) {
      const old = this.revisions.index.latest(toMapKey(key));
      if (old !== undefined) {
        this.leases.release(old);
        this.revisions.erase(old);
      }
      yield RECORD_COST + key.length;
    }
    const granted = leases.filter(({ ttlSeconds }) => ttlSeconds > 0);
    const puts = kvs.filter(({ version }) => version > 0);
    yield* this.import({ source, leases: granted, kvs: puts }, progress);
    for (const { id, ttlSeconds } of leases)
      if (ttlSeconds === 0 && this.leases.get(id)?.keys.size === 0) this.leases.delete(id);
  }

  /** Deletes one batch of the history below the revision. */
  *trim(revision: number, progress: Progress, isSliced: boolean): Steps<void> {
    const from = trimmedOf(progress);
    if (revision <= from.revision) return;
    const to = this.revisions.endOfBatch(revision, { dividesRevisions: isSliced });
    [progress.trimmed, progress.trimmedChanges] = [to.revision, to.subRevision];
    yield* this.revisions.trim(from, to);
  }

  /** Deletes one batch. The command lists the leases, because their order differs by replica. */
  *purge(leases: readonly KeyspaceLease[], progress: Progress, isSliced: boolean): Steps<void> {
    const { revision, trimmed } = progress;
    for (const { id } of leases) this.leases.delete(id);
    if (trimmed <= revision) yield* this.trim(revision + 1, progress, isSliced);
    else yield* this.revisions.purge(revision);
  }

  #delete(key: string, revision: number): number {
    const { subRevision } = this;
    return this.#add(
      { key, revision, subRevision, createRevision: 0, version: 0, lease: 0n, valueBytes: 0 },
      EMPTY,
    );
  }

  #add(change: NewChange, value: Uint8Array): number {
    this.leases.follow(this.revisions.add(change, value));
    this.subRevision += 1;
    return RECORD_COST + change.key.length + value.length;
  }
}

/** The position before which the history is deleted. */
export function trimmedOf({ trimmed, trimmedChanges }: Progress): Position {
  return { revision: trimmed, subRevision: trimmedChanges };
}
