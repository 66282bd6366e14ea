// Estimates what a transaction costs, which its size does not tell: a few bytes can copy, compare
// or delete much of the keyspace. Earlier commands may still change the keys, so no result depends
// on it.

import { toMapKey } from '../../../../lib/kernel/bytes.ts';
import { RECORD_COST } from '../../../../lib/kernel/steps.ts';
import { type Compare, Compare_CompareTarget } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyIndex } from '../state/keys/key-index.ts';
import { rangeOf } from '../state/positions.ts';
import type { Transaction } from '../state/transaction.ts';

export interface CommandCost {
  /** The stored values that it writes again. */
  copiedBytes: number;
  /** In the unit of `Steps`. */
  total: number;
}

/** Counts all branches. */
export function estimateCost(transaction: Transaction, index: KeyIndex): CommandCost {
  const cost = { copiedBytes: 0, total: 0 };
  const valueBytesOf = (key: Uint8Array): number => index.latest(toMapKey(key))?.valueBytes ?? 0;
  const rangeCost = (range: Pick<Compare, 'key' | 'rangeEnd'>): number =>
    range.rangeEnd.length === 0 ? 0 : index.estimateKeys(rangeOf(range)) * RECORD_COST;
  const add = ({ compare, success, failure }: Transaction): void => {
    for (const one of compare) {
      if (one.target !== Compare_CompareTarget.VALUE) cost.total += rangeCost(one);
      else cost.total += one.rangeEnd.length > 0 ? Number.POSITIVE_INFINITY : valueBytesOf(one.key);
    }
    for (const { case: type, value } of [...success, ...failure]) {
      if (type === 'requestTxn') add(value);
      else if (type === 'requestDeleteRange') cost.total += rangeCost(value);
      else if (type === 'requestPut' && value.ignoreValue)
        cost.copiedBytes += valueBytesOf(value.key);
    }
  };
  add(transaction);
  cost.total += cost.copiedBytes;
  return cost;
}
