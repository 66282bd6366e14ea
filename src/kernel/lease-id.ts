// The identity of a lease, and the text by which clients refer to it.

import { equalBytes, view } from './bytes.ts';
import { MatrixError } from './errors.ts';
import { KEY_BYTES_MAX } from './kv-limits.ts';

export interface LeaseId {
  /** Selects the lease's shard and the permission that it needs, like a key. It is not a key. */
  readonly name: Uint8Array;
  /** The shard's version at the grant, which no later lease of this name can have. */
  readonly version: number;
}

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
  throw new MatrixError('INVALID_ARGUMENT', 'Lease id is malformed: use the id of the grant');
}

export function isSameLease(a: LeaseId, b: LeaseId): boolean {
  return a.version === b.version && equalBytes(a.name, b.name);
}
