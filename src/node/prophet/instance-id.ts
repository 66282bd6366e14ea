// Identifies a cluster from its creation to its end, unlike the cluster id, which a user can give
// to a new cluster again. It comes from the random nonce of the first store that registered, whose
// record stays after the store is removed, so clusters of earlier releases have one too.

import { toHex } from '../../lib/kernel/bytes.ts';
import type { ProphetState } from './state/command-checks.ts';
import type { StoreRecord } from './state/records.ts';

/** Half of the nonce, because the id is public and the whole nonce identifies the store. */
const ID_BYTES = 8;

/** Empty until a store has registered. */
export function instanceIdOf({ stores }: Pick<ProphetState, 'stores'>): string {
  let first: StoreRecord | undefined;
  for (const store of stores.values()) {
    if (first === undefined || store.id < first.id) first = store;
  }
  if (first === undefined || first.nonce.length < ID_BYTES) return '';
  return toHex(first.nonce.subarray(0, ID_BYTES));
}
