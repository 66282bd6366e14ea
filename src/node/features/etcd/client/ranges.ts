// Reads a range page by page. The first page fixes the position of all others.

import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { RangeRequest, type RangeResponse } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceRangePage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { etcdError } from '../etcd-error.ts';
import { RESPONSE_BYTES_MAX } from '../etcd-limits.ts';
import { sizeOfKey } from '../events.ts';
import { after, type Position } from '../state/positions.ts';
import type { KeyspaceContext, KeyspaceRouter, Reply } from './keyspace-router.ts';

const DEFAULTS = RangeRequest.decode(EMPTY);

export function rangeRequest(fields: Partial<RangeRequest>): RangeRequest {
  return { ...DEFAULTS, ...fields };
}

export class RangeCursor {
  isDone = false;
  readonly #router: KeyspaceRouter;
  readonly #request: RangeRequest;
  #position: Position | undefined;
  #progress = { offset: 0, lastKey: EMPTY };

  /** Without a position, the read is linearizable. */
  constructor(router: KeyspaceRouter, request: RangeRequest, position?: Position) {
    this.#router = router;
    this.#request = request;
    this.#position = position;
  }

  async next(context: KeyspaceContext): Promise<Reply<KeyspaceRangePage>> {
    const request = this.#request;
    const query = { request, position: this.#position, ...this.#progress };
    const reply = await this.#router.read({ case: 'range', value: query }, 'range', context);
    const { kvs, isLast } = reply.value;
    this.#position ??= after(request.revision > 0 ? request.revision : reply.header.revision);
    this.#progress = { offset: query.offset + kvs.length, lastKey: kvs.at(-1)?.key ?? EMPTY };
    this.isDone = isLast;
    return reply;
  }
}

/** Collects the ranges of one response, within its size limit and its memory budget. */
export class RangeCollector {
  readonly #router: KeyspaceRouter;
  readonly #context: KeyspaceContext;
  #bytes = 0;

  constructor(router: KeyspaceRouter, context: KeyspaceContext) {
    this.#router = router;
    this.#context = context;
  }

  async read(request: RangeRequest, position?: Position): Promise<RangeResponse> {
    const context = this.#context;
    const cursor = new RangeCursor(this.#router, request, position);
    const { header, value } = await cursor.next(context);
    const { count, more, totalBytes } = value;
    const kvs: KeyValue[] = value.kvs;
    this.#bytes += totalBytes;
    if (this.#bytes > RESPONSE_BYTES_MAX) throw etcdError('responseTooLarge');
    if (cursor.isDone) return { header, kvs, more, count };
    // The rest is claimed at once, so that a read that must wait for memory repeats only one page.
    context.budget?.claim(kvs.reduce((rest, kv) => rest - sizeOfKey(kv), totalBytes));
    while (!cursor.isDone) {
      const page = await cursor.next({ ...context, budget: undefined });
      kvs.push(...page.value.kvs);
    }
    return { header, kvs, more, count };
  }
}
