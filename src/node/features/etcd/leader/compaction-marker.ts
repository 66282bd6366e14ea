// The one write that a full keyspace admits. Before each compaction, kube-apiserver writes the
// revision to a key, and it does not compact if that fails (k8s.io/apiserver, package
// etcd3). Without automatic compaction, nothing else would ever free space.

import { toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { KeyIndex } from '../state/keys/key-index.ts';
import type { Transaction } from '../state/transaction.ts';

/** Further markers need space like any write. A compactor that works leaves two or three. */
export const MARKERS_MAX = 256;

const KEY = 'compact_rev_key';
/** A 64-bit number in decimal. */
const VALUE_BYTES_MAX = 20;

/** Markers in flight do not count yet, so they can exceed the limit once. */
export function isAdmittedMarker(transaction: Transaction, index: KeyIndex): boolean {
  return isMarker(transaction) && countMarkers(index) < MARKERS_MAX;
}

function isMarker({ compare, success, failure }: Transaction): boolean {
  const [put] = success;
  if (compare.length !== 1 || success.length !== 1 || put?.case !== 'requestPut') return false;
  const { key, value, ignoreValue } = put.value;
  return (
    key.length === KEY.length &&
    toMapKey(key) === KEY &&
    value.length <= VALUE_BYTES_MAX &&
    !ignoreValue &&
    failure.every((operation) => operation.case === 'requestRange')
  );
}

/** Includes markers that are compacted but not trimmed, because a client can delay a trim. */
function countMarkers(index: KeyIndex): number {
  let count = 0;
  for (let change = index.latest(KEY); change && count < MARKERS_MAX; change = change.previous)
    count += 1;
  return count;
}
