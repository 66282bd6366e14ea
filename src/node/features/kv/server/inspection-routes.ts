// The routes that list leases, and show a lease or a lock. Bytes are encoded as in `byte-json.ts`.

import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { bytesToJson, type Encoding } from '../../../../lib/wire/byte-json.ts';
import type { LeaseStatus } from '../../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { encodingIn } from '../../../server/routes/input/byte-text.ts';
import { GET, jsonResponse, type Route } from '../../../server/routes/route.ts';
import type { KvService } from '../kv-service.ts';
import { listLeases, showLease, showLock } from './inspection.ts';
import { serving } from './operations.ts';
import { checkScanLimit, SCAN_LIMIT_DEFAULT } from './request-limits.ts';

export function inspectionRoutes(kv: KvService): Route[] {
  return [
    {
      ...GET,
      ...serving('listLeases'),
      path: '/v1/leases',
      summary: 'Lists leases by name: ?prefix=&limit=&encoding=&continue=',
      query: ['prefix', 'limit', 'encoding', 'continue'],
      handle: async ({ query, context }) => {
        const encoding = encodingIn(query);
        const limit = query.integer('limit') ?? SCAN_LIMIT_DEFAULT;
        checkScanLimit(limit);
        const [prefix, cursor] = [query.bytes('prefix') ?? EMPTY, query.text('continue')];
        const { leases, next } = await listLeases(kv, { prefix, limit, cursor }, context);
        return jsonResponse({ leases: leases.map((one) => leaseToJson(one, encoding)), next });
      },
    },
    {
      ...GET,
      ...serving('showLease'),
      path: '/v1/leases/{id}',
      summary: 'Shows a lease with its remaining time and its keys: ?encoding=',
      query: ['encoding'],
      hasLongParams: true,
      handle: async ({ params, query, context }) => {
        const encoding = encodingIn(query);
        const { lease, keys } = await showLease(kv, { lease: params['id'] ?? '' }, context);
        return jsonResponse({
          ...leaseToJson(lease, encoding),
          keys: keys.map((key) => bytesToJson({ key }, encoding)),
        });
      },
    },
    {
      ...GET,
      ...serving('showLock'),
      path: '/v1/lock',
      summary: 'Shows the holder and the waiters of a lock: ?name=&encoding=',
      query: ['name', 'encoding'],
      handle: async ({ query, context }) => {
        const [name, encoding] = [query.bytes('name'), encodingIn(query)];
        if (name === undefined) throw invalid('Parameter name is missing');
        const { holder, waiters, hasMoreWaiters } = await showLock(kv, { name }, context);
        return jsonResponse({
          holder: holder ? { ...holder, ...bytesToJson({ value: holder.value }, encoding) } : null,
          waiters: waiters.map(({ value }) => bytesToJson({ value }, encoding)),
          hasMoreWaiters,
        });
      },
    },
  ];
}

function leaseToJson({ id, name, ttlMs, remainingMs }: LeaseStatus, encoding: Encoding): object {
  return { lease: id, ...bytesToJson({ name }, encoding), ttlMs, remainingMs };
}
