// An ObjectStore in memory, for tests and the simulator.

import type { Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { ObjectStore, StoredObject } from '../api/object-store.ts';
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

  async *list(prefix: string, signal?: AbortSignal): AsyncIterable<StoredObject> {
    throwIfCancelled(signal);
    for (const [name, { bytes, modifiedAt }] of [...this.objects]) {
      if (name.startsWith(prefix)) yield { name, sizeBytes: bytes.length, modifiedAt };
    }
  }

  async delete(name: string, signal?: AbortSignal, beforeAttempt?: () => void): Promise<void> {
    throwIfCancelled(signal);
    beforeAttempt?.();
    this.objects.delete(name);
  }

  close(): void {}
}
