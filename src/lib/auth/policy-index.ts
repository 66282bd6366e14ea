// Looks up tokens and users in one revision of the policy.

import { type CutoffTimes, cutoffOf, cutoffTimesOf } from './certificate-cutoffs.ts';
import { Grants } from './grants.ts';
import { type Policy, permissionKey, type Role, type TokenRecord, type User } from './policy.ts';

export interface UserAccess {
  readonly roles: readonly string[];
  readonly grants: Grants;
}

const NO_ACCESS: UserAccess = { roles: [], grants: new Grants([]) };

export class PolicyIndex {
  readonly policy: Policy;
  readonly #tokens: ReadonlyMap<string, TokenRecord>;
  readonly #users: ReadonlyMap<string, User>;
  readonly #roles: ReadonlyMap<string, Role>;
  readonly #cutoffs: CutoffTimes;
  /** Filled on first use, and only for users of the policy. */
  readonly #access = new Map<string, UserAccess>();

  constructor(policy: Policy) {
    this.policy = policy;
    this.#tokens = new Map(policy.tokens.map((token) => [token.hash, token]));
    this.#users = new Map(policy.users.map((user) => [user.name, user]));
    this.#roles = new Map(policy.roles.map((role) => [role.name, role]));
    this.#cutoffs = cutoffTimesOf(policy.cutoffs);
  }

  /** The user's certificates that were issued before this time are revoked. */
  cutoffOf(name: string): number {
    return cutoffOf(this.#cutoffs, name);
  }

  token(hash: string): TokenRecord | undefined {
    return this.#tokens.get(hash);
  }

  /** A user outside the policy, as a certificate or service account may name, has no access. */
  accessOf(name: string): UserAccess {
    const known = this.#access.get(name);
    if (known !== undefined) return known;
    const roles = this.#users.get(name)?.roles;
    if (roles === undefined) return NO_ACCESS;
    const permissions = roles.flatMap((role) => this.#roles.get(role)?.permissions ?? []);
    const distinct = new Map(permissions.map((one) => [permissionKey(one), one]));
    const access = { roles, grants: new Grants([...distinct.values()]) };
    this.#access.set(name, access);
    return access;
  }
}
