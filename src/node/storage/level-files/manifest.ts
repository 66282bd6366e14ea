// Which tables and logs a LevelDB consists of, from its MANIFEST: a log of changes, whose first
// record holds what there was when the database was opened last.

import { DecodeError } from '../../../kernel/byte-codec.ts';
import { VarintReader } from './varint-reader.ts';

export interface Table {
  readonly level: number;
  readonly number: number;
  readonly size: number;
  /** As the table stores it, one character per byte. */
  readonly smallestKey: string;
}

export interface Manifest {
  readonly tables: readonly Table[];
  /** Logs from this number on hold writes that are in no table yet. */
  readonly firstLog: number;
  /** Every operation has a number; all up to this one had been written when the last record was. */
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

/** Throws DecodeError when the file is damaged. */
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
        // A table that moves to another level is deleted and made anew in one change, in this
        // order.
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
