// The routes that work on a range of keys, step by step: `/v1/kv?...` scans it, `/v1/count?...`
// counts its keys, and `/v1/range?...` deletes them. The range that the service receives is the
// intersection of `prefix`, `start`, `end` and the continuation token.

import { checkBound } from '../../../../lib/api/kv/key-checks.ts';
import type { CountResult, ScanItem, ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import { RangeDeletion } from '../../../../lib/api/kv/range-deletion.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import {
  EMPTY,
  intersectRanges,
  isEmptyRange,
  type KeyRange,
  prefixEnd,
  view,
} from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { invalid, type MatrixError } from '../../../../lib/kernel/errors.ts';
import { bytesToJson, type Encoding } from '../../../../lib/wire/byte-json.ts';
import { boundOf, encodingIn } from '../../../server/routes/input/byte-text.ts';
import type { Query } from '../../../server/routes/input/query.ts';
import {
  DELETE,
  GET,
  jsonResponse,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../../../server/routes/route.ts';
import type { KvContext, KvService } from '../kv-service.ts';
import { serving } from './operations.ts';
import { checkScanLimit, SCAN_LIMIT_DEFAULT, SCAN_LIMIT_MAX } from './request-limits.ts';

/** A step covers at most one shard, so this lets a delete span as many shards as a scan. */
const DELETE_STEPS_MAX = 128;

const TOKEN_VERSION = 1;

/**
 * The content of a continuation token. Tokens are opaque to clients, so the format may change. The
 * client repeats the range in each request.
 */
export interface ScanPosition {
  readonly isReverse: boolean;
  /** Forward: the next start, inclusive. Reverse: the next end, exclusive. */
  readonly next: Uint8Array;
}

export function scanRoutes(kv: KvService, clock: Clock): Route[] {
  return [
    {
      ...GET,
      ...serving('scan'),
      path: '/v1/kv',
      summary: 'Scans keys: ?prefix=&start=&end=&limit=&reverse=&keysOnly=&encoding=&continue=',
      query: ['prefix', 'start', 'end', 'limit', 'reverse', 'keysOnly', 'encoding', 'continue'],
      handle: (request) => scan(kv, request),
    },
    {
      ...GET,
      ...serving('count'),
      path: '/v1/count',
      summary: 'Counts keys: ?prefix=&start=&end=&continue=',
      query: ['prefix', 'start', 'end', 'continue'],
      handle: (request) => count(kv, request),
    },
    {
      ...DELETE,
      path: '/v1/range',
      permission: 'read-or-write',
      countsAs: 'batch',
      summary:
        'Deletes keys, or counts them in a dry run: ?prefix=&start=&end=&all=&dryRun=&continue=',
      query: ['prefix', 'start', 'end', 'all', 'dryRun', 'continue'],
      handle: (request) => deleteRange(kv, clock, request),
    },
  ];
}

async function scan(kv: KvService, { query, context }: RouteRequest): Promise<RouteResponse> {
  const limit = query.integer('limit') ?? SCAN_LIMIT_DEFAULT;
  checkScanLimit(limit);
  const isReverse = query.flag('reverse');
  const keysOnly = query.flag('keysOnly');
  const encoding = encodingIn(query);
  const range = rangeOf(query, isReverse);
  const page: ScanResult = isEmptyRange(range)
    ? { items: [] }
    : await kv.scan({ ...range, limit, reverse: isReverse, keysOnly }, context);
  const items = page.items.map((item) => itemToJson(item, { keysOnly, encoding }));
  return jsonResponse({ items, ...nextToJson(page, isReverse) });
}

async function count(kv: KvService, { query, context }: RouteRequest): Promise<RouteResponse> {
  const range = rangeOf(query, false);
  const result: CountResult = isEmptyRange(range) ? { count: 0 } : await kv.count(range, context);
  return jsonResponse({ count: result.count, ...nextToJson(result, false) });
}

async function deleteRange(
  kv: KvService,
  clock: Clock,
  { query, context }: RouteRequest,
): Promise<RouteResponse> {
  checkDeletedBounds(query);
  const dryRun = query.flag('dryRun');
  const range = rangeOf(query, false);
  let result: CountResult = { count: 0 };
  if (!isEmptyRange(range)) {
    result = await (dryRun ? kv.count(range, context) : deleteStep(kv, clock, { range, context }));
  }
  return jsonResponse({ count: result.count, dryRun, ...nextToJson(result, false) });
}

/** Deletes a bounded number of keys. The calls check the permissions. */
async function deleteStep(
  kv: KvService,
  clock: Clock,
  { range, context }: { readonly range: KeyRange; readonly context: KvContext },
): Promise<CountResult> {
  const deletion = new RangeDeletion(range, {
    deleteRange: (rest) => kv.deleteRange(rest, context),
    scan: (request) => kv.scan(request, context),
    batch: (writes) => kv.batch(writes, context),
  });
  // Stop at half the timeout: a step can take 250 ms, and a timeout would lose the count.
  const untilMs = (clock.now() + context.deadline) / 2;
  let steps = 0;
  await deletion.run(() => {
    steps += 1;
    return deletion.count >= SCAN_LIMIT_MAX || steps >= DELETE_STEPS_MAX || clock.now() >= untilMs;
  });
  const { count, rest } = deletion;
  return rest === undefined ? { count } : { count, next: rest.start };
}

/** Rejects empty bounds as the client library does, so an unset variable cannot widen the range. */
function checkDeletedBounds(query: Query): void {
  const reject = (problem: string): never => {
    const remedy = 'use prefix, or start and end, or all=true for every key';
    throw invalid(`${problem}: ${remedy}`);
  };
  const given = ['all', 'prefix', 'start', 'end'].filter((name) => query.bytes(name) !== undefined);
  const empty = given.find((name) => query.bytes(name)?.length === 0);
  if (empty !== undefined) reject(`Parameter ${empty} is empty`);
  const [first, second] = given.filter((name) => name !== 'all' || query.flag('all'));
  if (first === undefined) reject('The range to delete has no bounds');
  if (first !== 'start' && second !== undefined) reject(`Parameter ${first} excludes ${second}`);
}

export function nextToJson(
  { next }: { readonly next?: Uint8Array },
  isReverse: boolean,
): { readonly next?: string } {
  return next === undefined ? {} : { next: encodeScanToken({ isReverse, next }) };
}

export function itemToJson(
  item: ScanItem,
  { keysOnly, encoding }: { readonly keysOnly: boolean; readonly encoding: Encoding },
): unknown {
  const { key, value, version, ttlMs, isLeased: leased } = item;
  // JSON omits the fields that are undefined.
  if (keysOnly) return { ...bytesToJson({ key }, encoding), version, ttlMs, leased };
  return { ...bytesToJson({ key, value }, encoding), version, ttlMs, leased };
}

function rangeOf(query: Query, isReverse: boolean): KeyRange {
  const prefix = boundOf(query, 'prefix');
  const ranges: KeyRange[] = [
    { start: prefix, end: prefixEnd(prefix) },
    { start: boundOf(query, 'start'), end: boundOf(query, 'end') },
    rangeAfter(query.text('continue'), isReverse),
  ];
  return ranges.reduce(intersectRanges);
}

/** The range that remains after the previous pages. */
export function rangeAfter(token: string | undefined, isReverse: boolean): KeyRange {
  if (token === undefined) return { start: EMPTY, end: EMPTY };
  const position = decodeScanToken(token);
  checkBound(position.next);
  if (position.isReverse !== isReverse) {
    throw invalid('Parameter continue belongs to a scan in the other direction');
  }
  return isReverse ? { start: EMPTY, end: position.next } : { start: position.next, end: EMPTY };
}

export function encodeScanToken(position: ScanPosition): string {
  const bytes = new ByteWriter().u8(TOKEN_VERSION).bool(position.isReverse).raw(position.next);
  return view(bytes.finish()).toString('base64url');
}

export function decodeScanToken(token: string): ScanPosition {
  const bytes = Buffer.from(token, 'base64url');
  // Node skips invalid base64 characters. A truncated or edited token must not scan another range.
  if (bytes.toString('base64url') !== token) throw invalidToken();
  const reader = new ByteReader(bytes);
  try {
    if (reader.u8() !== TOKEN_VERSION) throw invalidToken();
    return { isReverse: reader.bool(), next: reader.rest() };
  } catch (error) {
    if (error instanceof DecodeError) throw invalidToken();
    throw error;
  }
}

function invalidToken(): MatrixError {
  return invalid('Parameter continue is not a valid continuation token');
}
