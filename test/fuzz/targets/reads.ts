// Fuzzes the requests of consistent reads, range checks and the tokens of snapshots.

import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { BatchWrite } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { Mark } from '../../../src/lib/wire/gen/matrixkv/v1/reads_pb.ts';
import { fromBatchEntry } from '../../../src/lib/wire/protobuf/kv-codec.ts';
import {
  formatSnapshot,
  parseSnapshot,
} from '../../../src/node/features/kv/reads/snapshot-token.ts';
import { parseRead } from '../../../src/node/features/kv/server/read-routes.ts';
import { bytesDecoder, refusesWith, textDecoder } from '../decoder.ts';
import type { Target } from '../target.ts';

const [start, end] = [utf8('a'), utf8('m')];
const mark = Mark.decode(Mark.encode({ shardId: 2, generation: 3 }));
const parts = [
  { start, end, storeId: 1, mark },
  { start: end, end: EMPTY, storeId: 2, mark },
];
const check = { start, end, digest: new Uint8Array(32) };
const isRejection = refusesWith('INVALID_ARGUMENT', 'TOO_LARGE');

export const READS: readonly Target[] = [
  bytesDecoder('read-snapshot-token', {
    samples: [Buffer.from(formatSnapshot({ id: 'ab', start, end: EMPTY, parts }), 'base64url')],
    decode: (bytes) => parseSnapshot(Buffer.from(bytes).toString('base64url')),
    isRejection,
  }),
  textDecoder('read-body', {
    samples: [
      '{"keys":["a"],"ranges":[{"prefix":"b","limit":9,"reverse":true,"continue":"AQFi"}]}',
      '{"ranges":[{"start":"YQ==","end":"/w==","keysOnly":true}],"encoding":"base64","snapshot":"x"}',
    ],
    decode: (text) => parseRead(Buffer.from(text)),
    isRejection,
  }),
  bytesDecoder('range-check', {
    samples: [BatchWrite.encode({ write: { case: 'checkRange', value: check } })],
    decode: (bytes) => fromBatchEntry(BatchWrite.decode(bytes)),
    isRejection,
  }),
];
