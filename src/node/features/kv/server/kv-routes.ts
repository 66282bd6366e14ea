// `/v1/kv/{key}`: reads, writes and deletes one key. The body is the raw value, whatever its
// content type. The key is the rest of the path as percent-encoded bytes, and may contain slashes.

import { checkKey } from '../../../../lib/api/kv/key-checks.ts';
import {
  describeVersion,
  type Lifetime,
  type RemainingLifetime,
} from '../../../../lib/api/kv/kv-types.ts';
import { parseLeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ServerLimits } from '../../../server/limits.ts';
import { errorResponse } from '../../../server/routes/http-errors.ts';
import { decodePercent, type Query } from '../../../server/routes/input/query.ts';
import {
  DELETE,
  emptyResponse,
  GET,
  jsonResponse,
  PUT,
  type Route,
  type RouteRequest,
  type RouteResponse,
  rawResponse,
} from '../../../server/routes/route.ts';
import type { KvService } from '../kv-service.ts';
import { serving } from './operations.ts';
import { entityTag, isNotModified, preconditionIn, readMismatch } from './preconditions.ts';
import { checkLifetime, checkValue } from './request-limits.ts';

const KV_PREFIX = '/v1/kv/';
const BY_KEY = { path: `${KV_PREFIX}{key}`, hasRawTail: true } as const;

export function kvRoutes(kv: KvService, limits: ServerLimits): Route[] {
  return [
    {
      ...GET,
      ...serving('get'),
      ...BY_KEY,
      summary: 'Reads a key: the body is the raw value, and the ETag is its version',
      isRaw: true,
      handle: (request) => get(kv, request),
    },
    {
      ...PUT,
      ...serving('put'),
      ...BY_KEY,
      summary:
        'Writes the body as the value: ?ttl=&lease=&keepTtl=; use If-Match or If-None-Match for compare-and-set',
      isConditional: true,
      bodyBytesMax: limits.valueBytesMax,
      query: ['ttl', 'lease', 'keepTtl'],
      handle: (request) => put(kv, limits, request),
    },
    {
      ...DELETE,
      ...serving('delete'),
      ...BY_KEY,
      summary: 'Deletes a key; succeeds even if the key does not exist',
      isConditional: true,
      handle: (request) => remove(kv, request),
    },
  ];
}

async function get(kv: KvService, request: RouteRequest): Promise<RouteResponse> {
  const key = keyOf(request);
  const result = await kv.get(key, request.context);
  if (!result.found) throw new MatrixError('NOT_FOUND', 'Key not found');
  const { version } = result;
  const tag = entityTag(version);
  const mismatch = readMismatch(request.headers, version);
  if (mismatch !== undefined) return preconditionFailed(version, mismatch);
  const headers = {
    etag: tag,
    // A cache may store the value, but must revalidate it on every use.
    'cache-control': 'no-cache',
    ...lifetimeHeaders(result),
  };
  if (isNotModified(request.headers, version)) return emptyResponse(304, headers);
  return rawResponse(result.value, {
    ...headers,
    // Keeps browsers from sniffing a value and rendering it as a page.
    'content-type': 'application/octet-stream',
    'x-content-type-options': 'nosniff',
  });
}

async function put(
  kv: KvService,
  limits: ServerLimits,
  request: RouteRequest,
): Promise<RouteResponse> {
  const key = keyOf(request);
  checkValue(request.body, limits);
  const result = await kv.put(
    { key, value: request.body, ...preconditionIn(request.headers), ...lifetimeIn(request.query) },
    request.context,
  );
  if (!result.applied) return preconditionFailed(result.version);
  const { version, existed } = result;
  const headers = { etag: entityTag(version) };
  return jsonResponse({ version, existed }, existed ? 200 : 201, headers);
}

async function remove(kv: KvService, request: RouteRequest): Promise<RouteResponse> {
  const key = keyOf(request);
  if (request.body.length > 0) throw invalid('DELETE does not accept a body');
  const result = await kv.delete({ key, ...preconditionIn(request.headers) }, request.context);
  if (!result.applied) return preconditionFailed(result.version);
  return emptyResponse(204, {
    'x-existed': String(result.existed),
    'x-version': String(result.version),
  });
}

function lifetimeIn(query: Query): Lifetime | undefined {
  const ttlMs = query.duration('ttl');
  const lease = query.text('lease');
  const keepTtl = query.flag('keepTtl');
  if (ttlMs === undefined && lease === undefined && !keepTtl) return undefined;
  const lifetime = {
    ...(ttlMs !== undefined && { ttlMs }),
    ...(lease !== undefined && { lease: parseLeaseId(lease) }),
    ...(keepTtl && { keepTtl }),
  };
  checkLifetime(lifetime);
  return lifetime;
}

function lifetimeHeaders({
  ttlMs,
  isLeased,
}: RemainingLifetime): Record<string, string> | undefined {
  if (isLeased === true) return { 'x-leased': 'true' };
  return ttlMs === undefined ? undefined : { 'x-ttl-ms': String(ttlMs) };
}

function keyOf(request: RouteRequest): Uint8Array {
  const key = decodePercent(request.rawPath.slice(KV_PREFIX.length), 'Key');
  checkKey(key);
  return key;
}

/** Includes the current version, which the client needs for its next compare-and-set. */
export function preconditionFailed(
  version: number,
  text = `Nothing was written because ${describeVersion(version)}`,
): RouteResponse {
  const error = new MatrixError('PRECONDITION_FAILED', text);
  return errorResponse(error, {
    fields: { version },
    headers: version === 0 ? {} : { etag: entityTag(version) },
  });
}
