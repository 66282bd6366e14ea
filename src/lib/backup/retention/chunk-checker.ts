// Reads chunks back for a prune, because a listing does not show corruption that keeps the size.
// It marks a corrupt chunk in the location, so that later prunes and backups do not trust it.

import { EMPTY } from '../../kernel/bytes.ts';
import { hasCode } from '../../kernel/errors.ts';
import { asResult, BackupError } from '../backup-error.ts';
import { type BackupContext, notify } from '../context.ts';
import type { Chunk } from '../format/chunk.ts';
import { corruptionObject } from '../format/object-names.ts';
import { readChunk } from '../location/chunks.ts';
import { Slots } from '../tasks/slots.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';

const DOWNLOADS_MAX = 4;

interface CheckerContext extends BackupContext {
  readonly isDryRun?: boolean;
}

export class ChunkChecker {
  readonly #context: CheckerContext;
  /** By id, whether the chunk has passed. Each is read only once. */
  readonly #results = new Map<string, boolean>();
  /** Concurrent calls share the bound. */
  readonly #downloads = new Slots(DOWNLOADS_MAX);

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  /** Reads on after a failure, so that one backup can repair all of them. */
  async areIntact(chunks: readonly Chunk[]): Promise<boolean> {
    const items = chunks.filter(({ id }) => !this.#results.has(id));
    const tasks = { items, tasksMax: DOWNLOADS_MAX, signal: this.#context.signal };
    await forEachConcurrently(tasks, async (chunk, signal) => {
      this.#results.set(chunk.id, await this.#downloads.run(() => this.#check(chunk, signal)));
    });
    return chunks.every(({ id }) => this.#results.get(id));
  }

  async #check(chunk: Chunk, signal: AbortSignal): Promise<boolean> {
    const { store, isDryRun } = this.#context;
    const result = await readChunk({ ...this.#context, signal }, chunk).catch(asResult);
    if (!(result instanceof BackupError)) return true;
    if (result.reason !== 'corrupt') return false;
    notify(this.#context, result.text);
    if (isDryRun === true) return false;
    await store.put(corruptionObject(chunk.id), EMPTY, signal).catch((error: unknown) => {
      // A prune must work without free space. The next one finds the chunk again.
      if (!hasCode(error, 'DISK_FULL')) throw error;
    });
    return false;
  }
}
