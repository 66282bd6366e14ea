// Blob files on a simulated disk. A crash during an append may leave any prefix of it, possibly as
// garbage. A crash during a deletion may leave the file in place.

import { assert } from '../../../src/lib/kernel/assert.ts';
import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import { chance } from '../../../src/lib/kernel/random.ts';
import type { BlobFiles, Extent } from '../../../src/node/core/storage/blob-engine/blob-files.ts';
import type { NumberedFile } from '../../../src/node/core/storage/files.ts';
import type { FileContents, SimulatedFilesOptions } from './simulated-files.ts';

type Options = Omit<SimulatedFilesOptions, 'onRecord'>;

export class SimulatedBlobFiles implements BlobFiles {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  async list(): Promise<readonly NumberedFile[]> {
    return [...this.#options.contents].map(([number, { length }]) => ({ number, bytes: length }));
  }

  append(file: number, offset: number, values: readonly Uint8Array[]): Promise<void> {
    const { commit, contents, random } = this.#options;
    const bytes = Buffer.concat(values);
    const add = (added: Uint8Array): void => {
      const before = contents.get(file) ?? EMPTY;
      assert(before.length <= offset, () => `Blob file ${file} is written over`);
      contents.set(file, Buffer.concat([Buffer.concat([before], offset), added]));
    };
    return commit({
      apply: () => add(bytes),
      tear: () => {
        const begun = bytes.subarray(0, random.below(bytes.length + 1));
        add(chance(random, 1, 2) ? begun : Buffer.alloc(begun.length, 0xa5));
        return false;
      },
    });
  }

  read(extent: Extent): Uint8Array {
    return Buffer.concat([bytesAt(this.#options.contents, extent)], extent.length);
  }

  async readMany(extents: readonly Extent[]): Promise<Uint8Array[]> {
    return extents.map((extent) => this.read(extent));
  }

  remove(file: number): Promise<void> {
    const { commit, contents, random } = this.#options;
    const apply = (): boolean => contents.delete(file);
    return commit({ apply, tear: () => chance(random, 1, 2) && apply() });
  }

  close(): void {}
}

/** Returns a view of the extent, truncated at the end of the file. */
export function bytesAt(contents: FileContents, { file, offset, length }: Extent): Uint8Array {
  return contents.get(file)?.subarray(offset, offset + length) ?? EMPTY;
}

export function bytesIn(contents: FileContents): number {
  return [...contents.values()].reduce((sum, { length }) => sum + length, 0);
}
