// `/v1/batch`: several writes to keys in one shard, applied atomically. The body is
// `{"writes":[{"type":"put","key":"a","value":"1","if":"absent"}, ...]}`. `if` is "absent",
// "present" or the version that the key must have. Bytes are encoded as in `byte-text.ts`.

import { BATCH_WRITES_MAX } from '../../../kernel/batches.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { JsonObject } from '../../../kernel/json-reader.ts';
import type { BatchResult, KeyWrite, Precondition } from '../../../kernel/kv-types.ts';
import { describeVersion } from '../../../kernel/kv-types.ts';
import type { KvService } from '../../routing/services.ts';
import { BATCH_WRITE_BYTES, batchBodyBytesMax, checkBatch, type ServerLimits } from '../limits.ts';
import { bytesFromJson } from './byte-text.ts';
import { errorResponse } from './http-errors.ts';
import { allowFields, idField, objectsField, parseJsonObject, stringField } from './json-body.ts';
import { writePrecondition } from './preconditions.ts';
import type { Route } from './route.ts';
import { jsonResponse, type RouteResponse } from './route.ts';

export function batchRoutes(kv: KvService, limits: ServerLimits): Route[] {
  return [
    {
      method: 'POST',
      path: '/v1/batch',
      permission: 'write',
      summary:
        'Applies several writes atomically: {"writes":[{"type":"put","key":"k","value":"v","if":"absent"}]}',
      kind: 'write',
      operation: 'batch',
      bodyBytesMax: batchBodyBytesMax(limits),
      query: [],
      handle: async ({ body, headers, context }) => {
        if (writePrecondition(headers) !== undefined) {
          const text = 'A batch does not accept precondition headers: set "if" on each write';
          throw new MatrixError('INVALID_ARGUMENT', text);
        }
        const writes = parseBatch(body);
        checkBatch(writes, limits);
        context.ticket?.charge(writes.length * BATCH_WRITE_BYTES);
        const result = await kv.batch(writes, context);
        return result.applied ? jsonResponse(result) : preconditionFailed(result);
      },
    },
  ];
}

/**
 * A 412 response like that of a single write, with the current version of every key in the batch.
 */
function preconditionFailed(result: BatchResult): RouteResponse {
  const at = result.results.findIndex(({ conditionHeld }) => !conditionHeld);
  const now = describeVersion(result.results[at]?.version ?? 0);
  const text = `Nothing was written because the precondition of write ${at + 1} failed: ${now}`;
  return errorResponse(new MatrixError('PRECONDITION_FAILED', text), { fields: { ...result } });
}

export function parseBatch(body: Uint8Array): readonly KeyWrite[] {
  const json = parseJsonObject(body, { listItemsMax: BATCH_WRITES_MAX });
  allowFields(json, ['writes']);
  return objectsField(json, 'writes').map((write, at) => {
    try {
      return parseWrite(write);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      const text = `Write ${at + 1} of the batch is invalid: ${error.text}`;
      throw new MatrixError(error.code, text, { cause: error });
    }
  });
}

function parseWrite(json: JsonObject): KeyWrite {
  const type = stringField(json, 'type');
  switch (type) {
    case 'put':
      allowFields(json, ['type', 'key', 'value', 'encoding', 'if']);
      return { type, ...bytesFromJson(json, ['key', 'value']), ...preconditionIn(json) };
    case 'delete':
      allowFields(json, ['type', 'key', 'encoding', 'if']);
      return { type, ...bytesFromJson(json, ['key']), ...preconditionIn(json) };
    default:
      throw invalid(`Field "type" is ${JSON.stringify(type)}, expected put or delete`);
  }
}

function preconditionIn(json: JsonObject): { precondition?: Precondition } {
  if (!Object.hasOwn(json, 'if')) return {};
  const condition = json['if'];
  if (condition === 'absent' || condition === 'present')
    return { precondition: { type: condition } };
  if (typeof condition === 'number') {
    return { precondition: { type: 'version', version: idField(json, 'if') } };
  }
  // JSON.stringify of older Node versions overflows the stack on a deeply nested value.
  const isNested = typeof condition === 'object' && condition !== null;
  const found = isNested ? 'a list or an object' : JSON.stringify(condition);
  throw invalid(`Field "if" is ${found}, expected absent, present or a version`);
}

function invalid(text: string): MatrixError {
  return new MatrixError('INVALID_ARGUMENT', text);
}
