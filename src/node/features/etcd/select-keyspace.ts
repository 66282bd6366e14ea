// Finds the keyspace that an etcd call addresses. etcd's clients know nothing of keyspaces, so the
// address that they dial, or their user, can select one.

import {
  checkKeyspaceName,
  DEFAULT_KEYSPACE,
  isKeyspaceName,
} from '../../../lib/api/keyspace/keyspace-name.ts';
import { invalid } from '../../../lib/kernel/errors.ts';

export const KEYSPACE_HEADER = 'matrixkv-keyspace';
/** With `true`, a port that is bound to another keyspace rejects the call. */
export const STRICT_HEADER = 'matrixkv-keyspace-strict';

/**
 * A client that cannot send `KEYSPACE_HEADER` logs in as the user `matrixkv-keyspace`, with the
 * keyspace as the password. It gets this token, which replaces the header and is no credential.
 */
export function selectorToken(keyspace: string): string {
  return `${KEYSPACE_HEADER}:${keyspace}`;
}

/** Undefined unless the token is from `selectorToken`. */
export function keyspaceOfSelector(token = ''): string | undefined {
  const prefix = selectorToken('');
  return token.startsWith(prefix) ? token.slice(prefix.length) : undefined;
}

export interface Selectors {
  /** The keyspace to which `--etcd-listen` has bound the port. */
  readonly bound: string | undefined;
  /** The value of `KEYSPACE_HEADER`. */
  readonly header: string | undefined;
  /** The value of `STRICT_HEADER`. */
  readonly strict: string | undefined;
  /** The `Host` or `:authority` of the request. */
  readonly host: string | undefined;
  /** The only keyspace that the credentials reach. */
  readonly ofCredentials?: () => string | undefined;
}

/** The first selector that is present decides. Throws INVALID_ARGUMENT. */
export function selectKeyspace(selectors: Selectors): string {
  const { bound, header, strict, host, ofCredentials } = selectors;
  if (bound !== undefined) {
    if (strict !== 'true' || header === bound) return bound;
    throw invalid('This port is bound to another keyspace: use the client port of the node');
  }
  if (header !== undefined) return checkKeyspaceName(header);
  return keyspaceOfHost(host) ?? ofCredentials?.() ?? DEFAULT_KEYSPACE;
}

/** Whether `selectKeyspace` would return this keyspace. */
export function selectsKeyspace(
  keyspace: string,
  { bound, header, host }: Omit<Selectors, 'strict'>,
): boolean {
  return keyspace === (bound ?? header ?? keyspaceOfHost(host) ?? DEFAULT_KEYSPACE);
}

export function keyspaceOfHost(host = ''): string | undefined {
  const name = /^([^.:]+)-etcd(?:[.:]|$)/.exec(host.toLowerCase())?.[1];
  return name !== undefined && isKeyspaceName(name) ? name : undefined;
}

/** The headers of a call that must reach this keyspace or fail. */
export function headersFor(keyspace: string): Readonly<Record<string, string>> {
  return { [KEYSPACE_HEADER]: keyspace, [STRICT_HEADER]: 'true' };
}
