// Writes the keys, leases and users of one revision as an etcd snapshot without history.
// The file names no storage version, so every etcd from 3.4 on can restore it.

import { createHash } from 'node:crypto';
import { writeLeaseId } from '../api/keyspace/keyspace-codec.ts';
import type { KeyspaceKey } from '../api/keyspace/keyspace-service.ts';
import { assert } from '../kernel/assert.ts';
import { ByteWriter } from '../kernel/byte-codec.ts';
import { EMPTY, utf8 } from '../kernel/bytes.ts';
import { Lease } from '../wire/gen/etcd/lease_pb.ts';
import { KeyValue } from '../wire/gen/etcd/mvcc_pb.ts';
import { authBucketsOf } from './auth-buckets.ts';
import type { Entry } from './bbolt-format.ts';
import { BboltWriter } from './bbolt-writer.ts';
import {
  BUCKET,
  COMPACTIONS,
  REVISION_KEY_BYTES_MAX,
  type RevisionKey,
  writeRevisionKey,
} from './etcd-schema.ts';

/** The numbers are upper bounds, except for the revision. */
export interface EtcdSnapshotBounds {
  readonly revision: number;
  readonly keys: number;
  /** The size of the keys as encoded `KeyValue` messages. */
  readonly encodedBytes: number;
  readonly leases: number;
}

/** An id as the key, and an id and a TTL as varints with their tags. */
const LEASE_BYTES_MAX = 8 + 11 + 9;
/** Room for the two compaction records and the final tombstone. */
const OTHER = { entries: 3, bytes: 128 };

/** Each method yields the next bytes of the snapshot. */
export class EtcdSnapshotWriter {
  /** Excludes the hash at the end, as etcd does. */
  remainingBytes: number;
  readonly #revision: number;
  readonly #file: BboltWriter;
  readonly #auth: ReadonlyMap<string, readonly Entry[]>;
  readonly #hash = createHash('sha256');
  #last = { revision: 0, subRevision: 0 };

  /** `users` is the result of `KeyspaceService.users`. */
  constructor(
    { revision, keys, encodedBytes, leases }: EtcdSnapshotBounds,
    users: Uint8Array = EMPTY,
  ) {
    this.#auth = authBucketsOf(users);
    const auth = [...this.#auth.values()].flat();
    const otherBytes = auth.reduce(
      (sum, { key, value }) => sum + key.length + value.length,
      OTHER.bytes,
    );
    this.#revision = revision;
    this.#file = new BboltWriter({
      buckets: 3 + this.#auth.size,
      entries: keys + leases + auth.length + OTHER.entries,
      bytes: keys * REVISION_KEY_BYTES_MAX + encodedBytes + leases * LEASE_BYTES_MAX + otherBytes,
      keyBytes: auth.reduce((max, { key }) => Math.max(max, key.length), REVISION_KEY_BYTES_MAX),
    });
    this.remainingBytes = this.#file.sizeBytes;
  }

  start(): Generator<Uint8Array> {
    return this.#hashed(this.#file.start());
  }

  /** The keys must be sorted by `modRevision`, also across calls. */
  *add(keys: readonly KeyspaceKey[]): Generator<Uint8Array> {
    for (const one of keys) {
      const key = this.#nextKey({ revision: one.modRevision, isTombstone: false });
      yield* this.#hashed(this.#file.add({ key, value: KeyValue.encode(one) }));
    }
  }

  /** Takes the TTL of each lease in seconds, by its id. */
  *finish(ttls: ReadonlyMap<bigint, number>): Generator<Uint8Array> {
    yield* this.#hashed(this.#rest(ttls));
    assert(this.remainingBytes === 0, 'A snapshot must have the size that it has announced');
    yield this.#hash.digest();
  }

  *#rest(ttls: ReadonlyMap<bigint, number>): Generator<Uint8Array> {
    // etcd lets a watch start at the compacted revision, whose deletes the file would lack. So the
    // file ends one revision later, in which nothing has happened.
    const [file, revision] = [this.#file, this.#revision + 1];
    // `etcdutl snapshot status` and `--bump-revision` take the revision from the last record. No
    // client can read or watch the empty key that this one deletes.
    yield* file.add({ key: this.#nextKey({ revision, isTombstone: true }), value: EMPTY });
    yield* file.endBucket(BUCKET.keys);
    // bbolt needs the ids in byte order, in which negative ids come last.
    for (const unsigned of BigUint64Array.from(ttls.keys()).sort()) {
      const id = BigInt.asIntN(64, unsigned);
      const key = writeLeaseId(new ByteWriter(8), id).finish();
      yield* file.add({ key, value: Lease.encode({ ID: id, TTL: ttls.get(id) }) });
    }
    yield* file.endBucket(BUCKET.leases);
    const value = writeRevisionKey({ revision, isTombstone: false }, 0);
    for (const name of COMPACTIONS) yield* file.add({ key: utf8(name), value });
    yield* file.endBucket(BUCKET.meta);
    for (const [bucket, entries] of this.#auth) {
      for (const entry of entries) yield* file.add(entry);
      yield* file.endBucket(bucket);
    }
    yield* file.finish();
  }

  /** Any order of sub-revisions will do, because no watch can start at these revisions. */
  #nextKey(key: RevisionKey): Uint8Array {
    const { revision } = key;
    const last = this.#last;
    assert(revision >= last.revision, 'The keys of a snapshot must be in the order of revisions');
    const subRevision = revision === last.revision ? last.subRevision + 1 : 0;
    this.#last = { revision, subRevision };
    return writeRevisionKey(key, subRevision);
  }

  *#hashed(parts: Iterable<Uint8Array>): Generator<Uint8Array> {
    for (const part of parts) {
      this.#hash.update(part);
      this.remainingBytes -= part.length;
      yield part;
    }
  }
}
