// Finds the keyspace that an etcd call addresses (ADR 0083). The port, the header, the host name
// and the credentials may each name one, and all that do must agree.

import { DEFAULT_KEYSPACE, isKeyspaceName } from '../../../lib/api/keyspace/keyspace-name.ts';

export const KEYSPACE_HEADER = 'matrixkv-keyspace';

/** The keyspace that each part of a request names. All names are valid. */
export interface Names {
  /** From `--etcd-listen`. */
  readonly port?: string | undefined;
  readonly header?: string | undefined;
  /** From a selecting login, or from the token that a login has returned. */
  readonly login?: string | undefined;
  readonly host?: string | undefined;
  /** The keyspaces that the caller's permissions name. */
  readonly granted?: readonly string[] | undefined;
}

export interface Selection {
  readonly keyspace: string;
  /** Neither the port, nor the header, nor a login names it, so permissions can change it. */
  readonly isImplicit: boolean;
  /** The host name's keyspace, if it is another one. `HostNames` decides whether it counts. */
  readonly rival: string | undefined;
}

/** The texts name no keyspace, because a stranger gets them too. */
const CONFLICTS = {
  port: 'This port is bound to another keyspace: use the client port of the node',
  login: `The header ${KEYSPACE_HEADER} and the login name different keyspaces: correct one of them`,
  several: `The credentials are for several keyspaces, so the request must name one: send the header ${KEYSPACE_HEADER}, dial a host called NAME-etcd, or use credentials for one keyspace`,
} as const;

const NONE: readonly string[] = [];

type Conflict = (typeof CONFLICTS)[keyof typeof CONFLICTS];

/** Permissions that disagree with the port, the header or the login fail at authorization. */
export function selectKeyspace(names: Names): Selection | Conflict {
  const { port, header, login, host, granted = NONE } = names;
  const named = port ?? header ?? login;
  if ((header ?? named) !== named || (login ?? named) !== named)
    return port === undefined ? CONFLICTS.login : CONFLICTS.port;
  const own = granted.length === 1 ? granted[0] : undefined;
  const keyspace = named ?? own ?? host ?? (granted.length === 0 ? DEFAULT_KEYSPACE : undefined);
  if (keyspace === undefined) return CONFLICTS.several;
  return { keyspace, isImplicit: named === undefined, rival: host === keyspace ? undefined : host };
}

export function selectsKeyspace(keyspace: string, names: Names): boolean {
  const selection = selectKeyspace(names);
  return typeof selection !== 'string' && selection.keyspace === keyspace;
}

export function keyspaceOfHost(host = ''): string | undefined {
  const name = /^([^.:]+)-etcd(?:[.:]|$)/i.exec(host)?.[1]?.toLowerCase();
  return name !== undefined && isKeyspaceName(name) ? name : undefined;
}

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

/** The headers of `mkv`. Without the second, a bound port of release 0.2.0 ignores the first. */
export function headersFor(keyspace: string): Readonly<Record<string, string>> {
  return { [KEYSPACE_HEADER]: keyspace, 'matrixkv-keyspace-strict': 'true' };
}
