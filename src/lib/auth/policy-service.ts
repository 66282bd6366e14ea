// The interface through which administrators read and change the policy. Any node serves it.

import type { AuthStatus, ChangeResult, Unprotected } from '../api/admin/auth.ts';
import type { Policy, Role, TokenRecord, User } from './policy.ts';

export interface PolicyService {
  /** A linearizable read from Prophet. */
  read(context: PolicyContext): Promise<Policy>;
  /** Applies the change at most once. Resolves when the other nodes use it, or after 1.5 s. */
  change(change: PolicyChange, context: PolicyContext): Promise<ChangeResult>;
  /** Generates a secret and stores its hash. */
  createToken(request: TokenRequest, context: PolicyContext): Promise<CreatedToken>;
  /** Asks every node directly, so it works without a Prophet leader. */
  status(context: PolicyContext): Promise<AuthStatus>;
  /** Lets nodes without `--auth` serve clients again. It works without a Prophet leader too. */
  unprotect(context: PolicyContext): Promise<Unprotected>;
}

export interface PolicyContext {
  /** An absolute time on the node's clock, in milliseconds. */
  readonly deadline: number;
  readonly signal?: AbortSignal;
}

/** In a grant or revocation, `role` and `user` list only what is granted or revoked. */
export type PolicyChange =
  | { readonly type: 'grant-permissions' | 'revoke-permissions'; readonly role: Role }
  | { readonly type: 'grant-roles' | 'revoke-roles'; readonly user: User }
  | { readonly type: 'delete-role' | 'delete-user'; readonly name: string }
  | { readonly type: 'create-token'; readonly token: TokenRecord }
  | { readonly type: 'delete-token'; readonly id: string }
  /** Adds the items of a backup's policy, or only cutoffs. */
  | ({ readonly type: 'merge' } & Omit<Policy, 'revision'>);

export interface TokenRequest {
  readonly user: string;
  readonly description: string;
  readonly ttlMs: number;
}

export interface CreatedToken extends ChangeResult {
  readonly secret: string;
  readonly record: TokenRecord;
}
