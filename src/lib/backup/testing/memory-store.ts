// An ObjectStore in memory, for tests and the simulator.

import { assert } from '../../kernel/assert.ts';
import type { Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { DELETE_OBJECTS_MAX, type ObjectStore, type StoredObject } from '../api/object-store.ts';
import { throwIfCancelled } from '../tasks/cancellation.ts';

export class MemoryStore implements ObjectStore {
  readonly location = 'memory';
  /** Tests may change it, to corrupt or age objects. */
  readonly objects = new Map<string, { bytes: Uint8Array; modifiedAt: number }>();
  readonly #clock: Pick<Clock, 'wallNow'>;

  constructor(clock: Pick<Clock, 'wallNow'> = { wallNow: Date.now }) {
    this.#clock = clock;
  }

  async put(name: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void> {
    throwIfCancelled(signal);
    this.objects.set(name, { bytes: Buffer.from(bytes), modifiedAt: this.#clock.wallNow() });
  }

  async get(name: string, bytesMax: number, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    throwIfCancelled(signal);
    const bytes = this.objects.get(name)?.bytes;
    if (bytes === undefined) return undefined;
    if (bytes.length <= bytesMax) return Buffer.from(bytes);
    throw new MatrixError('TOO_LARGE', `${name} has more than ${bytesMax} bytes`);
  }

  async *list(prefix: string, signal?: AbortSignal, startAfter = ''): AsyncIterable<StoredObject> {
    throwIfCancelled(signal);
    const found = [...this.objects].filter(
      ([name]) => name.startsWith(prefix) && name > startAfter,
    );
    for (const [name, { bytes, modifiedAt }] of found.sort(([a], [b]) => (a < b ? -1 : 1))) {
      yield { name, sizeBytes: bytes.length, modifiedAt };
    }
  }

  async folders(prefix: string, signal?: AbortSignal): Promise<string[]> {
    throwIfCancelled(signal);
    const names = new Set<string>();
    for (const name of this.objects.keys()) {
      const end = name.startsWith(prefix) ? name.indexOf('/', prefix.length) : -1;
      if (end !== -1) names.add(name.slice(prefix.length, end));
    }
    return [...names].sort();
  }

  delete(name: string, signal?: AbortSignal, beforeAttempt?: () => void): Promise<void> {
    return this.deleteMany([name], signal, beforeAttempt);
  }

  async deleteMany(
    names: readonly string[],
    signal?: AbortSignal,
    beforeAttempt?: () => void,
  ): Promise<void> {
    assert(names.length <= DELETE_OBJECTS_MAX, 'Too many objects for one delete');
    throwIfCancelled(signal);
    beforeAttempt?.();
    for (const name of names) this.objects.delete(name);
  }

  close(): void {}
}
