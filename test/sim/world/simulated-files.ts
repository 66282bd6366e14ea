// The files of a log on a simulated disk. A write takes a while like any other, and when the
// process dies in the middle of it, some of its sectors may be there and others not.

import { must } from '../../../src/kernel/assert.ts';
import { chance, type Random } from '../../../src/kernel/random.ts';
import type { LogFile, LogFiles } from '../../../src/node/storage/segment-log/log-files.ts';
import { decodeHeader, recordAt } from '../../../src/node/storage/segment-log/segment-codec.ts';

/** What lies in each file. */
export type FileContents = Map<number, Buffer>;

/** A write that reaches the disk later, in whole or in part. */
export interface LateWrite {
  /** All of it. */
  readonly apply: () => void;
  /** What chance leaves of it. True when that says all that it was to say. */
  readonly tear: () => boolean;
}

export interface SimulatedFilesOptions {
  readonly contents: FileContents;
  readonly random: Random;
  readonly commit: (write: LateWrite) => Promise<void>;
  /** A record is on disk. */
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
  for (let from = 0; from < bytes; ) {
    const to = Math.min(bytes, from + SECTOR_BYTES - ((at + from) % SECTOR_BYTES));
    yield { from, to };
    from = to;
  }
}

function hasRecord(content: Buffer, at: number): boolean {
  const header = decodeHeader(content);
  return header !== undefined && recordAt(content, at, header.salt) !== undefined;
}
