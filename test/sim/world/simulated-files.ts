// WAL files on a simulated disk. Writes take time, and a crash during a write may persist only some
// of its sectors.

import { must } from '../../../src/lib/kernel/assert.ts';
import { chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { LogFile, LogFiles } from '../../../src/node/core/storage/segment-log/log-files.ts';
import {
  decodeHeader,
  recordAt,
} from '../../../src/node/core/storage/segment-log/segment-codec.ts';

/** The contents of each file. */
export type FileContents = Map<number, Buffer>;

/** A write in flight, which may reach the disk completely or partially. */
export interface LateWrite {
  /** Persists the complete write. */
  readonly apply: () => void;
  /** Persists a random part of the write. Returns true if the write still took full effect. */
  readonly tear: () => boolean;
}

export interface SimulatedFilesOptions {
  readonly contents: FileContents;
  readonly random: Random;
  readonly commit: (write: LateWrite) => Promise<void>;
  /** Called when a record becomes durable. */
  readonly onRecord: () => void;
}

const SECTOR_BYTES = 512;

export class SimulatedFiles implements LogFiles {
  readonly #options: SimulatedFilesOptions;

  constructor(options: SimulatedFilesOptions) {
    this.#options = options;
  }

  async list(): Promise<readonly LogFile[]> {
    const { contents } = this.#options;
    return [...contents].map(([number, { length }]) => ({ number, bytes: length }));
  }

  create({ number, bytes }: LogFile): Promise<void> {
    const { commit, contents, random } = this.#options;
    const apply = (): void => {
      contents.set(number, Buffer.alloc(bytes));
    };
    const tear = (): boolean => {
      const isThere = chance(random, 1, 2);
      if (isThere) apply();
      return isThere;
    };
    return commit({ apply, tear });
  }

  async read(file: number, bytes: number): Promise<Uint8Array> {
    return Buffer.from(this.#content(file).subarray(0, bytes));
  }

  write(file: number, at: number, parts: readonly Uint8Array[]): Promise<void> {
    const { commit, onRecord, random } = this.#options;
    const content = this.#content(file);
    const bytes = Buffer.concat(parts);
    const isRecord = at > 0;
    return commit({
      apply: () => {
        bytes.copy(content, at);
        if (isRecord) onRecord();
      },
      tear: () => {
        for (const { from, to } of sectors(at, bytes.length)) {
          if (chance(random, 1, 2)) bytes.copy(content, at + from, from, to);
        }
        const isThere = isRecord && hasRecord(content, at);
        if (isThere) onRecord();
        return isThere;
      },
    });
  }

  remove(file: number): Promise<void> {
    const { commit, contents } = this.#options;
    return commit({ apply: () => contents.delete(file), tear: () => false });
  }

  async close(): Promise<void> {}

  #content(file: number): Buffer {
    return must(this.#options.contents.get(file), `File ${file} of the log is there`);
  }
}

function* sectors(at: number, bytes: number): Generator<{ from: number; to: number }> {
  for (let from = 0; from < bytes;) {
    const to = Math.min(bytes, from + SECTOR_BYTES - ((at + from) % SECTOR_BYTES));
    yield { from, to };
    from = to;
  }
}

function hasRecord(content: Buffer, at: number): boolean {
  const header = decodeHeader(content);
  return header !== undefined && recordAt(content, at, header.salt) !== undefined;
}
