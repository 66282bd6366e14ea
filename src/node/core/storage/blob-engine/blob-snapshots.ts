// A snapshot may point into blob files that are collected while it is open. Such a file stays on
// disk until all snapshots that predate its collection are closed.

import type { EngineSnapshot } from '../engine.ts';
import { SnapshotGuard } from '../snapshot-guard.ts';
import type { BlobFiles } from './blob-files.ts';

export class BlobSnapshots {
  readonly #files: Pick<BlobFiles, 'remove'>;
  readonly #onReleased: () => void;
  readonly #onFailure: (cause: unknown) => void;
  /** Maps each open snapshot to the highest file that it may point into. */
  readonly #open = new Map<EngineSnapshot, number>();
  /** Maps each obsolete file to the snapshots that pin it. */
  readonly #kept = new Map<number, Set<EngineSnapshot>>();
  #removing = Promise.resolve();

  /** `onReleased` is called when a file is no longer pinned. */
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

  /** Call when the latest durable state no longer points into this file. */
  obsolete(file: number): void {
    const readers = [...this.#open].filter(([, highest]) => highest >= file);
    if (readers.length === 0) this.#remove(file);
    else this.#kept.set(file, new Set(readers.map(([snapshot]) => snapshot)));
  }

  /** Files that are still pinned are deleted at the next startup. */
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
    // If this fails, the next startup deletes the file.
    this.#removing = this.#removing.then(() => this.#files.remove(file)).catch(this.#onFailure);
  }
}
