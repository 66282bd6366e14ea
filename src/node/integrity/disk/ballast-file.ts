// A file that only reserves disk space. The node deletes it when no other space is left, because
// LevelDB can neither delete nor compact on a full disk (lesson 16).

import { open, rm, stat } from 'node:fs/promises';
import { ignoring } from '../../../lib/kernel/error-text.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { Ballast } from './disk-watch.ts';

/**
 * Larger than the unit in which file systems compress or deduplicate, so that repeating the block
 * saves them no space.
 */
const BLOCK_BYTES = 1024 * 1024;

export class BallastFile implements Ballast {
  readonly #path: string;
  readonly #random: Random;
  #block: Uint8Array | undefined;

  constructor(options: { readonly path: string; readonly random: Random }) {
    this.#path = options.path;
    this.#random = options.random;
  }

  async size(): Promise<number> {
    return (await stat(this.#path).catch(ignoring('ENOENT')))?.size ?? 0;
  }

  async grow(bytes: number): Promise<void> {
    this.#block ??= randomBlock(this.#random);
    const file = await open(this.#path, 'a', 0o600);
    try {
      for (let left = bytes; left > 0; left -= BLOCK_BYTES) {
        await file.appendFile(this.#block.subarray(0, Math.min(left, BLOCK_BYTES)));
      }
    } finally {
      await file.close();
    }
  }

  async release(): Promise<void> {
    await rm(this.#path, { force: true });
  }
}

/** Random data, because zeros take no space on a file system with compression. */
function randomBlock(random: Random): Uint8Array {
  const words = Uint32Array.from({ length: BLOCK_BYTES / 4 }, () => random.below(2 ** 32));
  return new Uint8Array(words.buffer);
}
