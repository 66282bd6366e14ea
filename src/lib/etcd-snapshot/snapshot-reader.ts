// Reads the newest keys, leases and users from an etcd snapshot, or from a member's `db` file,
// which lacks only the hash. All methods throw DecodeError, whose message completes "Cannot read
// the file, because …".

import { createHash } from 'node:crypto';
import type { KeyspaceKey, KeyspaceLease } from '../api/keyspace/keyspace-service.ts';
import { DecodeError } from '../kernel/byte-codec.ts';
import { equalBytes, toHex, toMapKey } from '../kernel/bytes.ts';
import { Lease } from '../wire/gen/etcd/lease_pb.ts';
import { KeyValue } from '../wire/gen/etcd/mvcc_pb.ts';
import { readAuthBuckets } from './auth-buckets.ts';
import { BboltReader, type FileBytes, hasMetaPage, truncated } from './bbolt-reader.ts';
import {
  BLOCK_BYTES,
  BUCKET,
  COMPACTIONS,
  decodeRecord,
  HASH_BYTES,
  readRevisionKey,
} from './etcd-schema.ts';
import { KeySet } from './key-set.ts';

const HASHED_BYTES_MAX = 1024 * 1024;

export class EtcdSnapshotReader {
  /** The SHA-256 of the database, in hexadecimal. */
  readonly hash: string;
  /** Whether the file ends with that hash. */
  readonly isVerified: boolean;
  readonly revision: number;
  readonly leases: readonly KeyspaceLease[];
  readonly #database: BboltReader;

  constructor(file: FileBytes) {
    if (!hasMetaPage(file)) throw notOfEtcd();
    const database = new BboltReader(file);
    this.#database = database;
    this.hash = checkHash(file);
    this.isVerified = file.size % BLOCK_BYTES === HASH_BYTES;
    if (!database.has(BUCKET.keys) || !database.has(BUCKET.meta)) throw notOfEtcd();
    this.revision = revisionOf(database);
    this.leases = Array.from(database.entries(BUCKET.leases), ({ value }) => {
      const { ID: id, TTL: ttlSeconds } = decodeRecord(Lease, value);
      if (id === 0n || ttlSeconds < 1) throw new DecodeError('a lease is invalid');
      return { id, ttlSeconds };
    });
  }

  /** Returns the users and roles in the encoding of `KeyspaceService.users`. */
  users(): Uint8Array {
    return readAuthBuckets(this.#database);
  }

  /** The keys that exist at the revision, newest first. */
  *keys(): Generator<KeyspaceKey> {
    for (const one of this.keyViews())
      yield { ...one, key: Buffer.from(one.key), value: Buffer.from(one.value) };
  }

  /** Like `keys`, but it copies nothing, so each key is valid only until the next. */
  *keyViews(): Generator<KeyspaceKey> {
    const seen = new KeySet();
    for (const entry of this.#database.entries(BUCKET.keys)) {
      const { revision, isTombstone } = readRevisionKey(entry.key);
      const kv = decodeRecord(KeyValue, entry.value);
      const { key, createRevision, modRevision, version } = kv;
      // An empty record only raises the revision, as etcdutl's `--bump-revision` does.
      if (entry.value.length === 0) continue;
      const isPut = modRevision === revision && Math.min(createRevision, version) > 0;
      if (key.length === 0 || !(isTombstone || isPut))
        throw new DecodeError(`the record of revision ${revision} is invalid`);
      if (seen.add(key) && !isTombstone) yield kv;
    }
  }
}

function checkHash(file: FileBytes): string {
  const trailerBytes = file.size % BLOCK_BYTES;
  if (trailerBytes !== 0 && trailerBytes !== HASH_BYTES) throw truncated();
  const end = file.size - trailerBytes;
  const [hash, buffer] = [
    createHash('sha256'),
    Buffer.allocUnsafe(Math.min(HASHED_BYTES_MAX, end)),
  ];
  for (let at = 0; at < end; at += HASHED_BYTES_MAX)
    hash.update(file.read(at, buffer.subarray(0, end - at)));
  const digest = hash.digest();
  if (trailerBytes > 0 && !equalBytes(digest, file.read(end, Buffer.alloc(HASH_BYTES))))
    throw new DecodeError('it does not match the hash at its end');
  return toHex(digest);
}

/** A compaction may have removed the newest records, if they were tombstones. */
function revisionOf(database: BboltReader): number {
  const [newest] = database.entries(BUCKET.keys);
  let revision = newest === undefined ? 1 : readRevisionKey(newest.key).revision;
  for (const { key, value } of database.entries(BUCKET.meta))
    if (COMPACTIONS.includes(toMapKey(key)))
      revision = Math.max(revision, readRevisionKey(value).revision);
  return revision;
}

function notOfEtcd(): DecodeError {
  return new DecodeError(
    "it is neither a snapshot of etcd nor a member's db file. It may need unpacking, as the .zip of k3s does",
  );
}
