// Formats the bounds in lists of shards. A bound above the native keys is kilobytes long and means
// nothing to a user, so a list names the keyspace instead (ADR 0060).

import type { Shard } from '../../../../lib/api/admin/cluster.ts';
import {
  isKeyspaceName,
  keyspaceKey,
  keyspaceOf,
} from '../../../../lib/api/keyspace/keyspace-name.ts';
import { checkBound } from '../../../../lib/api/kv/key-checks.ts';
import { type KeyRange, keyAfter } from '../../../../lib/kernel/bytes.ts';
import { isReserved, NATIVE_END, nativeRange } from '../../../../lib/kernel/native-range.ts';
import { bytesToJson } from '../../../../lib/wire/byte-json.ts';
import { decodeScanToken, encodeScanToken } from '../../kv/server/scan-routes.ts';

/** An empty range. To a client that is unaware of keyspaces, empty bounds would mean all keys. */
const NO_KEYS = bytesToJson({ start: Uint8Array.of(0xff), end: Uint8Array.of(0xff) });
/** The prefix of a page token that names a keyspace. No scan token contains a dot. */
const KEYSPACE_TOKEN = 'k.';

/** `keyspace` is empty for the last shard, from which later keyspaces are split. */
export function boundsToJson(shard: KeyRange): Pick<Shard, 'start' | 'end' | 'keyspace'> {
  if (isReserved(shard.start)) return { ...NO_KEYS, keyspace: keyspaceOf(shard) ?? '' };
  const { start, end } = nativeRange(shard);
  return bytesToJson({ start, end });
}

/** The token of the page that follows the shard with this end. */
export function tokenAfter(end: Uint8Array): string {
  if (isReserved(end)) return `${KEYSPACE_TOKEN}${keyspaceOf({ end }) ?? ''}`;
  return encodeScanToken({ isReverse: false, next: end });
}

/** The inverse of `tokenAfter`. Throws INVALID_ARGUMENT or TOO_LARGE. */
export function startOfPage(token: string): Uint8Array {
  if (token === KEYSPACE_TOKEN) return NATIVE_END;
  const name = token.startsWith(KEYSPACE_TOKEN) ? token.slice(KEYSPACE_TOKEN.length) : '';
  if (isKeyspaceName(name)) return keyAfter(keyspaceKey(name));
  const { next } = decodeScanToken(token);
  checkBound(next);
  return next;
}
