// Estimates what a transaction or a range costs, which its size does not tell: a few bytes can
// copy, compare, sort or delete much of the keyspace. Earlier commands may still change the keys,
// so no result depends on it.

import { toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { ITEM_COST, RECORD_COST } from '../../../../lib/kernel/steps.ts';
import { SerialQueues } from '../../../../lib/retry/serial-queues.ts';
import {
  type Compare,
  Compare_CompareTarget,
  type RangeRequest,
  RangeRequest_SortTarget,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceRange } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { HELD_BYTES_MAX, PAGE_BYTES, PAGE_KEYS } from '../etcd-limits.ts';
import type { KeyIndex } from '../state/keys/key-index.ts';
import { rangeOf } from '../state/positions.ts';
import type { Transaction } from '../state/transaction.ts';
import type { Leader } from './leader-call.ts';
import { isFiltered } from './range-order.ts';

export interface CommandCost {
  /** The size of the stored values that puts with `ignoreValue` write again. */
  copiedBytes: number;
  /** In the unit of `Steps`. */
  total: number;
}

/** From this cost on, a call waits among the costly ones, where cheap calls overtake it. */
export const COSTLY_MIN = 16 * RECORD_COST;
/** The cost of about one turn's slice. */
const SLICE_COST = 4 * 1024 * 1024;
/** The index estimates 0 keys for a range within one of its chunks. */
const RANGE_KEYS_MIN = 16;
/** A sort compares each key a few times. */
const SORTED_KEY_COST = 4 * ITEM_COST;

/** A queue for each leader that starts only the calls that can finish in time (ADR 0067). */
export function leaderQueues(clock: Clock, calls: string): SerialQueues<Leader> {
  const awaited = (): string => `${calls} of its keyspace`;
  return new SerialQueues({ clock, awaited, costMax: 2 * SLICE_COST, heavyCost: SLICE_COST });
}

/** Counts all branches. Range operations are free here, because separate calls read them. */
export function estimateCost(transaction: Transaction, index: KeyIndex): CommandCost {
  const cost = { copiedBytes: 0, total: 0 };
  const valueBytesOf = (key: Uint8Array): number => index.latest(toMapKey(key))?.valueBytes ?? 0;
  const add = ({ compare, success, failure }: Transaction): void => {
    for (const one of compare) {
      const keysCost = estimateKeys(one, index) * RECORD_COST;
      if (one.target !== Compare_CompareTarget.VALUE) cost.total += keysCost;
      // The values of a few keys can be large.
      else cost.total += keysCost > 0 ? Math.max(keysCost, SLICE_COST) : valueBytesOf(one.key);
    }
    for (const { case: type, value } of [...success, ...failure]) {
      if (type === 'requestTxn') add(value);
      else if (type === 'requestDeleteRange')
        cost.total += Math.max(1, estimateKeys(value, index)) * RECORD_COST;
      else if (type === 'requestPut') {
        cost.total += RECORD_COST;
        if (value.ignoreValue) cost.copiedBytes += valueBytesOf(value.key);
      }
    }
  };
  add(transaction);
  cost.total += cost.copiedBytes;
  return cost;
}

/** The cost of one page. Only the first one visits all keys. */
export function estimateRangeCost(query: KeyspaceRange, index: KeyIndex): number {
  const { request, offset } = query;
  const keys = request === undefined ? 0 : estimateKeys(request, index);
  if (request === undefined || keys === 0) return 0;
  if (request.countOnly) return RANGE_KEYS_MIN * RECORD_COST;
  const pageKeys = Math.max(RANGE_KEYS_MIN, Math.min(keys, request.limit || keys, PAGE_KEYS));
  return pageKeys * RECORD_COST + (offset > 0 ? 0 : keys * visitCostOf(request));
}

/** Counts the further pages that a node reads before it responds. Larger responses are streamed. */
export function estimateContinuations({ request }: KeyspaceRange, index: KeyIndex): number {
  if (request === undefined || request.countOnly) return 0;
  const keys = Math.min(estimateKeys(request, index), request.limit || Number.POSITIVE_INFINITY);
  return Math.min(Math.floor(keys / PAGE_KEYS), HELD_BYTES_MAX / PAGE_BYTES);
}

function visitCostOf(request: RangeRequest): number {
  if (request.sortTarget === RangeRequest_SortTarget.VALUE) return RECORD_COST;
  if (request.sortTarget !== RangeRequest_SortTarget.KEY) return SORTED_KEY_COST;
  return request.limit > 0 && !isFiltered(request) ? 0 : ITEM_COST;
}

/** 0 for a single key. */
function estimateKeys(range: Pick<Compare, 'key' | 'rangeEnd'>, index: KeyIndex): number {
  if (range.rangeEnd.length === 0) return 0;
  return Math.max(RANGE_KEYS_MIN, index.estimateKeys(rangeOf(range)));
}
