// The identity of a lease, and the text by which clients refer to it.

import { concatBytes, equalBytes, view } from '../../kernel/bytes.ts';
import { invalid } from '../../kernel/errors.ts';
import { generateBytes, type Random } from '../../kernel/random.ts';
import { KEY_BYTES_MAX } from './kv-limits.ts';

export interface LeaseId {
  /** Selects the lease's shard and the permission that it needs, like a key. It is not a key. */
  readonly name: Uint8Array;
  /** The shard's version at the grant, which distinguishes leases with the same name. */
  readonly version: number;
}

const SECRET_BYTES = 12;
const ID_PATTERN = /^([1-9]\d{0,15})\.([\w-]+)\.\d+$/;
const ID_LENGTH_MAX = 22 + Math.ceil((KEY_BYTES_MAX * 4) / 3);

/** Safe in URLs and shells. It ends with the name's length, so a truncated id is malformed. */
export function formatLeaseId({ name, version }: LeaseId): string {
  return `${version}.${view(name).toString('base64url')}.${name.length}`;
}

/** Throws INVALID_ARGUMENT unless `formatLeaseId` gives exactly this text. */
export function parseLeaseId(text: string): LeaseId {
  const [, digits, name = ''] = (text.length <= ID_LENGTH_MAX && ID_PATTERN.exec(text)) || [];
  const id = { name: Buffer.from(name, 'base64url'), version: Number(digits) };
  const isValid = Number.isSafeInteger(id.version) && id.name.length <= KEY_BYTES_MAX;
  if (isValid && formatLeaseId(id) === text) return id;
  throw invalid('Lease id is malformed: use the id of the grant');
}

/**
 * Appends a zero byte and random bytes, as far as they fit. The result has the prefixes of the name
 * and sorts next to it, so it selects the same permission and, barring a split, the same shard.
 */
export function withSecret(name: Uint8Array, random: Random): Uint8Array {
  const secret = generateBytes(random, SECRET_BYTES);
  return concatBytes(name, Uint8Array.of(0), secret).subarray(0, KEY_BYTES_MAX);
}

/** Undoes `withSecret`. It also shortens a name that merely looks as if it ended in a secret. */
export function withoutSecret(name: Uint8Array): Uint8Array {
  const end = name.length - SECRET_BYTES - 1;
  // A name of the greatest length may end with a part of a secret.
  return name[end] === 0 || name.length === KEY_BYTES_MAX ? name.subarray(0, end) : name;
}

export function isSameLease(a: LeaseId, b: LeaseId): boolean {
  return a.version === b.version && equalBytes(a.name, b.name);
}
