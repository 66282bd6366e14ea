// `/v1/batch`: several writes and checks, applied atomically. `batch-json.ts` reads the body.

import { describeRejection } from '../../../lib/api/kv/batches.ts';
import type { BatchResult } from '../../../lib/api/kv/kv-types.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { KvService } from '../../features/kv/kv-service.ts';
import { BATCH_WRITE_BYTES, batchBodyBytesMax, checkBatch, type ServerLimits } from '../limits.ts';
import { errorResponse } from './http-errors.ts';
import { batchResultToJson, parseBatch } from './input/batch-json.ts';
import { jsonResponse, POST, type Route, type RouteResponse } from './route.ts';

export function batchRoutes(kv: KvService, limits: ServerLimits): Route[] {
  return [
    {
      ...POST,
      path: '/v1/batch',
      permission: 'read-or-write',
      summary:
        'Applies several writes atomically: {"writes":[{"type":"put","key":"k","value":"v","if":"absent"}]}',
      operation: 'batch',
      bodyBytesMax: batchBodyBytesMax(limits),
      handle: async ({ body, context }) => {
        const writes = parseBatch(body);
        checkBatch(writes, limits);
        context.ticket?.charge(writes.length * BATCH_WRITE_BYTES);
        const result = await kv.batch(writes, context);
        return result.applied
          ? jsonResponse(batchResultToJson(result))
          : preconditionFailed(result);
      },
    },
  ];
}

/**
 * A 412 response like that of a single write, with the current version of every key in the batch.
 */
function preconditionFailed(result: BatchResult): RouteResponse {
  const text = describeRejection(result);
  return errorResponse(new MatrixError('PRECONDITION_FAILED', text), { fields: { ...result } });
}
