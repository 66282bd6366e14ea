// Detects that a disk has lost synced writes (lesson 24). Complete records can disappear without
// leaving anything invalid, for example through a truncated log, a disk that ignored an fsync, or
// an older copy of the files. Every write therefore has a number (`logged-engine`), and a separate
// file stores the latest one.

import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { ByteWriter } from '../../../lib/kernel/byte-codec.ts';
import { type Clock, sleep } from '../../../lib/kernel/clock.ts';
import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import { checksummedRecord, readRecord } from './checksum.ts';

const NAME = 'TALLY-2';
const KEY = Buffer.from('TALLY');
const SLOT_BYTES = 64;
/** Checksum, version and number. */
const RECORD_BYTES = 13;
const RECORD_VERSION = 1;
/** Each update wakes a thread. A busy node would otherwise do that for every write. */
const PAUSE_MS = 25;

/**
 * A lower bound on the number of writes that the storage must contain. It is written after the
 * writes, at most every 25 ms and without fsync. It lags by that much after a process crash and by
 * more after a power loss, but is never too high.
 *
 * The file is in the database directory, so it moves with the database. LevelDB ignores it. Two
 * slots are written alternately, so a torn write leaves the previous number intact.
 */
export class WriteCounterFile {
  readonly #clock: Clock;
  readonly #handle: FileHandle;
  #wanted: number;
  #written: number;
  #writtenAt = Number.NEGATIVE_INFINITY;
  /** The slot with the older number, which is written next. */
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

  /** A new file starts at `firstCount`. */
  static async open(directory: string, clock: Clock, firstCount = 0): Promise<WriteCounterFile> {
    const handle = await openSlots(join(directory, NAME));
    const slots = await readSlots(handle);
    return new WriteCounterFile(clock, handle, Math.max(...slots) > 0 ? slots : [firstCount, 0]);
  }

  /** The highest count noted so far. */
  get count(): number {
    return this.#wanted;
  }

  /** Returns immediately. Counts noted in quick succession are coalesced into one write. */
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
      // Pause before the write instead of after it, so that a lone write needs no timer.
      const pauseMs = this.#writtenAt + PAUSE_MS - this.#clock.now();
      if (pauseMs > 0) await sleep(this.#clock, pauseMs);
      const count = this.#wanted;
      // An older count is still a valid bound, and the database reports a failing disk.
      await writeSlot(this.#handle, { slot: this.#slot, count }).catch(() => {});
      this.#written = count;
      this.#slot = this.#slot === 0 ? 1 : 0;
      this.#writtenAt = this.#clock.now();
    }
    this.#isWriting = false;
  }
}

async function openSlots(path: string): Promise<FileHandle> {
  // Append mode creates the file without truncating an existing one.
  await (await open(path, 'a', 0o600)).close();
  const handle = await open(path, 'r+');
  // Allocate both slots now, so that they can be overwritten on a full disk.
  const { size } = await handle.stat();
  const missing = Math.max(0, 2 * SLOT_BYTES - size);
  if (missing > 0) await handle.write(Buffer.alloc(missing), 0, null, size);
  return handle;
}

async function writeSlot(
  handle: FileHandle,
  { slot, count }: { readonly slot: 0 | 1; readonly count: number },
): Promise<void> {
  const record = checksummedRecord(RECORD_VERSION, KEY, new ByteWriter(8).u64(count).finish());
  await handle.write(record, 0, RECORD_BYTES, slot * SLOT_BYTES);
}

export async function readSlots(handle: FileHandle): Promise<readonly [number, number]> {
  return [await readSlot(handle, 0), await readSlot(handle, 1)];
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
