// `/v1/batch`: several writes and checks, applied atomically. `/v1/increment` and `/v1/touch` are
// batches of one write that sends no value. `batch-json.ts` reads the bodies.

import { describeRejection, onlyResult } from '../../../../lib/api/kv/batches.ts';
import { onlyIncrement } from '../../../../lib/api/kv/counters.ts';
import type { BatchResult } from '../../../../lib/api/kv/kv-types.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { KEY_BODY_BYTES_MAX } from '../../../server/limits.ts';
import { errorResponse } from '../../../server/routes/http-errors.ts';
import { parseJsonObject } from '../../../server/routes/input/json-body.ts';
import {
  jsonResponse,
  POST,
  type Route,
  type RouteResponse,
} from '../../../server/routes/route.ts';
import { batchResultToJson, parseBatch, parseIncrement, parseTouch } from './batch-json.ts';
import { preconditionFailed } from './kv-routes.ts';
import { type Backend, runBatch, runUpdate, serving } from './operations.ts';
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
          : batchRejected(result, describeRejection(result, entries));
      },
    },
  ];
}

/** A 412 response like that of a single write, with the current version of every key. */
function batchRejected(result: BatchResult, text: string): RouteResponse {
  return errorResponse(new MatrixError('PRECONDITION_FAILED', text), { fields: { ...result } });
}

const UPDATE = { ...POST, bodyBytesMax: KEY_BODY_BYTES_MAX } as const;

export function updateRoutes(backend: Backend): Route[] {
  return [
    {
      ...UPDATE,
      ...serving('increment'),
      path: '/v1/increment',
      summary: 'Adds to a counter atomically: {"key":"visits","by":1,"ttlMs":60000}',
      handle: async ({ body, context }) => {
        const increment = parseIncrement(parseJsonObject(body));
        const result = onlyIncrement(await runUpdate(backend, increment, context));
        return jsonResponse({ ...result, value: String(result.value) });
      },
    },
    {
      ...UPDATE,
      ...serving('touch'),
      path: '/v1/touch',
      summary: 'Sets the TTL of a key, or removes it with null: {"key":"session/1","ttlMs":60000}',
      handle: async ({ body, context }) => {
        const touch = parseTouch(parseJsonObject(body));
        const { applied, existed, version } = onlyResult(await runUpdate(backend, touch, context));
        if (!existed) throw new MatrixError('NOT_FOUND', 'Key not found');
        return applied ? jsonResponse({ version }) : preconditionFailed(version);
      },
    },
  ];
}
