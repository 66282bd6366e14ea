// The access policy: users, their roles, and their API tokens. Prophet stores it, and every node
// checks requests against its own copy. Whatever no role grants is denied.

import { toMapKey } from '../kernel/bytes.ts';

/**
 * `read` and `write` cover the native keys that start with the prefix, and an empty prefix covers
 * all of them. `keyspace` allows every call of the etcd API in one keyspace.
 */
export type Permission =
  | { readonly type: 'read' | 'write'; readonly prefix: Uint8Array }
  | { readonly type: 'keyspace'; readonly name: string }
  | { readonly type: 'monitor' | 'admin' };

/**
 * What a route or an RPC requires of its caller, before its body is read. Any prefix satisfies
 * `read` and `write`, because the keys are checked later, when they are known.
 * `read-or-write` is for a request whose content decides which one it needs.
 */
export type Requirement =
  'none' | 'authenticated' | 'read-or-write' | Exclude<Permission['type'], 'keyspace'>;

export interface Role {
  readonly name: string;
  readonly permissions: readonly Permission[];
}

export interface User {
  readonly name: string;
  readonly roles: readonly string[];
}

/** What the cluster keeps of an API token. The secret cannot be derived from it. */
export interface TokenRecord {
  /** The SHA-256 of the secret, in hex. */
  readonly hash: string;
  readonly user: string;
  readonly description: string;
  /** Milliseconds since 1970. */
  readonly createdAt: number;
  readonly expiresAt: number;
}

/** The certificates of a user name that were issued before `at` are revoked. */
export interface Cutoff {
  /** Derived from the name: see certificate-cutoffs.ts. */
  readonly id: string;
  /** Milliseconds since 1970. */
  readonly at: number;
}

export interface Policy {
  /** Grows with every change. A cluster that never had users or roles has revision 0. */
  readonly revision: number;
  readonly roles: readonly Role[];
  readonly users: readonly User[];
  readonly tokens: readonly TokenRecord[];
  /** Absent if there are none, as always before cluster version 18. */
  readonly cutoffs?: readonly Cutoff[];
}

export const EMPTY_POLICY: Policy = { revision: 0, roles: [], users: [], tokens: [] };

/** Two permissions have the same key if and only if they are equal. */
export function permissionKey(permission: Permission): string {
  if (permission.type === 'keyspace') return `keyspace ${permission.name}`;
  return `${permission.type} ${'prefix' in permission ? toMapKey(permission.prefix) : ''}`;
}

/** The start of every API token, by which secret scanners and nodes recognize one. */
export const TOKEN_PREFIX = 'mkv_';

/** The public name of a token, for lists, revocation and the audit log. */
export function tokenId({ hash }: Pick<TokenRecord, 'hash'>): string {
  return hash.slice(0, 16);
}

/** The user names of Kubernetes service accounts start with this, followed by NAMESPACE:NAME. */
export const SERVICE_ACCOUNT_PREFIX = 'system:serviceaccount:';

/** Fits the longest user name of a service account. */
const NAME_LENGTH_MAX = 340;
const NAME = /^[A-Za-z0-9][\w.:@-]*$/;

/** Why the text cannot name a user or a role, or undefined if it can. */
export function nameProblem(name: string): string | undefined {
  if (name.length > NAME_LENGTH_MAX) return `has more than ${NAME_LENGTH_MAX} characters`;
  if (NAME.test(name)) return undefined;
  return 'must start with a letter or digit, and contain only letters, digits and . _ : @ -';
}
