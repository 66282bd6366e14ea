// Finds the keys of a range in the order that its request asks for.

import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import { sortInSteps } from '../../../../lib/collections/sort-in-steps.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { compareBytes, toMapKey } from '../../../../lib/kernel/bytes.ts';
import { RECORD_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import {
  RangeRequest_SortOrder as Order,
  RangeRequest,
  RangeRequest_SortTarget as Target,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { etcdError } from '../etcd-error.ts';
import { ITEM_BYTES, PAGE_KEYS, VISITED_KEYS_MAX } from '../etcd-limits.ts';
import type { Change } from '../state/keys/change.ts';
import type { Batch } from '../state/keys/key-index.ts';
import { type IndexRange, type Position, rangeOf } from '../state/positions.ts';
import type { Revisions } from '../state/revisions.ts';
import type { KeyValueCache, Source } from './key-value-cache.ts';

export interface PageQuery {
  readonly request: RangeRequest;
  readonly position: Position;
  /** The number of keys on earlier pages, and the last of them. */
  readonly offset: number;
  readonly lastKey: Uint8Array;
}

export interface RangeSource extends Source {
  readonly cache: KeyValueCache;
  /** Reserves the memory of a value until the read ends. Throws EtcdError if there is none. */
  charge(bytes: number): void;
}

export interface RemainingKeys {
  /** The keys after those of the earlier pages. They may end one key after the limit. */
  readonly batches: Iterable<Batch>;
  /** Keeps a sorted order for the next page, or drops it after the last one. */
  readonly endPage?: (isLast: boolean) => void;
}

/** Caches the sorted change ids of the ranges being read, so that later pages do not sort again. */
const ORDERS = new WeakMap<Revisions, Map<string, Uint32Array>>();
const ORDERS_MAX = 4;

export function isFiltered(request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return (minModRevision || maxModRevision || minCreateRevision || maxCreateRevision) !== 0;
}

export function isInKeyOrder({ sortOrder, sortTarget }: RangeRequest): boolean {
  return sortTarget === Target.KEY && sortOrder !== Order.DESCEND;
}

export function* remainingKeys(query: PageQuery, source: RangeSource): Steps<RemainingKeys> {
  const { request, position, offset, lastKey } = query;
  const { revisions } = source;
  if (request.sortTarget === Target.KEY) {
    const range = rangeOf(request);
    const last = toMapKey(lastKey);
    const rest = isInKeyOrder(request) ? { ...range, start: `${last}\0` } : { ...range, end: last };
    return { batches: matching(query, offset > 0 ? rest : range, revisions) };
  }
  const orders = ORDERS.get(revisions) ?? new Map<string, Uint32Array>();
  ORDERS.set(revisions, orders);
  const name = `${position.revision}.${position.subRevision}/${toMapKey(RangeRequest.encode(request))}`;
  const ids = orders.get(name) ?? Uint32Array.from(yield* sorted(query, source));
  const endPage = (isLast: boolean): void => {
    if (isLast) orders.delete(name);
    else orders.set(name, ids);
    forgetOldest(orders, ORDERS_MAX);
  };
  return { batches: batchesOf(ids.subarray(offset), revisions), endPage };
}

function* matching(
  { request, position }: PageQuery,
  range: IndexRange,
  { index }: Revisions,
): Generator<Batch> {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const isWithin = (value: number, min: number, max: number): boolean =>
    value >= min && (max === 0 || value <= max);
  const matches = ({ revision, createRevision }: Change): boolean =>
    isWithin(revision, minModRevision, maxModRevision) &&
    isWithin(createRevision, minCreateRevision, maxCreateRevision);
  const isReverse = request.sortTarget === Target.KEY && !isInKeyOrder(request);
  for (const batch of index.scan(range, position, isReverse))
    yield isFiltered(request) ? { ...batch, changes: batch.changes.filter(matches) } : batch;
}

function* batchesOf(ids: Uint32Array, { index }: Revisions): Generator<Batch> {
  for (let at = 0; at < ids.length; at += PAGE_KEYS) {
    const changes = Array.from(ids.subarray(at, at + PAGE_KEYS), (id) => index.change(id));
    yield { changes, cost: RECORD_COST };
  }
}

/** Returns the change ids in the requested order. Ties stay in ascending key order. */
function* sorted(query: PageQuery, source: RangeSource): Steps<number[]> {
  const { revisions, cache, charge } = source;
  const { request } = query;
  const { sortTarget, sortOrder, limit } = request;
  const wanted = limit > 0 ? limit + 1 : Number.POSITIVE_INFINITY;
  // With a sort target but no sort order, etcd applies the limit before it sorts.
  const isCut = sortOrder === Order.NONE && !isFiltered(request);
  const values = new Map<number, Uint8Array>();
  const compare = comparatorOf(request, { revisions, values });
  let [ids, visits]: [number[], number] = [[], 0];
  /** Once enough keys are known, one that does not sort before this one is not needed. */
  let lastWanted: number | undefined;
  for (const { changes, cost } of matching(query, rangeOf(request), revisions)) {
    yield cost;
    for (const change of changes) {
      if (isCut && ids.length === wanted) return yield* sortInSteps(ids, compare);
      if (sortTarget === Target.VALUE) {
        visits += 1 + (change.valueBytes >> 10);
        if (visits > VISITED_KEYS_MAX) throw etcdError('tooManyKeys');
        charge(ITEM_BYTES + change.valueBytes);
        values.set(change.id, cache.valueOf(change, source));
        yield RECORD_COST + change.valueBytes;
      }
      if (lastWanted === undefined || compare(change.id, lastWanted) < 0) ids.push(change.id);
    }
    if (ids.length < 2 * wanted) continue;
    ids = (yield* sortInSteps(ids, compare)).slice(0, wanted);
    lastWanted = ids.at(-1);
  }
  return yield* sortInSteps(ids, compare);
}

function comparatorOf(
  { sortTarget, sortOrder }: RangeRequest,
  { revisions, values }: { revisions: Revisions; values: ReadonlyMap<number, Uint8Array> },
): (a: number, b: number) => number {
  const sign = sortOrder === Order.DESCEND ? -1 : 1;
  if (sortTarget === Target.VALUE) {
    const read = (id: number): Uint8Array => must(values.get(id), 'A sorted value must be read');
    return (a, b) => sign * compareBytes(read(a), read(b));
  }
  const byNumber = sortTarget === Target.MOD ? 'revision' : 'createRevision';
  const field = sortTarget === Target.VERSION ? 'version' : byNumber;
  const { index } = revisions;
  return (a, b) => sign * (index.change(a)[field] - index.change(b)[field]);
}
