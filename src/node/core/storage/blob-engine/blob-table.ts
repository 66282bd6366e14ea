// Tracks the blob files, their live bytes, and where the next value is appended. Its records change
// in the same batch as the pointers. The counts only guide the collector: no file is deleted on
// their basis alone.

import { CorruptRecordError } from '../checksum.ts';
import type { Engine, EngineEntry, WriteOperation } from '../engine.ts';
import {
  blobListKey,
  blobUsageKey,
  blobUsageRange,
  fileOfBlobUsageKey,
  isBlobKey,
} from '../keys.ts';
import { readPages } from '../read-pages.ts';
import type { BlobFiles, Extent } from './blob-files.ts';
import { decodeUsage, type FileUsage, putUsage } from './blob-records.ts';

export interface BlobTableOptions {
  readonly database: Engine;
  readonly files: BlobFiles;
  /** Reports a missing or truncated file. Called once, before the evidence is removed. */
  readonly onLoss: (reason: string) => Promise<void>;
}

const PAGE = { limit: 1000, bytesMax: 1024 * 1024 };

export class BlobTable {
  readonly #usages = new Map<number, FileUsage>();
  readonly #changed = new Set<number>();
  /** The file that takes appends. Never one of an earlier process, whose end may be garbage. */
  #active: FileUsage | undefined;
  #highest = 0;

  /** Checks the records against the files, and deletes files that a crash has orphaned. */
  static async open({ database, files, onLoss }: BlobTableOptions): Promise<BlobTable> {
    const table = new BlobTable();
    const lengths = new Map((await files.list()).map(({ number, bytes }) => [number, bytes]));
    for await (const page of readPages(database, { ...blobUsageRange(), ...PAGE })) {
      for (const record of page.filter(({ key }) => isBlobKey(key))) {
        const file = fileOfBlobUsageKey(record.key);
        const length = lengths.get(file) ?? 0;
        const usage = usageIn(record, { file, length });
        table.#usages.set(file, usage);
        table.#highest = file;
        if (length >= usage.bytes || usage.isTruncated) continue;
        await onLoss(`blob file ${file} has ${length} of ${usage.bytes} bytes`);
        usage.isTruncated = true;
        table.#changed.add(file);
      }
    }
    for (const [file, length] of lengths) {
      if (table.#usages.has(file)) continue;
      // A key list without a usage record means a lost record, and the file may have live values.
      if (database.get(blobListKey({ file, offset: 0 })) === undefined) await files.remove(file);
      else table.#usages.set(file, unknownUsage({ file, length }));
      table.#highest = Math.max(table.#highest, file);
    }
    return table;
  }

  get highest(): number {
    return this.#highest;
  }

  get isEmpty(): boolean {
    return this.#usages.size === 0;
  }

  get bytes(): number {
    return this.usages.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get liveBytes(): number {
    return this.usages.reduce((sum, { liveBytes }) => sum + liveBytes, 0);
  }

  get usages(): readonly Readonly<FileUsage>[] {
    return [...this.#usages.values()];
  }

  /** Allocates space for a value. Starts a new file if the active one has reached `fileBytes`. */
  allocate(length: number, fileBytes: number): Extent {
    if (this.#active === undefined || this.#active.bytes >= fileBytes) {
      this.#highest += 1;
      this.#active = { file: this.#highest, bytes: 0, liveBytes: 0, isTruncated: false };
      this.#usages.set(this.#highest, this.#active);
    }
    const { file, bytes: offset } = this.#active;
    this.#active.bytes += length;
    this.#active.liveBytes += length;
    this.#changed.add(file);
    return { file, offset, length };
  }

  /** Counts the extent as garbage. */
  release({ file, length }: Extent): void {
    const usage = this.#usages.get(file);
    if (usage === undefined) return;
    usage.liveBytes = Math.max(0, usage.liveBytes - length);
    this.#changed.add(file);
  }

  stopAppending(file: number): void {
    if (this.#active?.file === file) this.#active = undefined;
  }

  drop(file: number): void {
    this.#usages.delete(file);
    this.#changed.add(file);
  }

  /** The records that have changed since the last call. */
  takeChanges(): WriteOperation[] {
    const changes = [...this.#changed].map((file): WriteOperation => {
      const usage = this.#usages.get(file);
      return usage === undefined ? { type: 'delete', key: blobUsageKey(file) } : putUsage(usage);
    });
    this.#changed.clear();
    return changes;
  }
}

function usageIn(record: EngineEntry, { file, length }: Omit<Extent, 'offset'>): FileUsage {
  try {
    return decodeUsage(file, record);
  } catch (error) {
    if (!(error instanceof CorruptRecordError)) throw error;
    return unknownUsage({ file, length });
  }
}

/** Counts the entire file as garbage. The collector then determines which values are live. */
function unknownUsage({ file, length }: Omit<Extent, 'offset'>): FileUsage {
  return { file, bytes: length, liveBytes: 0, isTruncated: false };
}
