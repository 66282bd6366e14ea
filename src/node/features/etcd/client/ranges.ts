// Reads a range page by page. The first page fixes the position of all others.

import { assert } from '../../../../lib/kernel/assert.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { RangeRequest, type RangeResponse } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceRangePage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { withinBudget } from '../../../core/routing/call-context.ts';
import { failureOf } from '../etcd-error.ts';
import { HELD_BYTES_MAX } from '../etcd-limits.ts';
import { sizeOfList } from '../events.ts';
import { type ListCursor, PagedList } from '../large-response.ts';
import { type KeyValues, noKeyValues } from '../leader/key-value-cache.ts';
import { after, type Position } from '../state/positions.ts';
import type { KeyspaceContext, KeyspaceRouter, Reply } from './keyspace-router.ts';

export interface RangeQuery {
  readonly request: RangeRequest;
  /**
   * The point in the history to read at, for a request that has been authorized already. If it is
   * absent, the read is linearizable.
   */
  readonly position?: Position | undefined;
}

export interface RangeResult extends Omit<RangeResponse, 'kvs'> {
  readonly kvs: KeyValues | PagedList<KeyValue>;
}

export interface HeldRange extends RangeResult {
  readonly kvs: KeyValues;
}

/** See `KeyspaceRange`. */
interface Reading {
  readonly reader: number;
  readonly neededRevision: number;
  readonly isRestarted: boolean;
}

/** The ranges of one response, for which the leader keeps one safe point. */
interface Response {
  readonly router: KeyspaceRouter;
  readonly queries: readonly RangeQuery[];
  readonly reader: number;
}

/** What the first page of a range reported, without its keys. */
interface Measured {
  readonly summary: Omit<RangeResponse, 'kvs'>;
  readonly fixed: RangeQuery;
  readonly isEmpty: boolean;
  readonly encodedBytes: number;
}

/** etcd's notation for all keys. */
export const EVERY_KEY = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const DEFAULTS = RangeRequest.decode(EMPTY);
const NO_KEYS = rangeRequest({ key: Uint8Array.of(0), countOnly: true });

export function rangeRequest(fields: Partial<RangeRequest>): RangeRequest {
  return { ...DEFAULTS, ...fields };
}

export class RangeCursor {
  isDone = false;
  position: Position | undefined;
  readonly request: RangeRequest;
  readonly #router: KeyspaceRouter;
  #progress: Reading & { readonly offset: number; readonly lastKey: Uint8Array };

  constructor(
    router: KeyspaceRouter,
    { request, position }: RangeQuery,
    reading: Partial<Reading> = {},
  ) {
    const { reader = router.newReader(), neededRevision = 0, isRestarted = false } = reading;
    this.#router = router;
    this.request = request;
    this.position = position;
    this.#progress = { offset: 0, lastKey: EMPTY, reader, neededRevision, isRestarted };
  }

  async next(context: KeyspaceContext): Promise<Reply<KeyspaceRangePage>> {
    assert(!this.isDone, 'A range must not be read past its last page');
    const { request } = this;
    const pageBytes = context.budget?.pieceBytes ?? 0;
    const query = { request, position: this.position, pageBytes, ...this.#progress };
    const reply = await (this.position === undefined
      ? this.#router.range(query, context)
      : this.#router.continueRange(query, context));
    const { kvs, isLast } = reply.value;
    this.position ??= after(request.revision > 0 ? request.revision : reply.header.revision);
    this.isDone = isLast;
    if (isLast) return reply;
    // The key is copied, because a view would keep its value in memory while the client is slow.
    const lastKey = Uint8Array.from(kvs.last?.key ?? EMPTY);
    this.#progress = { ...this.#progress, offset: query.offset + kvs.length, lastKey };
    return reply;
  }
}

/**
 * Reads the ranges of one response. If they are too large together, it keeps no keys at all,
 * because they would be outside the budget while the response waits for its client.
 */
export function readRanges(
  router: KeyspaceRouter,
  queries: readonly RangeQuery[],
  context: KeyspaceContext,
): Promise<RangeResult[]> {
  // An attempt that is repeated for lack of memory replaces the safe point of the earlier one.
  const reader = router.newReader();
  const call = { ...context, allowsFollower: true };
  return withinBudget(context, () => holdRanges({ router, queries, reader }, call));
}

/** Reads all keys of the response, or leaves it to `pageRanges` once it proves too large. */
async function holdRanges(response: Response, context: KeyspaceContext): Promise<RangeResult[]> {
  const { router, queries, reader } = response;
  const held: HeldRange[] = [];
  const measured: Measured[] = [];
  let heldMax = Math.min(context.budget?.pieceBytes ?? HELD_BYTES_MAX, HELD_BYTES_MAX);
  let bytes = 0;
  for (const query of queries) {
    const cursor = new RangeCursor(router, query, { reader });
    const first = await cursor.next(context);
    const { kvs, count, more, totalBytes, isLast } = first.value;
    // Paging cannot shrink a single page, whose last value may exceed a piece.
    if (measured.length === 0 && isLast && totalBytes <= HELD_BYTES_MAX)
      heldMax = Math.max(heldMax, totalBytes);
    measured.push(measure(cursor, first));
    bytes += totalBytes;
    if (bytes > heldMax) return pageRanges(response, measured, atLeader(unbudgeted(context)));
    held.push({ header: first.header, kvs, more, count });
    if (isLast) continue;
    // The rest is claimed at once, so that a read that must wait for memory repeats only one page.
    context.budget?.claim(Math.max(0, totalBytes - sizeOfList(kvs)));
    try {
      while (!cursor.isDone) kvs.addAll((await cursor.next(unbudgeted(context))).value.kvs);
    } catch (error) {
      // The leader's trims do not wait for the pages that a follower serves.
      if (failureOf(error) !== 'compacted' || context.allowsFollower !== true) throw error;
      return await holdRanges(response, atLeader(context));
    }
  }
  return held;
}

/** Measures the remaining ranges, and has the leader keep their history until they are sent. */
async function pageRanges(
  { router, queries, reader }: Response,
  measured: Measured[],
  context: KeyspaceContext,
): Promise<RangeResult[]> {
  // It is 0 for a linearizable read, which is always the only range of its response.
  const neededRevision = Math.min(...queries.map(({ position }) => position?.revision ?? 0));
  for (const query of queries.slice(measured.length)) {
    const cursor = new RangeCursor(router, query, { reader, neededRevision });
    measured.push(measure(cursor, await cursor.next(context)));
  }
  // The last range may be the one that made the response large, so there is no safe point yet.
  if (queries.length > 1) {
    const query = { request: NO_KEYS, position: queries[0]?.position };
    await new RangeCursor(router, query, { reader, neededRevision }).next(context);
  }
  const last = measured.findLast(({ isEmpty }) => !isEmpty);
  return measured.map((one) =>
    paged(router, one, { reader, neededRevision: one === last ? 0 : neededRevision }),
  );
}

export function isPaged({ kvs }: RangeResult): boolean {
  return kvs instanceof PagedList;
}

function measure({ request, position }: RangeCursor, first: Reply<KeyspaceRangePage>): Measured {
  const { kvs, count, more, encodedBytes } = first.value;
  const summary = { header: first.header, more, count };
  return { summary, fixed: { request, position }, isEmpty: kvs.length === 0, encodedBytes };
}

function paged(router: KeyspaceRouter, measured: Measured, reading: Partial<Reading>): RangeResult {
  const { summary, fixed, isEmpty, encodedBytes } = measured;
  const open = (): ListCursor<KeyValue> => {
    const cursor = new RangeCursor(router, fixed, { ...reading, isRestarted: true });
    return {
      get isDone() {
        return cursor.isDone;
      },
      next: async (context) => (await cursor.next(context)).value.kvs,
    };
  };
  return { ...summary, kvs: isEmpty ? noKeyValues() : new PagedList(open, encodedBytes) };
}

/** Only the leader can keep the history for a later page. */
function atLeader(context: KeyspaceContext): KeyspaceContext {
  return { ...context, allowsFollower: false, allowsStale: false };
}

function unbudgeted(context: KeyspaceContext): KeyspaceContext {
  return { ...context, budget: undefined };
}
