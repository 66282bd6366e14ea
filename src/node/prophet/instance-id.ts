// The instance id identifies one cluster for its lifetime, whereas a user can reuse a cluster id.
// It is derived from the random nonce of the first registered store. That record remains after the
// store is removed, so clusters that earlier releases created have an instance id too.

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
