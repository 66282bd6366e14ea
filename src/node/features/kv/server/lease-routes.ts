// `/v1/leases`: grants, renews and revokes leases. The name is encoded as in `byte-json.ts`.

import { type LeaseId, parseLeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { KEY_BODY_BYTES_MAX } from '../../../server/limits.ts';
import { bytesFromJson } from '../../../server/routes/input/byte-text.ts';
import { idField, parseFields } from '../../../server/routes/input/json-body.ts';
import {
  jsonResponse,
  noContent,
  POST,
  type Route,
  type RouteRequest,
} from '../../../server/routes/route.ts';
import type { KvService } from '../kv-service.ts';
import { serving, toLeaseResponse } from './operations.ts';
import { checkGrant } from './request-limits.ts';

/** These routes take no parameters, but many HTTP clients send `{}`. */
const WRITE_BY_ID = { ...POST, bodyBytesMax: 1024, hasLongParams: true } as const;

export function leaseRoutes(kv: KvService): Route[] {
  return [
    {
      ...POST,
      ...serving('grant'),
      path: '/v1/leases',
      summary: 'Grants a lease: {"name":"workers/1","ttlMs":10000}',
      bodyBytesMax: KEY_BODY_BYTES_MAX,
      handle: async ({ body, context }) => {
        const json = parseFields(body, ['name', 'ttlMs', 'encoding']);
        const request = { ...bytesFromJson(json, ['name']), ttlMs: idField(json, 'ttlMs') };
        checkGrant(request);
        return jsonResponse(toLeaseResponse(await kv.grant(request, context)), 201);
      },
    },
    {
      ...WRITE_BY_ID,
      ...serving('renew'),
      path: '/v1/leases/{id}/renew',
      summary: 'Starts the TTL of a lease again',
      handle: async (request) =>
        jsonResponse(toLeaseResponse(await kv.renew(idOf(request), request.context))),
    },
    {
      ...WRITE_BY_ID,
      method: 'DELETE',
      ...serving('revoke'),
      path: '/v1/leases/{id}',
      summary: 'Ends a lease and deletes its keys; succeeds even if it has already ended',
      handle: noContent((request) => kv.revoke(idOf(request), request.context)),
    },
  ];
}

function idOf({ params, body }: RouteRequest): LeaseId {
  if (body.length > 0) parseFields(body, []);
  return parseLeaseId(params['id'] ?? '');
}
