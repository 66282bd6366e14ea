// A snapshot of etcd, or a member's `db` file, as the source of a copy.

import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from 'node:fs';
import { batchesOf } from '../../../lib/api/keyspace/batches.ts';
import type { KeyspaceKey, KeyspaceLease } from '../../../lib/api/keyspace/keyspace-service.ts';
import { truncated } from '../../../lib/etcd-snapshot/bbolt-reader.ts';
import { SnapshotReader } from '../../../lib/etcd-snapshot/snapshot-reader.ts';
import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { messageOf } from '../../../lib/kernel/error-text.ts';
import { counted } from '../../../lib/kernel/quantity.ts';
import { CliError } from '../../exit-codes.ts';
import { type CopySource, type Page, type SourceSummary, sizeOf } from './copy.ts';

const PAGE = { itemsMax: 1000, bytesMax: 1024 * 1024 };
const NOT_A_FILE =
  "it is not a regular file: name a snapshot on disk, or a member's member/snap/db";
const IN_USE = 'it is being written: stop its etcd, or use `etcdctl snapshot save`';

export class SnapshotFile implements CopySource, Disposable {
  /** What a copy of the file may lack. */
  readonly warnings: string[] = [];
  readonly #path: string;
  readonly #descriptor: number;
  readonly #stats: Stats;
  readonly #reader: SnapshotReader;
  readonly #leaseIds: ReadonlySet<bigint>;
  #keys = 0;

  /** Reads the whole file once, so that a copy of a corrupt one creates nothing. */
  constructor(path: string) {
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
      this.#reader = new SnapshotReader({ size: this.#stats.size, read: this.#read.bind(this) });
      this.#leaseIds = new Set([0n, ...this.#reader.leases.map(({ id }) => id)]);
      this.#inspect();
    } catch (error) {
      const explained = this.#explain(error);
      closeSync(this.#descriptor);
      throw explained;
    }
  }

  get description(): string {
    return `The file ${this.#path}`;
  }

  /** True for the file of a member that still runs. */
  get hasChanged(): boolean {
    const { size, mtimeMs } = fstatSync(this.#descriptor);
    return size !== this.#stats.size || mtimeMs !== this.#stats.mtimeMs;
  }

  summary(): Promise<SourceSummary> {
    const { hash, revision } = this.#reader;
    return Promise.resolve({
      origin: `etcd file ${hash.slice(0, 16)}`,
      revision,
      keys: this.#keys,
    });
  }

  async *pages(): AsyncGenerator<Page> {
    try {
      for (const keys of batchesOf(this.#readKeys(), PAGE, sizeOf))
        yield { revision: this.#reader.revision, keys };
    } catch (error) {
      throw this.#explain(error);
    }
  }

  leases(): Promise<readonly KeyspaceLease[]> {
    return Promise.resolve(this.#reader.leases);
  }

  findLeases(ids: readonly bigint[]): Promise<readonly KeyspaceLease[]> {
    const wanted = new Set(ids);
    const found = ids.length === 0 ? [] : this.#reader.leases.filter(({ id }) => wanted.has(id));
    return Promise.resolve(found);
  }

  [Symbol.dispose](): void {
    closeSync(this.#descriptor);
  }

  #inspect(): void {
    let orphans = 0;
    for (const { lease } of this.#reader.keys()) {
      this.#keys += 1;
      if (!this.#leaseIds.has(lease)) orphans += 1;
    }
    if (this.hasChanged) throw new DecodeError(IN_USE);
    if (!this.#reader.isVerified) {
      const text = `${this.description} has no hash, so corrupt values go unnoticed. If its member was not stopped gracefully, it may lack the last writes`;
      this.warnings.push(text);
    }
    if (orphans > 0) {
      const text = `${this.description} lacks the lease of ${counted(orphans, 'key')}. Such a key never expires, as in etcd`;
      this.warnings.push(text);
    }
    if (this.#reader.isAuthEnabled)
      this.warnings.push(`${this.description} has users and roles, which a copy leaves out`);
  }

  *#readKeys(): Generator<KeyspaceKey> {
    for (const one of this.#reader.keys())
      yield this.#leaseIds.has(one.lease) ? one : { ...one, lease: 0n };
  }

  #read(offset: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    for (let done = 0; done < length; ) {
      const count = readSync(this.#descriptor, bytes, done, length - done, offset + done);
      if (count === 0) throw truncated();
      done += count;
    }
    return bytes;
  }

  #explain(error: unknown): CliError {
    if (!(error instanceof DecodeError)) return unreadable(this.#path, error);
    const reason = this.hasChanged ? IN_USE : error.message;
    return new CliError('usage', `Cannot copy ${this.#path}, because ${reason}`);
  }
}

function unreadable(path: string, error: unknown): CliError {
  return new CliError('usage', `Cannot read ${path}: ${messageOf(error)}`);
}
