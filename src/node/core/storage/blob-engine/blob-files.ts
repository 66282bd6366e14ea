// Append-only files that store large values contiguously. They are never overwritten, only deleted.

import { closeSync, constants, openSync, readSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { isMissing, listNumbered, type NumberedFile, syncDirectory, writeAll } from '../files.ts';

/** The location of one value. */
export interface Extent {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

/** The interface to the disk. The simulated implementation can lose power at any moment. */
export interface BlobFiles {
  list(): Promise<readonly NumberedFile[]>;
  /** Offset 0 creates the file. Resolves when the values are durable. */
  append(file: number, offset: number, values: readonly Uint8Array[]): Promise<void>;
  /** Missing bytes are read as zeros, which the record's checksum then detects as corruption. */
  read(extent: Extent): Uint8Array;
  /** Reads many values without blocking the event loop for long. They may share one buffer. */
  readMany(extents: readonly Extent[]): Promise<Uint8Array[]>;
  remove(file: number): Promise<void>;
  close(): void;
}

/** The files share LevelDB's directory. LevelDB ignores names with this prefix. */
const PREFIX = 'BLOB-';
/** Reopening a file takes about as long as reading a value. */
const OPEN_FILES_MAX = 24;
/**
 * A blocking read from the page cache takes a tenth of the time of a read in the thread pool. Reads
 * that take longer than this are waiting for the disk, so the next one uses the pool.
 */
const BLOCKING_MS_MAX = 2;

export class DiskBlobFiles implements BlobFiles {
  readonly #directory: string;
  readonly #clock: Pick<Clock, 'now'>;
  /** Oldest first. Used only for blocking reads, so that no descriptor is closed during a read. */
  readonly #descriptors = new Map<number, number>();

  readonly #onRead: ((bytes: number) => void) | undefined;

  /** `onRead` receives the number of bytes allocated for each page of a scan. */
  constructor(directory: string, clock: Pick<Clock, 'now'>, onRead?: (bytes: number) => void) {
    this.#onRead = onRead;
    this.#directory = directory;
    this.#clock = clock;
  }

  list(): Promise<readonly NumberedFile[]> {
    return listNumbered(this.#directory, PREFIX);
  }

  async append(file: number, offset: number, values: readonly Uint8Array[]): Promise<void> {
    const { O_WRONLY, O_CREAT, O_TRUNC } = constants;
    const isNew = offset === 0;
    const flags = isNew ? O_WRONLY | O_CREAT | O_TRUNC : O_WRONLY;
    await using handle = await open(this.#pathOf(file), flags, 0o600);
    await writeAll(handle, offset, values);
    await handle.datasync();
    if (isNew) await syncDirectory(this.#directory);
  }

  read(extent: Extent): Uint8Array {
    const value = Buffer.allocUnsafeSlow(extent.length);
    this.#readBlocking(extent, value);
    return value;
  }

  async readMany(extents: readonly Extent[]): Promise<Uint8Array[]> {
    const memory = Buffer.allocUnsafeSlow(extents.reduce((sum, { length }) => sum + length, 0));
    this.#onRead?.(memory.length);
    let blockingUntil = this.#clock.now() + BLOCKING_MS_MAX;
    let filled = 0;
    for (const run of joinAdjacent(extents)) {
      const into = memory.subarray(filled, filled + run.length);
      filled += run.length;
      if (this.#clock.now() < blockingUntil) {
        this.#readBlocking(run, into);
      } else {
        await this.#readInPool(run, into);
        // The event loop has run in the meantime, and the rest may be in the page cache.
        blockingUntil = this.#clock.now() + BLOCKING_MS_MAX;
      }
    }
    let end = 0;
    return extents.map(({ length }) => {
      end += length;
      return memory.subarray(end - length, end);
    });
  }

  remove(file: number): Promise<void> {
    this.#closeFile(file);
    return rm(this.#pathOf(file), { force: true });
  }

  close(): void {
    for (const file of this.#descriptors.keys()) this.#closeFile(file);
  }

  #readBlocking({ file, offset, length }: Extent, into: Buffer): void {
    let filled = 0;
    try {
      const descriptor = this.#descriptorOf(file);
      for (let got = -1; got !== 0 && filled < length; filled += got) {
        got = readSync(descriptor, into, filled, length - filled, offset + filled);
      }
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
    if (filled < length) into.fill(0, filled);
  }

  async #readInPool(extent: Extent, into: Buffer): Promise<void> {
    // The blocking path handles all unusual cases, such as a missing or truncated file.
    await using handle = await open(this.#pathOf(extent.file), 'r').catch(() => undefined);
    const read = await handle?.read(into, 0, extent.length, extent.offset);
    if (read?.bytesRead !== extent.length) this.#readBlocking(extent, into);
  }

  #descriptorOf(file: number): number {
    const known = this.#descriptors.get(file);
    if (known !== undefined) return known;
    const [oldest] = this.#descriptors.keys();
    if (oldest !== undefined && this.#descriptors.size >= OPEN_FILES_MAX) this.#closeFile(oldest);
    const descriptor = openSync(this.#pathOf(file), 'r');
    this.#descriptors.set(file, descriptor);
    return descriptor;
  }

  #closeFile(file: number): void {
    const descriptor = this.#descriptors.get(file);
    this.#descriptors.delete(file);
    if (descriptor !== undefined) closeSync(descriptor);
  }

  #pathOf(file: number): string {
    return join(this.#directory, `${PREFIX}${file}`);
  }
}

/** A checkpoint stores its values in key order, so a scan can fetch them with one read. */
function joinAdjacent(extents: readonly Extent[]): Extent[] {
  const runs: Extent[] = [];
  for (const extent of extents) {
    const last = runs.at(-1);
    if (last?.file === extent.file && last.offset + last.length === extent.offset) {
      runs[runs.length - 1] = { ...last, length: last.length + extent.length };
    } else runs.push(extent);
  }
  return runs;
}
