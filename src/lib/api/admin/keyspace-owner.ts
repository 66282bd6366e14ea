// The record of who owns a keyspace, such as a MatrixKVKeyspace (ADR 0082).

import { booleanIn, stringIn } from '../../kernel/json-reader.ts';
import type { JsonOf } from '../../kernel/json-shape.ts';

export const KEYSPACE_OWNER = {
  uid: stringIn,
  /** The `uid` of the first owner. An adoption keeps it, so it tells whose data a backup holds. */
  firstUid: stringIn,
  /** The owner is gone, so the keyspace rejects its own passwords, tokens and authorities. */
  released: booleanIn,
};
export type KeyspaceOwner = JsonOf<typeof KEYSPACE_OWNER>;
