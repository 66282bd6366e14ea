// A snapshot has pointers into files that may be collected while it is read. Those stay on the disk
// until every snapshot that is older than their collection is closed.

import type { EngineSnapshot } from '../engine.ts';
import { SnapshotGuard } from '../snapshot-guard.ts';
import type { BlobFiles } from './blob-files.ts';

export class BlobSnapshots {
  readonly #files: Pick<BlobFiles, 'remove'>;
  readonly #onReleased: () => void;
  readonly #onFailure: (cause: unknown) => void;
  /** Each with the highest file that it may point into. */
  readonly #open = new Map<EngineSnapshot, number>();
  /** Obsolete files, each with the snapshots that keep it. */
  readonly #kept = new Map<number, Set<EngineSnapshot>>();
  #removing = Promise.resolve();

  /** `onReleased`: a file that was kept is not any more. */
  constructor(
    files: Pick<BlobFiles, 'remove'>,
    onReleased: () => void,
    onFailure: (cause: unknown) => void,
  ) {
    this.#files = files;
    this.#onReleased = onReleased;
    this.#onFailure = onFailure;
  }

  get keptFiles(): number {
    return this.#kept.size;
  }

  open(database: EngineSnapshot, highestFile: number): EngineSnapshot {
    const snapshot: EngineSnapshot = new SnapshotGuard(database, () => this.#closed(snapshot));
    this.#open.set(snapshot, highestFile);
    return snapshot;
  }

  /** The newest state has no pointer into this file any more, also after a crash. */
  obsolete(file: number): void {
    const readers = [...this.#open].filter(([, highest]) => highest >= file);
    if (readers.length === 0) this.#remove(file);
    else this.#kept.set(file, new Set(readers.map(([snapshot]) => snapshot)));
  }

  /** What is still kept is left to the next start. */
  close(): Promise<void> {
    this.#kept.clear();
    return this.#removing;
  }

  #closed(snapshot: EngineSnapshot): void {
    this.#open.delete(snapshot);
    for (const [file, readers] of this.#kept) {
      readers.delete(snapshot);
      if (readers.size > 0) continue;
      this.#kept.delete(file);
      this.#remove(file);
      this.#onReleased();
    }
  }

  #remove(file: number): void {
    // The next start removes a file that stays now.
    this.#removing = this.#removing.then(() => this.#files.remove(file)).catch(this.#onFailure);
  }
}
