// The writes of one turn, layered over the engine. A command sees the writes of earlier commands in
// the same turn, and all of them are written atomically (lesson 1). State machines use it through
// the `ApplyBatch` interface.

import { type RecordReader, WriteBuffer } from './write-buffer.ts';

export class OverlayBatch extends WriteBuffer {
  readonly #reader: RecordReader;

  constructor(reader: RecordReader) {
    super();
    this.#reader = reader;
  }

  override get(key: Uint8Array, below = this.#reader): Uint8Array | undefined {
    return super.get(key, below);
  }
}
