// Keeps the blob files that open snapshots still read. A snapshot pins a file when a value that it
// sees there is overwritten, deleted or moved. It sees the live values in its ranges, unless their
// file was created after it. A collected file stays on disk while it is pinned.
//
// Moving values out of a pinned file uses space and frees none. Once the kept files exceed their
// allowance, the open snapshots therefore block the collection of the files that they pin, and
// expire if space gets short.

import { entryAt, lowerBound } from '../../../../lib/collections/sorted-entries.ts';
import { compareBytes, endsAfter, type KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { Logger } from '../../../../lib/kernel/observer.ts';
import type { EngineSnapshot } from '../engine.ts';
import { EngineSnapshotGuard } from '../engine-snapshot-guard.ts';
import { EngineSnapshotSpace, type EngineSnapshotSpaceOptions } from '../engine-snapshot-space.ts';
import type { BlobFiles } from './blob-files.ts';
import type { FileUsage, ListedValue } from './blob-records.ts';

export interface BlobSnapshotsOptions
  extends Pick<EngineSnapshotSpaceOptions, 'clock' | 'spareBytes'> {
  readonly files: Pick<BlobFiles, 'remove'>;
  readonly log: Logger;
  /** The allowance for collected files that are still pinned. */
  readonly keptBytesMax: number;
  /** Called when a snapshot that pinned files has closed. */
  readonly onReleased: () => void;
  readonly onFailure: (cause: unknown) => void;
}

interface Reader {
  readonly guard: EngineSnapshotGuard<EngineSnapshot>;
  readonly ranges: readonly KeyRange[];
  readonly highestFile: number;
  readonly pinned: Set<number>;
}

export class BlobSnapshots {
  readonly #options: BlobSnapshotsOptions;
  readonly #space: EngineSnapshotSpace;
  /** Oldest first. */
  readonly #open = new Set<Reader>();
  /**
   * The snapshots that were open when a file was kept beyond the allowance. Later ones do not
   * block, because overlapping scans could otherwise stop the collector forever.
   */
  readonly #blockers = new Set<Reader>();
  /** The snapshots that pin each file. */
  readonly #pins = new Map<number, Set<Reader>>();
  /** The size of each collected file that is still pinned. */
  readonly #kept = new Map<number, number>();
  #keptBytes = 0;
  #removing = Promise.resolve();

  constructor(options: BlobSnapshotsOptions) {
    this.#options = options;
    this.#space = new EngineSnapshotSpace({
      ...options,
      isHeld: () => this.isOverAllowance,
      expire: () => this.#expireOldest(),
    });
  }

  get keptBytes(): number {
    return this.#keptBytes;
  }

  get isOverAllowance(): boolean {
    return this.#keptBytes > this.#options.keptBytesMax;
  }

  open(database: EngineSnapshot, sees: Pick<Reader, 'ranges' | 'highestFile'>): EngineSnapshot {
    const guard = new EngineSnapshotGuard(database, () => this.#closed(reader));
    const reader: Reader = { ...sees, guard, pinned: new Set() };
    this.#open.add(reader);
    return guard;
  }

  /**
   * Call when a write is durable, with the values that it replaced and the files that it emptied.
   * Any earlier call would miss the snapshots that are opened during the write.
   */
  written(replaced: ListedValue[], emptied: readonly Readonly<FileUsage>[]): void {
    this.#pin(this.#open, replaced);
    for (const usage of emptied) {
      if (this.#pins.has(usage.file)) this.#keep(usage);
      else this.#remove(usage.file);
    }
    void this.#space.check();
  }

  /** Call before the collector moves these values, so that `isBlocked` knows of their file. */
  beforeMove(values: ListedValue[]): void {
    if (this.isOverAllowance) this.#pin(this.#blockers, values);
  }

  /** Whether the collector must leave the file alone. */
  isBlocked(file: number): boolean {
    const readers = this.isOverAllowance ? this.#pins.get(file) : undefined;
    return readers !== undefined && [...readers].some((reader) => this.#blockers.has(reader));
  }

  /** Files that are still pinned are deleted at the next startup. */
  close(): Promise<void> {
    this.#space.close();
    this.#kept.clear();
    this.#keptBytes = 0;
    return this.#removing;
  }

  /** Pins the files that the readers see. It sorts first: a backup has a reader for each shard. */
  #pin(readers: ReadonlySet<Reader>, values: ListedValue[]): void {
    if (readers.size === 0 || values.length === 0) return;
    values.sort((a, b) => compareBytes(a.key, b.key));
    for (const reader of readers) {
      for (const { start, end } of reader.ranges) {
        for (let at = lowerBound(values, start); at < values.length; at += 1) {
          const { key, file } = entryAt(values, at);
          if (!endsAfter(end, key)) break;
          if (file > reader.highestFile || reader.pinned.has(file)) continue;
          reader.pinned.add(file);
          this.#pins.set(file, (this.#pins.get(file) ?? new Set<Reader>()).add(reader));
        }
      }
    }
  }

  #keep({ file, bytes }: FileUsage): void {
    this.#kept.set(file, bytes);
    this.#keptBytes += bytes;
    if (this.isOverAllowance) for (const reader of this.#open) this.#blockers.add(reader);
  }

  /** Also waits until the files are deleted, so that the next measurement shows their space. */
  async #expireOldest(): Promise<void> {
    for (const reader of [...this.#open]) {
      if (!this.isOverAllowance) break;
      if (![...reader.pinned].some((file) => this.#kept.has(file))) continue;
      this.#options.log.warn(
        { pinnedFiles: reader.pinned.size, keptBytes: this.#keptBytes },
        'Storage snapshot expired because it retains blob files and the disk is short of space',
      );
      await reader.guard.expire();
    }
    await this.#removing;
  }

  #closed(reader: Reader): void {
    this.#open.delete(reader);
    this.#blockers.delete(reader);
    if (reader.pinned.size === 0) return;
    for (const file of reader.pinned) this.#unpin(file, reader);
    reader.pinned.clear();
    this.#options.onReleased();
  }

  #unpin(file: number, reader: Reader): void {
    const readers = this.#pins.get(file);
    readers?.delete(reader);
    if (readers?.size !== 0) return;
    this.#pins.delete(file);
    const bytes = this.#kept.get(file);
    if (bytes === undefined) return;
    this.#kept.delete(file);
    this.#keptBytes -= bytes;
    this.#remove(file);
  }

  #remove(file: number): void {
    const { files, onFailure } = this.#options;
    // If this fails, the next startup deletes the file.
    this.#removing = this.#removing.then(() => files.remove(file)).catch(onFailure);
  }
}
