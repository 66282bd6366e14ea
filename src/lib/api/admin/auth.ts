// The responses under /v1/auth.

import { booleanIn, numberIn, stringIn, stringsIn } from '../../kernel/json-reader.ts';
import { type JsonOf, listOf, oneOf, optional } from '../../kernel/json-shape.ts';

const NODE = {
  name: stringIn,
  authEnabled: booleanIn,
  /** `unknown` for a release that does not support authentication. */
  tlsMode: oneOf<'off' | 'prefer' | 'require' | 'unknown'>(),
  /** Only older releases start beyond loopback with neither `--auth` nor `--unprotected`. */
  isUnprotected: booleanIn,
  /** The revision of the node's policy. Absent without `--auth`, and before the first load. */
  revision: optional(numberIn),
  /** The warning of the node's `tls` health check. */
  tlsWarning: optional(stringIn),
};
export type NodeAuthStatus = JsonOf<typeof NODE>;

/** `GET /v1/auth/status`. `revision` is Prophet's, and absent if its leader did not respond. */
export const STATUS = {
  revision: optional(numberIn),
  nodes: listOf(NODE),
  unreachable: stringsIn,
  /** Present if nodes without `--auth` reject all clients. */
  protected: optional(booleanIn),
};
export type AuthStatus = JsonOf<typeof STATUS>;

const PERMISSION = {
  type: oneOf<'read' | 'write' | 'keyspace' | 'monitor' | 'admin'>(),
  /** The name of the keyspace, if `type` is `keyspace`. */
  name: optional(stringIn),
  prefix: optional(stringIn),
  encoding: optional(oneOf<'base64'>()),
};
export type ListedPermission = JsonOf<typeof PERMISSION>;

export const CALLER = {
  user: stringIn,
  method: oneOf<'token' | 'service-account' | 'certificate'>(),
  roles: stringsIn,
  permissions: listOf(PERMISSION),
  expiresAt: optional(stringIn),
};
/** `GET /v1/auth/whoami`. */
export type Identity =
  { readonly authEnabled: false } | ({ readonly authEnabled: true } & JsonOf<typeof CALLER>);

/** The items of `GET /v1/auth/users`, `roles` and `tokens`. */
export const USER = { name: stringIn, roles: stringsIn };
export const ROLE = { name: stringIn, permissions: listOf(PERMISSION) };
const TOKEN_TERMS = { id: stringIn, expiresAt: stringIn };
export const TOKEN = { ...TOKEN_TERMS, user: stringIn, description: stringIn, createdAt: stringIn };
export type ListedToken = JsonOf<typeof TOKEN>;

/** The policy revision that includes a change, and the nodes that may still use an older one. */
export const CHANGE = { revision: numberIn, pendingNodes: stringsIn };
export type ChangeResult = JsonOf<typeof CHANGE>;

/** `DELETE /v1/auth/protection`: the nodes that have not confirmed it. */
export const UNPROTECTED = { pendingNodes: stringsIn };
export type Unprotected = JsonOf<typeof UNPROTECTED>;

/** `POST /v1/auth/tokens`. `token` is the secret. */
export const NEW_TOKEN = { ...CHANGE, ...TOKEN_TERMS, token: stringIn };
export type NewToken = JsonOf<typeof NEW_TOKEN>;

/** The names of the users that the operator creates for keyspaces start with this. */
export const OPERATOR_USER_PREFIX = 'matrixkvkeyspace:';
