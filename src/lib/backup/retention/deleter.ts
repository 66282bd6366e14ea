// Deletes objects under a prune's lock. A full storage has no space for the lock, so the first
// objects are then deleted without it, one at a time, and each after a check that no backup has
// begun. A backup needs space for its own lock too, and finally checks that its chunks exist.

import { batchesOf } from '../../api/keyspace/batches.ts';
import { hasCode, MatrixError } from '../../kernel/errors.ts';
import { DELETE_OBJECTS_MAX } from '../api/object-store.ts';
import type { BackupContext } from '../context.ts';
import { LocationLock, type LockSurvey } from '../location/lock.ts';
import { listBackupNames } from '../location/manifests.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';

const DELETES_MAX = 8;

export class Deleter {
  readonly lock: LocationLock;
  readonly #context: BackupContext;
  #isFull = false;

  constructor(context: BackupContext) {
    this.#context = context;
    this.lock = new LocationLock(context, { kind: 'prune' });
  }

  /** Whether the last attempt to write the lock found no space. */
  get isFull(): boolean {
    return this.#isFull;
  }

  async acquire(): Promise<LockSurvey> {
    try {
      const survey = await this.lock.acquire();
      this.#isFull = false;
      return survey;
    } catch (error) {
      if (!hasCode(error, 'DISK_FULL')) throw error;
      this.#isFull = true;
      return await this.lock.survey(this.#context.clock.wallNow());
    }
  }

  /** `knownBackups` are those whose manifests the caller has considered. */
  async delete(objects: readonly string[], knownBackups: ReadonlySet<string>): Promise<void> {
    const { store, signal } = this.#context;
    let done = 0;
    for (const object of objects) {
      if (this.#isFull) await this.#acquireLate(knownBackups);
      if (!this.#isFull) break;
      await store.delete(object, signal);
      done += 1;
    }
    // A store may retry a delete for longer than the lock lasts.
    const checkLock = (): void => {
      if (this.lock.isHeld) return;
      throw stopped(`the lock in ${store.location} was not refreshed in time`);
    };
    const items = batchesOf(
      objects.slice(done),
      { itemsMax: DELETE_OBJECTS_MAX, bytesMax: 0 },
      () => 0,
    );
    await forEachConcurrently({ items, tasksMax: DELETES_MAX, signal }, (batch, signal) =>
      store.deleteMany(batch, signal, checkLock),
    );
  }

  async #acquireLate(knownBackups: ReadonlySet<string>): Promise<void> {
    const { conflict } = await this.acquire();
    const names = await listBackupNames(this.#context);
    if (conflict === undefined && names.every((name) => knownBackups.has(name))) return;
    throw stopped(`a backup to ${this.#context.store.location} has begun`);
  }
}

function stopped(reason: string): MatrixError {
  return new MatrixError('UNAVAILABLE', `Stopped deleting, because ${reason}: prune again`);
}
