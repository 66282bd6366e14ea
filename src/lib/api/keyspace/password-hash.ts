// The bcrypt hashes that a keyspace can check a password against.

import { view } from '../../kernel/bytes.ts';

/** A tenant can set a hash, whose cost would otherwise occupy a thread for days. */
export const HASH_COST_MAX = 14;

const COST_MIN = 4;
/** The last characters of the salt and of the digest have unused bits, which must be zero. */
const HASH = /^\$2[a-z]\$(\d\d)\$[./A-Za-z\d]{21}[.Oeu][./A-Za-z\d]{30}[.CGKOSWaeimquy26]$/;

/** Whether some password can match the hash, at a cost within the limit. */
export function isUsableHash(hash: Uint8Array, costMax = HASH_COST_MAX): boolean {
  const cost = Number(HASH.exec(view(hash).toString('latin1'))?.[1]);
  return cost >= COST_MIN && cost <= costMax;
}
