// `/v1/increment` and `/v1/touch`: writes of one key that send no value. Each is a batch of one.

import { onlyResult } from '../../../../lib/api/kv/batches.ts';
import { onlyIncrement } from '../../../../lib/api/kv/counters.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { KEY_BODY_BYTES_MAX } from '../../../server/limits.ts';
import { parseJsonObject } from '../../../server/routes/input/json-body.ts';
import { jsonResponse, POST, type Route } from '../../../server/routes/route.ts';
import { parseIncrement, parseTouch } from './batch-json.ts';
import { preconditionFailed } from './kv-routes.ts';
import { type Backend, runUpdate, serving } from './operations.ts';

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
