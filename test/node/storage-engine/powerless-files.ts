// WAL files on a simulated disk that can lose power at any moment. Any subset of the sectors of a
// write in flight may persist.

import { must } from '../../../src/lib/kernel/assert.ts';
import type { Random } from '../../../src/lib/kernel/random.ts';
import type { LogFiles } from '../../../src/node/core/storage/segment-log/log-files.ts';

const SECTOR_BYTES = 512;

export class PowerlessFiles implements LogFiles {
  readonly files = new Map<number, Buffer>();
  readonly #random: Random;
  /** The number of writes that succeed. Power fails during the next one. */
  writesLeft = Number.POSITIVE_INFINITY;

  constructor(random: Random) {
    this.#random = random;
  }

  async list(): Promise<readonly { number: number; bytes: number }[]> {
    return [...this.files].map(([number, { length }]) => ({ number, bytes: length }));
  }

  async create({ number, bytes }: { number: number; bytes: number }): Promise<void> {
    const isThere = this.spend() || this.#random.below(2) === 0;
    if (isThere) this.files.set(number, Buffer.alloc(bytes));
    this.requirePower();
  }

  async read(file: number, bytes: number): Promise<Uint8Array> {
    return Buffer.from(must(this.files.get(file), `File ${file} is there`).subarray(0, bytes));
  }

  async write(file: number, at: number, parts: readonly Uint8Array[]): Promise<void> {
    const content = must(this.files.get(file), `File ${file} is there`);
    const bytes = Buffer.concat(parts);
    if (at + bytes.length > content.length) throw new Error('Written beyond the end of a file');
    const isWhole = this.spend();
    for (let from = 0; from < bytes.length;) {
      const to = Math.min(bytes.length, from + SECTOR_BYTES - ((at + from) % SECTOR_BYTES));
      if (isWhole || this.#random.below(2) === 0) bytes.copy(content, at + from, from, to);
      from = to;
    }
    this.requirePower();
  }

  async remove(file: number): Promise<void> {
    this.files.delete(file);
  }

  async close(): Promise<void> {}

  /** Counts one write, and returns false if power fails during it. */
  spend(): boolean {
    this.writesLeft -= 1;
    return this.writesLeft >= 0;
  }

  requirePower(): void {
    if (this.writesLeft < 0) throw new Error('Power is lost');
  }
}
