// The snapshot streams between the stores of a test. A test sees every chunk, and can delay it or
// break the stream. A stream also breaks when the process at either end dies.

import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import type { Store } from '../../../src/node/core/store/store.ts';

export interface ChunkOnLine {
  readonly from: number;
  readonly to: number;
  /** The position in the stream, starting at 1. */
  readonly number: number;
  readonly bytes: Uint8Array;
}

interface Outgoing {
  readonly header: Uint8Array;
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly signal: AbortSignal;
}

interface Line {
  readonly from: number;
  readonly to: number;
  readonly broken: PromiseWithResolvers<never>;
}

/** Returns the node of a store, or undefined if it is not running. */
type FindReceiver = (
  storeId: number,
) => { readonly store: Pick<Store, 'receiveSnapshot'> } | undefined;

export class SnapshotLines {
  /** The endpoints of the streams that were started, and of those that were fully received. */
  readonly begun: { readonly from: number; readonly to: number }[] = [];
  readonly delivered: { readonly from: number; readonly to: number }[] = [];
  /** Called before each chunk is delivered. It can wait, or throw to break the stream. */
  onChunk: (chunk: ChunkOnLine) => Promise<void> | void = () => {};
  readonly #find: FindReceiver;
  readonly #open = new Set<Line>();

  constructor(find: FindReceiver) {
    this.#find = find;
  }

  get open(): number {
    return this.#open.size;
  }

  async stream(from: number, to: number, { header, chunks, signal }: Outgoing): Promise<void> {
    const receiver = this.#find(to);
    if (receiver === undefined) throw new MatrixError('UNAVAILABLE', `Store ${to} is gone`);
    const line: Line = { from, to, broken: Promise.withResolvers() };
    line.broken.promise.catch(() => {}); // Each end awaits it when it uses the stream.
    const abort = (): void => line.broken.reject(new MatrixError('UNAVAILABLE', 'Aborted'));
    signal.addEventListener('abort', abort, { once: true });
    this.#open.add(line);
    this.begun.push({ from, to });
    try {
      const received = receiver.store.receiveSnapshot(header, this.#passing(line, chunks));
      await Promise.race([received, line.broken.promise]);
      this.delivered.push({ from, to });
    } finally {
      this.#open.delete(line);
    }
  }

  /** Breaks all streams of a store whose process has died. */
  broken(storeId: number): void {
    for (const line of this.#open) {
      if (line.from !== storeId && line.to !== storeId) continue;
      line.broken.reject(new MatrixError('UNAVAILABLE', 'Snapshot stream was cut off'));
    }
  }

  async *#passing(line: Line, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let number = 0;
    for await (const bytes of chunks) {
      number += 1;
      const passed = this.onChunk({ from: line.from, to: line.to, number, bytes });
      await Promise.race([passed, line.broken.promise]);
      yield bytes;
    }
  }
}
