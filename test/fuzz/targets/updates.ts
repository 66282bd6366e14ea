// Fuzzes the requests of increments and touches, their results, and the values of counters.

import { parseCounter } from '../../../src/lib/api/kv/counters.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import {
  BatchResponse,
  IncrementRequest,
  TouchRequest,
} from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import {
  fromBatchResponse,
  fromIncrementRequest,
  fromTouchRequest,
} from '../../../src/lib/wire/protobuf/kv-codec.ts';
import { parseIncrement, parseTouch } from '../../../src/node/features/kv/server/batch-json.ts';
import { parseJsonObject } from '../../../src/node/server/routes/input/json-body.ts';
import { bytesDecoder, refusesWith, textDecoder } from '../decoder.ts';
import type { Target } from '../target.ts';

const key = utf8('key');
const isInvalid = refusesWith('INVALID_ARGUMENT');

export const UPDATES: readonly Target[] = [
  textDecoder('counter', {
    samples: ['0', '-9223372036854775808', '9223372036854775807'],
    decode: parseCounter,
    encode: String,
    isRejection: () => false,
  }),
  textDecoder('increment-body', {
    samples: ['{"key":"a","by":"-5","ttlMs":9}', '{"key":"YQ==","encoding":"base64","by":3}'],
    decode: (text) => parseIncrement(parseJsonObject(utf8(text))),
    isRejection: isInvalid,
  }),
  textDecoder('touch-body', {
    samples: ['{"key":"a","ttlMs":9,"if":17}', '{"key":"a","ttlMs":null}'],
    decode: (text) => parseTouch(parseJsonObject(utf8(text))),
    isRejection: isInvalid,
  }),
  bytesDecoder('increment-request', {
    samples: [IncrementRequest.encode({ key, by: -5n, ttlMs: 9 })],
    decode: (bytes) => fromIncrementRequest(IncrementRequest.decode(bytes)),
    isRejection: isInvalid,
  }),
  bytesDecoder('touch-request', {
    samples: [TouchRequest.encode({ key, ttlMs: 9 })],
    decode: (bytes) => fromTouchRequest(TouchRequest.decode(bytes)),
    isRejection: isInvalid,
  }),
  bytesDecoder('batch-response', {
    samples: [BatchResponse.encode({ applied: true, results: [{ version: 3, value: -5n }] })],
    decode: (bytes) => fromBatchResponse(BatchResponse.decode(bytes)),
    isRejection: isInvalid,
  }),
];
