// `/v1/read`: reads keys and ranges at one point in time, and manages the snapshots for such reads.
// A token travels in the body, because it can be too long for a URL.

import { checkBound } from '../../../../lib/api/kv/key-checks.ts';
import type { ScanRequest } from '../../../../lib/api/kv/kv-types.ts';
import { READ_KEYS_MAX, type ReadRequest } from '../../../../lib/api/kv/reads.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { EMPTY, intersectRanges, type KeyRange, prefixEnd } from '../../../../lib/kernel/bytes.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import type { Encoding } from '../../../../lib/wire/byte-json.ts';
import { KEY_BODY_BYTES_MAX } from '../../../server/limits.ts';
import { bytesFromJson, encodingField } from '../../../server/routes/input/byte-text.ts';
import {
  allowFields,
  flagField,
  idField,
  objectsField,
  optionalString,
  parseFields,
  parseJsonObject,
  stringField,
  stringsField,
} from '../../../server/routes/input/json-body.ts';
import { jsonResponse, noContent, POST, type Route } from '../../../server/routes/route.ts';
import { rangeCheckToJson } from './batch-json.ts';
import { type Backend, OPERATIONS, serving } from './operations.ts';
import { type CheckedRead, runRead } from './reads.ts';
import { batchBodyBytesMax, SCAN_LIMIT_DEFAULT } from './request-limits.ts';
import { itemToJson, nextToJson, rangeAfter } from './scan-routes.ts';

interface JsonRead extends ReadRequest {
  readonly encoding: Encoding;
}

const BOUNDS = ['prefix', 'start', 'end'];

export function readRoutes(backend: Backend): Route[] {
  const read = { ...POST, kind: 'read', bodyBytesMax: batchBodyBytesMax(backend.limits) } as const;
  const byToken = (name: 'renewSnapshot' | 'closeSnapshot'): Omit<Route, 'path' | 'summary'> => ({
    ...read,
    ...serving(name),
    handle: noContent(({ body, context }) =>
      backend.kv[name](stringField(parseFields(body, ['snapshot']), 'snapshot'), context),
    ),
  });
  return [
    {
      ...read,
      ...serving('read'),
      path: '/v1/read',
      summary: 'Reads at one point in time: {"keys":["a","b"],"ranges":[{"prefix":"c/"}]}',
      handle: async ({ body, context }) => {
        const request = parseRead(body);
        return jsonResponse(resultToJson(request, await runRead(backend.kv, request, context)));
      },
    },
    {
      ...read,
      ...serving('openSnapshot'),
      path: '/v1/read/snapshots',
      summary: 'Preserves a range for later reads: {"prefix":"c/"}',
      bodyBytesMax: BOUNDS.length * KEY_BODY_BYTES_MAX,
      handle: async ({ body, context }) => {
        const json = parseFields(body, [...BOUNDS, 'encoding']);
        const range = rangeIn(json, encodingField(json));
        return jsonResponse(await OPERATIONS.openSnapshot.run(backend, range, context), 201);
      },
    },
    {
      ...byToken('renewSnapshot'),
      path: '/v1/read/snapshots/renew',
      summary: 'Starts the TTL of a snapshot again: {"snapshot":"TOKEN"}',
    },
    {
      ...byToken('closeSnapshot'),
      path: '/v1/read/snapshots/close',
      summary: 'Frees a snapshot; succeeds even if it is already gone: {"snapshot":"TOKEN"}',
    },
  ];
}

export function parseRead(body: Uint8Array): JsonRead {
  const json = { keys: [], ranges: [], ...parseJsonObject(body, { listItemsMax: READ_KEYS_MAX }) };
  allowFields(json, ['keys', 'ranges', 'snapshot', 'encoding']);
  const encoding = encodingField(json);
  return {
    keys: stringsField(json, 'keys').map(
      (key) => bytesFromJson({ keys: key, encoding }, ['keys']).keys,
    ),
    ranges: objectsField(json, 'ranges').map((range) => scanIn(range, encoding)),
    snapshot: optionalString(json, 'snapshot'),
    encoding,
  };
}

function scanIn(json: JsonObject, encoding: Encoding): ScanRequest {
  allowFields(json, [...BOUNDS, 'limit', 'reverse', 'keysOnly', 'continue']);
  const reverse = flagField(json, 'reverse');
  const rest = rangeAfter(optionalString(json, 'continue'), reverse);
  return {
    ...intersectRanges(rangeIn(json, encoding), rest),
    limit: Object.hasOwn(json, 'limit') ? idField(json, 'limit') : SCAN_LIMIT_DEFAULT,
    reverse,
    keysOnly: flagField(json, 'keysOnly'),
  };
}

function rangeIn(json: JsonObject, encoding: Encoding): KeyRange {
  const given = BOUNDS.filter((name) => Object.hasOwn(json, name));
  const bounds = bytesFromJson({ ...json, encoding }, given);
  for (const bound of Object.values(bounds)) checkBound(bound);
  const { prefix = EMPTY, start = EMPTY, end = EMPTY } = bounds;
  return intersectRanges({ start: prefix, end: prefixEnd(prefix) }, { start, end });
}

function resultToJson({ keys, ranges, encoding }: JsonRead, result: CheckedRead): object {
  const values = keys.map((key, at) => {
    const value = must(result.values[at], 'A key must have a result');
    return value.found ? itemToJson({ ...value, key }, { keysOnly: false, encoding }) : null;
  });
  const pages = ranges.map(({ keysOnly, reverse }, at) => {
    const page = must(result.pages[at], 'A range must have a page');
    return {
      items: page.items.map((item) => itemToJson(item, { keysOnly, encoding })),
      ...nextToJson(page, reverse),
      check: rangeCheckToJson(page.check, encoding),
    };
  });
  return { values, pages };
}
