// Reads a range page by page. The first page fixes the position of all others.

import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { RangeRequest, type RangeResponse } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceRangePage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { HELD_BYTES_MAX } from '../etcd-limits.ts';
import { sizeOfKey } from '../events.ts';
import { type ListCursor, PagedList } from '../large-response.ts';
import { after, type Position } from '../state/positions.ts';
import type { KeyspaceContext, KeyspaceRouter, Reply } from './keyspace-router.ts';

export interface RangeQuery {
  readonly request: RangeRequest;
  /** Without it, the read is linearizable. */
  readonly position?: Position | undefined;
}

export interface RangeResult extends Omit<RangeResponse, 'kvs'> {
  readonly kvs: KeyValue[] | PagedList<KeyValue>;
}

const DEFAULTS = RangeRequest.decode(EMPTY);

export function rangeRequest(fields: Partial<RangeRequest>): RangeRequest {
  return { ...DEFAULTS, ...fields };
}

export class RangeCursor {
  isDone = false;
  position: Position | undefined;
  readonly #router: KeyspaceRouter;
  readonly #request: RangeRequest;
  #progress: { offset: number; lastKey: Uint8Array; isRestarted: boolean };

  constructor(router: KeyspaceRouter, { request, position }: RangeQuery, isRestarted = false) {
    this.#router = router;
    this.#request = request;
    this.position = position;
    this.#progress = { offset: 0, lastKey: EMPTY, isRestarted };
  }

  async next(context: KeyspaceContext): Promise<Reply<KeyspaceRangePage>> {
    const request = this.#request;
    const query = { request, position: this.position, ...this.#progress };
    const reply = await this.#router.read({ case: 'range', value: query }, 'range', context);
    const { kvs, isLast } = reply.value;
    this.position ??= after(request.revision > 0 ? request.revision : reply.header.revision);
    this.isDone = isLast;
    if (isLast) return reply;
    // The key is copied, because a view would keep the page in memory while the client is slow.
    const lastKey = Uint8Array.from(kvs.at(-1)?.key ?? EMPTY);
    this.#progress = { offset: query.offset + kvs.length, lastKey, isRestarted: false };
    return reply;
  }
}

/**
 * Reads the ranges of one response, inside `budgeted`. If they are too large together, it keeps no
 * keys at all, because they would be outside the budget while the response waits for its client.
 */
export async function readRanges(
  router: KeyspaceRouter,
  queries: readonly RangeQuery[],
  context: KeyspaceContext,
): Promise<RangeResult[]> {
  const held: RangeResult[] = [];
  const measured: Measured[] = [];
  let bytes = 0;
  for (const query of queries) {
    const cursor = new RangeCursor(router, query);
    const { header, value } = await cursor.next(
      bytes > HELD_BYTES_MAX ? unbudgeted(context) : context,
    );
    const { kvs, count, more, totalBytes, encodedBytes, isLast } = value;
    const fixed = { request: query.request, position: cursor.position };
    const summary = { header, more, count };
    bytes += totalBytes;
    const isOpen = !isLast && bytes > HELD_BYTES_MAX;
    measured.push({ summary, fixed, isEmpty: kvs.length === 0, isOpen, encodedBytes });
    if (bytes > HELD_BYTES_MAX) continue;
    held.push({ header, kvs, more, count });
    if (isLast) continue;
    // The rest is claimed at once, so that a read that must wait for memory repeats only one page.
    context.budget?.claim(kvs.reduce((rest, kv) => rest - sizeOfKey(kv), totalBytes));
    while (!cursor.isDone) kvs.push(...(await cursor.next(unbudgeted(context))).value.kvs);
  }
  return bytes > HELD_BYTES_MAX ? measured.map((one) => paged(router, one)) : held;
}

export function isPaged({ kvs }: RangeResult): boolean {
  return kvs instanceof PagedList;
}

/** What the first page of a range has told, without its keys. */
interface Measured {
  readonly summary: Omit<RangeResponse, 'kvs'>;
  readonly fixed: RangeQuery;
  readonly isEmpty: boolean;
  /** The leader keeps the position for a reader that has pages left. */
  readonly isOpen: boolean;
  /** 0 from a leader of an earlier release. */
  readonly encodedBytes: number;
}

function paged(router: KeyspaceRouter, measured: Measured): RangeResult {
  const { summary, fixed, isEmpty, isOpen, encodedBytes } = measured;
  const open = (): ListCursor<KeyValue> => {
    const cursor = new RangeCursor(router, fixed, isOpen);
    return {
      get isDone() {
        return cursor.isDone;
      },
      next: async (context) => (await cursor.next(context)).value.kvs,
    };
  };
  return { ...summary, kvs: isEmpty ? [] : new PagedList(open, encodedBytes || undefined) };
}

function unbudgeted(context: KeyspaceContext): KeyspaceContext {
  return { ...context, budget: undefined };
}
