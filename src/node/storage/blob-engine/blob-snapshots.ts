// A snapshot has pointers into files that may be collected while it is read. Those stay on the disk
// until every snapshot that is older than their collection is closed.

import type { EngineSnapshot } from '../engine.ts';
import { SnapshotGate } from '../snapshot-gate.ts';
import type { BlobFiles } from './blob-files.ts';

export class BlobSnapshots {
  readonly #files: Pick<BlobFiles, 'remove'>;
  /** Open snapshots and numbers of obsolete files, in the order in which they came. */
  readonly #queue = new Set<EngineSnapshot | number>();
  #removing = Promise.resolve();

  constructor(files: Pick<BlobFiles, 'remove'>) {
    this.#files = files;
  }

  /** Resolves when the files that nobody needs by now are gone. */
  get removed(): Promise<void> {
    return this.#removing;
  }

  open(database: EngineSnapshot): SnapshotGate<EngineSnapshot> {
    const snapshot = new SnapshotGate(database, () => {
      this.#queue.delete(snapshot);
      this.#removeUnread();
    });
    this.#queue.add(snapshot);
    return snapshot;
  }

  /** The newest state has no pointer into this file any more, also after a crash. */
  obsolete(file: number): void {
    this.#queue.add(file);
    this.#removeUnread();
  }

  /** What still waits is left to the next start. */
  close(): Promise<void> {
    this.#queue.clear();
    return this.#removing;
  }

  #removeUnread(): void {
    for (const first of this.#queue) {
      if (typeof first !== 'number') return;
      this.#queue.delete(first);
      // The next start removes a file that stays now.
      this.#removing = this.#removing.then(() => this.#files.remove(first)).catch(() => {});
    }
  }
}
