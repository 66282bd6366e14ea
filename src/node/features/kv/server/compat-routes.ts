// The key routes of the original MatrixKV, with its JSON bodies. They differ from the original in
// three ways: a malformed body writes nothing, `found` distinguishes a missing key from an empty
// value, and a failure has an error status instead of 200.

import { checkKey } from '../../../../lib/api/kv/key-checks.ts';
import { describeVersion, type WriteResult } from '../../../../lib/api/kv/kv-types.ts';
import { rejectIgnoredRestrictions } from '../../../../lib/api/kv/restrictions.ts';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import { bytesToJson } from '../../../../lib/wire/byte-json.ts';
import { KEY_BODY_BYTES_MAX, type ServerLimits } from '../../../server/limits.ts';
import { LEGACY_WRITE } from '../../../server/routes/input/ignored-restrictions.ts';
import { parseJsonObject, stringField } from '../../../server/routes/input/json-body.ts';
import {
  GET,
  jsonResponse,
  POST,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../../../server/routes/route.ts';
import type { KvService } from '../kv-service.ts';
import { type Backend, serving } from './operations.ts';
import { preconditionIn } from './preconditions.ts';
import { checkValue, setBodyBytesMax } from './request-limits.ts';

export function compatRoutes({ kv, limits }: Backend): Route[] {
  return [
    {
      ...POST,
      ...serving('put'),
      path: '/set',
      summary: 'Writes a key: {"key":"k","value":"v"}',
      isConditional: true,
      bodyBytesMax: setBodyBytesMax(limits),
      query: 'any',
      handle: (request) => set(kv, limits, request),
      errorFields: keyOfBody,
    },
    {
      ...POST,
      ...serving('delete'),
      path: '/delete',
      summary: 'Deletes a key: {"key":"k"}',
      isConditional: true,
      bodyBytesMax: KEY_BODY_BYTES_MAX,
      query: 'any',
      handle: (request) => remove(kv, request),
      errorFields: keyOfBody,
    },
    {
      ...GET,
      ...serving('get'),
      path: '/get',
      summary: 'Reads a key: /get?key=k',
      query: 'any',
      handle: (request) => get(kv, request),
      errorFields: keyOfQuery,
    },
  ];
}

async function set(
  kv: KvService,
  limits: ServerLimits,
  request: RouteRequest,
): Promise<RouteResponse> {
  const { text, value } = readSetBody(request);
  const key = utf8(text);
  checkKey(key);
  checkValue(value, limits);
  throwUnlessApplied(
    await kv.put({ key, value, ...preconditionIn(request.headers) }, request.context),
  );
  return jsonResponse({ key: text, error: '' });
}

/** A separate function, so that `set` does not retain the body's ignored fields while it waits. */
function readSetBody(request: RouteRequest): { readonly text: string; readonly value: Uint8Array } {
  const body = readWrite(request);
  return { text: stringField(body, 'key'), value: utf8(stringField(body, 'value')) };
}

async function remove(kv: KvService, request: RouteRequest): Promise<RouteResponse> {
  const text = stringField(readWrite(request), 'key');
  const key = utf8(text);
  checkKey(key);
  throwUnlessApplied(await kv.delete({ key, ...preconditionIn(request.headers) }, request.context));
  return jsonResponse({ key: text, error: '' });
}

function readWrite({ query, body }: RouteRequest): JsonObject {
  const json = parseJsonObject(body);
  for (const fields of [query.encoded(), json]) rejectIgnoredRestrictions(fields, LEGACY_WRITE);
  return json;
}

function throwUnlessApplied({ applied, version }: WriteResult): void {
  if (applied) return;
  const text = `Nothing was written because ${describeVersion(version)}`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

async function get(kv: KvService, request: RouteRequest): Promise<RouteResponse> {
  const text = request.query.requiredText('key');
  const key = utf8(text);
  checkKey(key);
  const result = await kv.get(key, request.context);
  if (!result.found) {
    return {
      ...jsonResponse({ key: text, value: '', found: false, error: '' }),
      code: 'NOT_FOUND',
    };
  }
  const { value, ...encoding } = bytesToJson({ value: result.value });
  return jsonResponse({ key: text, value, ...encoding, found: true, error: '' });
}

/** The key to echo in an error body, or '' if the request cannot be parsed. */
function keyOfBody(request?: RouteRequest): { key: string } {
  return keyOrEmpty(() => stringField(parseJsonObject(request?.body ?? EMPTY), 'key'));
}

function keyOfQuery(request?: RouteRequest): { key: string } {
  return keyOrEmpty(() => request?.query.text('key') ?? '');
}

function keyOrEmpty(read: () => string): { key: string } {
  try {
    return { key: read() };
  } catch (error) {
    if (error instanceof MatrixError) return { key: '' };
    throw error;
  }
}
