// `/v1/batch`: several writes and checks, applied atomically. `batch-json.ts` reads the body.

import { describeRejection } from '../../../../lib/api/kv/batches.ts';
import type { BatchResult } from '../../../../lib/api/kv/kv-types.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { errorResponse } from '../../../server/routes/http-errors.ts';
import {
  jsonResponse,
  POST,
  type Route,
  type RouteResponse,
} from '../../../server/routes/route.ts';
import { batchResultToJson, parseBatch } from './batch-json.ts';
import { type Backend, runBatch, serving } from './operations.ts';
import { batchBodyBytesMax } from './request-limits.ts';

export function batchRoutes(backend: Backend): Route[] {
  return [
    {
      ...POST,
      ...serving('batch'),
      path: '/v1/batch',
      summary:
        'Applies several writes atomically: {"writes":[{"type":"put","key":"k","value":"v","if":"absent"}]}',
      bodyBytesMax: batchBodyBytesMax(backend.limits),
      handle: async ({ body, context }) => {
        const entries = parseBatch(body);
        const result = await runBatch(backend, { entries }, context);
        return result.applied
          ? jsonResponse(batchResultToJson(result))
          : preconditionFailed(result, describeRejection(result, entries));
      },
    },
  ];
}

/** A 412 response like that of a single write, with the current version of every key. */
function preconditionFailed(result: BatchResult, text: string): RouteResponse {
  return errorResponse(new MatrixError('PRECONDITION_FAILED', text), { fields: { ...result } });
}
