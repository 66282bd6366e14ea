// Reads the list of tables and logs from LevelDB's MANIFEST. It is a log of changes, and its first
// record holds the state at the last open.

import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { VarintReader } from './varint-reader.ts';

export interface Table {
  readonly level: number;
  readonly number: number;
  readonly size: number;
  /** The key in the table's internal format, one character per byte. */
  readonly smallestKey: string;
}

export interface Manifest {
  readonly tables: readonly Table[];
  /** Logs from this number on hold writes that are not in a table yet. */
  readonly firstLog: number;
  /** The highest sequence number that had been written at the time of the last record. */
  readonly lastSequence: number;
}

const TAG = {
  comparator: 1,
  logNumber: 2,
  nextFileNumber: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedFile: 6,
  newFile: 7,
  previousLogNumber: 9,
} as const;

/** Throws DecodeError if the file is corrupt. */
export async function readManifest(records: AsyncIterable<Buffer>): Promise<Manifest> {
  const tables = new Map<number, Table>();
  const numbers = new Map<number, number>();
  for await (const record of records) applyChange(new VarintReader(record), { tables, numbers });
  const numberOf = (tag: number): number => {
    const number = numbers.get(tag);
    if (number === undefined) throw new DecodeError('records are missing at its end');
    return number;
  };
  return {
    tables: [...tables.values()],
    firstLog: numberOf(TAG.logNumber),
    lastSequence: numberOf(TAG.lastSequence),
  };
}

function applyChange(
  change: VarintReader,
  { tables, numbers }: { tables: Map<number, Table>; numbers: Map<number, number> },
): void {
  while (!change.isAtEnd) {
    const tag = change.number();
    switch (tag) {
      case TAG.comparator:
        change.bytes();
        break;
      case TAG.logNumber:
      case TAG.nextFileNumber:
      case TAG.lastSequence:
      case TAG.previousLogNumber:
        numbers.set(tag, change.number());
        break;
      case TAG.compactPointer:
        change.number();
        change.bytes();
        break;
      case TAG.deletedFile:
        change.number();
        tables.delete(change.number());
        break;
      case TAG.newFile: {
        // A change that moves a table to another level deletes it and then adds it again.
        const [level, number, size] = [change.number(), change.number(), change.number()];
        tables.set(number, { level, number, size, smallestKey: change.latin1(change.number()) });
        change.bytes();
        break;
      }
      default:
        throw new DecodeError(`a change has the unknown tag ${tag}`);
    }
  }
}
