// A snapshot of etcd, or a member's `db` file, as the source of a copy.

import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from 'node:fs';
import { batchesOf, sizeOf } from '../../../lib/api/keyspace/batches.ts';
import type {
  KeyspaceContent,
  KeyspaceKey,
  KeyspaceLease,
} from '../../../lib/api/keyspace/keyspace-service.ts';
import { truncated } from '../../../lib/etcd-snapshot/bbolt-reader.ts';
import { EtcdSnapshotReader } from '../../../lib/etcd-snapshot/snapshot-reader.ts';
import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { type KeyRange, rangeContains } from '../../../lib/kernel/bytes.ts';
import { messageOf } from '../../../lib/kernel/error-text.ts';
import { KeyspaceAuth } from '../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { collectBuffersEarly } from '../../../node/core/storage/buffer-garbage.ts';
import { type CliError, usageError } from '../../exit-codes.ts';
import { SKIP_USERS_ADVICE } from './carried-users.ts';
import type { ImportSource, SourceSummary } from './copy.ts';
import { originOf, rangeOf } from './key-prefix.ts';

interface FileOptions {
  readonly skipHashCheck?: boolean;
  readonly prefix?: string;
}

const PAGE = { itemsMax: 1000, bytesMax: 1024 * 1024 };
const NOT_A_FILE =
  "it is not a regular file: name a snapshot on disk, or a member's member/snap/db";
const IN_USE = 'it is being written: stop its etcd, or use `etcdctl snapshot save`';
const NO_HASH =
  "it has no hash: a member's db file may have corrupt values, and lacks the last writes unless the member was stopped gracefully. Use `etcdctl snapshot save`, or pass --skip-hash-check";

export class EtcdSnapshotFile implements ImportSource, Disposable {
  readonly prefix: string | undefined;
  readonly #range: KeyRange;
  readonly #path: string;
  readonly #descriptor: number;
  readonly #stats: Stats;
  readonly #reader: EtcdSnapshotReader;
  readonly #leaseIds: ReadonlySet<bigint>;
  readonly #usedLeaseIds = new Set<bigint>();
  readonly #size = { sizeBytes: 0, keyBytes: 0 };
  #keys = 0;

  /** Reads the whole file once, so that a copy of a corrupt one creates nothing. */
  constructor(path: string, { skipHashCheck, prefix }: FileOptions) {
    this.prefix = prefix;
    this.#range = rangeOf(prefix);
    this.#path = path;
    try {
      // Opening a named pipe would otherwise wait for a writer.
      this.#descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    } catch (error) {
      throw unreadable(path, error);
    }
    this.#stats = fstatSync(this.#descriptor);
    try {
      if (!this.#stats.isFile()) throw new DecodeError(NOT_A_FILE);
      this.#reader = readerOf(this.#descriptor, this.#stats.size);
      this.#leaseIds = new Set([0n, ...this.#reader.leases.map(({ id }) => id)]);
      this.#inspect();
      if (!this.#reader.isVerified && skipHashCheck !== true) throw new DecodeError(NO_HASH);
    } catch (error) {
      const explained = this.#explain(error);
      closeSync(this.#descriptor);
      throw explained;
    }
  }

  get description(): string {
    return `The file ${this.#path}`;
  }

  summary(): Promise<SourceSummary> {
    const { hash, revision } = this.#reader;
    const origin = originOf(`etcd file ${hash.slice(0, 16)}`, this.prefix);
    return Promise.resolve({ origin, revision, keys: this.#keys, size: this.#size });
  }

  warnings(): Promise<readonly string[]> {
    return Promise.resolve([]);
  }

  async *content(): AsyncGenerator<KeyspaceContent> {
    yield { leases: this.#leases(), keys: [] };
    try {
      for (const keys of batchesOf(this.#readKeys(), PAGE, sizeOf)) yield { leases: [], keys };
    } catch (error) {
      throw this.#explain(error);
    }
  }

  async users(): Promise<Uint8Array> {
    try {
      return this.#reader.users();
    } catch (error) {
      throw explainUsers(error, this.description);
    }
  }

  async checksLogins(): Promise<boolean> {
    return KeyspaceAuth.decode(await this.users()).enabled;
  }

  hasChanged(): Promise<boolean> {
    return Promise.resolve(this.#isInUse());
  }

  [Symbol.dispose](): void {
    closeSync(this.#descriptor);
  }

  /** Whether the file has changed since it was opened, as that of a running member does. */
  #isInUse(): boolean {
    const { size, mtimeMs } = fstatSync(this.#descriptor);
    return size !== this.#stats.size || mtimeMs !== this.#stats.mtimeMs;
  }

  #inspect(): void {
    for (const one of this.#reader.keyViews()) {
      if (!this.#includes(one)) continue;
      const { key, value, lease } = one;
      this.#usedLeaseIds.add(lease);
      this.#keys += 1;
      this.#size.keyBytes += key.length;
      this.#size.sizeBytes += key.length + value.length;
    }
    if (this.#isInUse()) throw new DecodeError(IN_USE);
  }

  *#readKeys(): Generator<KeyspaceKey> {
    const collectGarbage = collectBuffersEarly();
    for (const one of this.#reader.keys()) {
      collectGarbage(sizeOf(one));
      if (this.#includes(one)) yield one;
    }
  }

  #includes({ key, lease }: KeyspaceKey): boolean {
    return this.#leaseIds.has(lease) && rangeContains(this.#range, key);
  }

  #leases(): readonly KeyspaceLease[] {
    const { leases } = this.#reader;
    if (this.prefix === undefined) return leases;
    return leases.filter(({ id }) => this.#usedLeaseIds.has(id));
  }

  #explain(error: unknown): CliError {
    if (!(error instanceof DecodeError)) return unreadable(this.#path, error);
    const reason = this.#isInUse() ? IN_USE : error.message;
    return usageError(`Cannot copy ${this.#path}, because ${reason}`);
  }
}

/** Adds advice to the error of reading the users from a snapshot. */
export function explainUsers(error: unknown, source: string): unknown {
  if (!(error instanceof DecodeError)) return error;
  return usageError(`${source} cannot be copied, because ${error.message}. ${SKIP_USERS_ADVICE}`);
}

function readerOf(descriptor: number, size: number): EtcdSnapshotReader {
  const read = (offset: number, bytes: Buffer): Buffer => {
    const { length } = bytes;
    for (let done = 0; done < length;) {
      const count = readSync(descriptor, bytes, done, length - done, offset + done);
      if (count === 0) throw truncated();
      done += count;
    }
    return bytes;
  };
  return new EtcdSnapshotReader({ size, read });
}

function unreadable(path: string, error: unknown): CliError {
  return usageError(`Cannot read ${path}: ${messageOf(error)}`);
}
