// What a command adds to the index. A command adds data if, and only if, it adds to the index.

import { KeyspaceAuthChange } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { EtcdError } from '../etcd-error.ts';
import { AUTH_MEMORY_PER_BYTE, INDEX_ENTRY_BYTES } from '../etcd-limits.ts';
import { isGrowing } from './auth/change-auth.ts';
import type { Action } from './commands.ts';
import { decodeTransaction, type Transaction } from './transaction.ts';

/** Returns an upper bound. It is 0 for deletes and compactions, which must work on a full node. */
export function indexGrowthOf(action: Action): number {
  switch (action.case) {
    case 'grant':
      return INDEX_ENTRY_BYTES;
    case 'auth':
      if (!isGrowing(action.value)) return 0;
      return KeyspaceAuthChange.encode(action.value).length * AUTH_MEMORY_PER_BYTE;
    case 'amend':
    case 'load': {
      const { leases, kvs } = action.value;
      const keyBytes = kvs.reduce((sum, { key }) => sum + key.length, 0);
      return keyBytes + (leases.length + kvs.length) * INDEX_ENTRY_BYTES;
    }
    case 'txn':
      try {
        return growthOfPuts(decodeTransaction(action.value));
      } catch (error) {
        if (error instanceof EtcdError) return 0;
        throw error;
      }
    default:
      return 0;
  }
}

export function growthOfPuts({ success, failure }: Transaction): number {
  let bytes = 0;
  for (const { case: type, value } of [...success, ...failure]) {
    if (type === 'requestTxn') bytes += growthOfPuts(value);
    else if (type === 'requestPut') bytes += INDEX_ENTRY_BYTES + value.key.length;
  }
  return bytes;
}
