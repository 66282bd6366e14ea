// Fuzzes the WAL and blob files. A record has a checksum, but the surrounding bytes may be left
// over from an earlier use of the file or from a crash.

import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import {
  decodePointer,
  decodeUsage,
  encodePointer,
} from '../../../src/node/core/storage/blob-engine/blob-records.ts';
import { checksummedRecord } from '../../../src/node/core/storage/checksum.ts';
import { blobUsageKey, hardStateKey, logKey } from '../../../src/node/core/storage/keys.ts';
import {
  decodeWrite,
  encodeWrite,
  type LoggedWrite,
} from '../../../src/node/core/storage/logged-engine/write-codec.ts';
import {
  decodeHeader,
  encodeHeader,
  encodeRecord,
  findLater,
  RECORDS_AT,
  recordAt,
} from '../../../src/node/core/storage/segment-log/segment-codec.ts';
import { bytesDecoder, isDamage, isDecodeError } from '../decoder.ts';
import type { Target } from '../target.ts';

const SALT = 77;

const write: LoggedWrite = {
  number: 9,
  inDatabase: 7,
  operations: [
    { type: 'put', key: logKey(3, 5), value: utf8('entry') },
    { type: 'delete', key: logKey(3, 6), value: new Uint8Array(0) },
    { type: 'forget', key: hardStateKey(4), value: new Uint8Array(0) },
  ],
};

function encodeWhole(value: LoggedWrite): Uint8Array {
  return Buffer.concat(encodeWrite(value));
}

function segment(): Uint8Array {
  const header = Buffer.alloc(RECORDS_AT);
  header.set(encodeHeader({ salt: SALT, firstSequence: 1 }));
  const records = [1, 2].flatMap((sequence) =>
    encodeRecord([encodeWhole(write)], { salt: SALT, sequence }),
  );
  return Buffer.concat([header, ...records, Buffer.alloc(100)]);
}

/** Reads the records from the start, and checks for a later record after a gap. */
function readSegment(bytes: Uint8Array): unknown {
  const { salt = SALT } = decodeHeader(bytes) ?? {};
  const sequences: number[] = [];
  let at = RECORDS_AT;
  for (let record = recordAt(bytes, at, salt); record !== undefined;) {
    sequences.push(record.sequence);
    at = record.end;
    record = recordAt(bytes, at, salt);
  }
  return { sequences, later: findLater(bytes, { from: at, sequence: 2, salt })?.sequence };
}

export const LOG_FILES: readonly Target[] = [
  bytesDecoder('blob-pointer', {
    samples: [encodePointer({ key: utf8('key'), file: 3, offset: 4096, length: 2048 })],
    decode: (bytes) => ({ extent: decodePointer(utf8('key'), bytes) }),
    isRejection: () => false,
  }),
  bytesDecoder('blob-usage', {
    samples: [new Uint8Array(17)],
    decode: (payload) => {
      const key = blobUsageKey(3);
      return decodeUsage(3, { key, value: checksummedRecord(1, key, payload) });
    },
    isRejection: isDamage,
  }),
  bytesDecoder('logged-write', {
    samples: [encodeWhole(write)],
    decode: decodeWrite,
    encode: encodeWhole,
    isRejection: isDecodeError,
  }),
  bytesDecoder('log-segment', {
    samples: [segment()],
    decode: readSegment,
    isRejection: isDecodeError,
  }),
];
