// The files in which large values lie, one behind the other. They grow at their end, are never
// written over, and go as a whole.

import { closeSync, constants, openSync, readSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../kernel/clock.ts';
import { isMissing, listNumbered, type NumberedFile, syncDirectory, writeAll } from '../files.ts';

/** Where one value lies. */
export interface Extent {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

/** The port to the disk; a simulated one loses power at any moment. */
export interface BlobFiles {
  list(): Promise<readonly NumberedFile[]>;
  /** Offset 0 creates the file. Resolves when the values survive the loss of power. */
  append(file: number, offset: number, values: readonly Uint8Array[]): Promise<void>;
  /** What a file lacks is read as zeros: damage, which the checksum of the record shows. */
  read(extent: Extent): Uint8Array;
  /** The same for many, without holding up the thread for long. They may share their memory. */
  readMany(extents: readonly Extent[]): Promise<Uint8Array[]>;
  remove(file: number): Promise<void>;
  close(): void;
}

/** LevelDB, which has the same directory, does not know such names and leaves them alone. */
const PREFIX = 'BLOB-';
/** To open another one takes about as long as to read a value. */
const OPEN_FILES_MAX = 24;
/**
 * What the system has in memory is read in a tenth of the time of a visit to the thread pool. Who
 * is not through after so long waits for a disk, and does that there.
 */
const BLOCKING_MS_MAX = 2;

export class DiskBlobFiles implements BlobFiles {
  readonly #directory: string;
  readonly #clock: Pick<Clock, 'now'>;
  /** Oldest first. For blocking reads only, so that none is closed under a reader. */
  readonly #descriptors = new Map<number, number>();

  readonly #onRead: ((bytes: number) => void) | undefined;

  /** `onRead` is told of the memory that each page takes. */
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
        // Others have gone on meanwhile, and the rest may well be in memory.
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
    // Whatever is unusual, a file that is missing or short, has one place where it is judged.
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

/** Values of one checkpoint lie in the order of their keys: a scan takes them with one read. */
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
