// Finds the keyspace that an etcd call means. etcd's clients know nothing of keyspaces, so the
// address that they dial can select one.

import {
  checkKeyspaceName,
  DEFAULT_KEYSPACE,
  isKeyspaceName,
} from '../../../kernel/keyspace/keyspace-name.ts';

export const KEYSPACE_HEADER = 'matrixkv-keyspace';

export interface Selectors {
  /** The keyspace to which `--etcd-listen` has bound the port. */
  readonly bound: string | undefined;
  /** The value of `KEYSPACE_HEADER`. */
  readonly header: string | undefined;
  /** The `Host` or `:authority` of the request. */
  readonly host: string | undefined;
}

/** The first selector that is present decides. Throws INVALID_ARGUMENT. */
export function selectKeyspace({ bound, header, host = '' }: Selectors): string {
  if (bound !== undefined) return bound;
  if (header !== undefined) return checkKeyspaceName(header);
  const name = /^([^.:]+)-etcd(?:[.:]|$)/.exec(host.toLowerCase())?.[1];
  return name !== undefined && isKeyspaceName(name) ? name : DEFAULT_KEYSPACE;
}
