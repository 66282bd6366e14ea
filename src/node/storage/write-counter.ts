// Notices that a disk holds less than was synced to it (lesson 24). Records can vanish whole, with
// nothing left that is wrong: the end of a log that is cut, a disk that lied about a sync, an older
// copy of the directory. So every write has a number (`logged-engine`), and a file beside the
// database knows the last one.

import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { ByteWriter } from '../../kernel/byte-codec.ts';
import { type Clock, sleep } from '../../kernel/clock.ts';
import { CorruptionError } from '../../kernel/corruption.ts';
import { checksummedRecord, readRecord } from './checksum.ts';

const NAME = 'TALLY-2';
/**
 * Of format 1, which counted the writes of its database only. It stays as it is: otherwise a
 * program of that time would find writes missing, and write that down before it sees that the
 * format is not its own.
 */
const NAME_OF_FORMAT_1 = 'TALLY';
const KEY = Buffer.from(NAME_OF_FORMAT_1);
const SLOT_BYTES = 64;
/** Checksum, version and number. */
const RECORD_BYTES = 13;
const RECORD_VERSION = 1;
const PAUSE_MS = 5;

/**
 * A number beside the database: how many writes it must have seen at least. Written behind the
 * writes, a few hundred times a second at most, and never synced, so that it costs next to nothing.
 * A killed process leaves it a few milliseconds old, the loss of power leaves an older one: a lower
 * bound all the same.
 *
 * It lies in the directory of the database, where LevelDB ignores it, and goes wherever that goes.
 * Two places are written in turn: a number that is torn in the middle leaves the one before it.
 */
export class WriteCounterFile {
  readonly #clock: Clock;
  readonly #handle: FileHandle;
  #wanted: number;
  #written: number;
  /** Holds the older number: the next one goes there. */
  #slot: 0 | 1;
  #isWriting = false;
  #writing = Promise.resolve();

  private constructor(clock: Clock, handle: FileHandle, slots: readonly [number, number]) {
    this.#clock = clock;
    this.#handle = handle;
    this.#wanted = Math.max(...slots);
    this.#written = this.#wanted;
    this.#slot = slots[0] < slots[1] ? 0 : 1;
  }

  /** A file that was not there goes on from that of format 1, or counts from 0. */
  static async open(directory: string, clock: Clock): Promise<WriteCounterFile> {
    const handle = await openSlots(join(directory, NAME));
    const slots = [await readSlot(handle, 0), await readSlot(handle, 1)] as const;
    if (Math.max(...slots) > 0) return new WriteCounterFile(clock, handle, slots);
    return new WriteCounterFile(clock, handle, [await countOfFormat1(directory), 0]);
  }

  /** What was noted last. */
  get count(): number {
    return this.#wanted;
  }

  /** Returns at once. Of numbers that come shortly one after the other only the last is written. */
  note(count: number): void {
    this.#wanted = Math.max(count, this.#wanted);
    if (!this.#isWriting) this.#writing = this.#write();
  }

  async close(): Promise<void> {
    await this.#writing;
    await this.#handle.close();
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    while (this.#written < this.#wanted) {
      const count = this.#wanted;
      // An older number is true as well, and a disk that fails will be noticed by the database.
      await writeSlot(this.#handle, { slot: this.#slot, count }).catch(() => {});
      this.#written = count;
      this.#slot = this.#slot === 0 ? 1 : 0;
      await sleep(this.#clock, PAUSE_MS);
    }
    this.#isWriting = false;
  }
}

async function openSlots(path: string): Promise<FileHandle> {
  // Opened for appending only to be made: that keeps what is there.
  await (await open(path, 'a', 0o600)).close();
  const handle = await open(path, 'r+');
  // Takes the space of both places now: a full disk does not keep numbers from being written over.
  const { size } = await handle.stat();
  const missing = Math.max(0, 2 * SLOT_BYTES - size);
  if (missing > 0) await handle.write(Buffer.alloc(missing), 0, null, size);
  return handle;
}

async function countOfFormat1(directory: string): Promise<number> {
  const file = await open(join(directory, NAME_OF_FORMAT_1), 'r').catch(() => undefined);
  if (file === undefined) return 0;
  try {
    return Math.max(await readSlot(file, 0), await readSlot(file, 1));
  } finally {
    await file.close();
  }
}

async function writeSlot(
  handle: FileHandle,
  { slot, count }: { readonly slot: 0 | 1; readonly count: number },
): Promise<void> {
  const record = checksummedRecord(RECORD_VERSION, KEY, new ByteWriter(8).u64(count).finish());
  await handle.write(record, 0, RECORD_BYTES, slot * SLOT_BYTES);
}

async function readSlot(handle: FileHandle, slot: 0 | 1): Promise<number> {
  const record = Buffer.alloc(RECORD_BYTES);
  await handle.read(record, 0, RECORD_BYTES, slot * SLOT_BYTES);
  try {
    return readRecord(KEY, record, (reader) => reader.u64());
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    return 0;
  }
}
