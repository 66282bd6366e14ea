// The routes under /v1/auth.

import {
  CALLER,
  CHANGE,
  type ChangeResult,
  type Identity,
  type ListedToken,
  NEW_TOKEN,
  type NewToken,
  ROLE,
  TOKEN,
  UNPROTECTED,
  type Unprotected,
  USER,
} from '../../lib/api/admin/auth.ts';
import type { Policy, Role, User } from '../../lib/auth/policy.ts';
import { hasOwnRole, type UserGrants } from '../../lib/auth/user-changes.ts';
import { booleanIn } from '../../lib/kernel/json-reader.ts';
import { checked, type JsonOf, listOf, type Shape } from '../../lib/kernel/json-shape.ts';
import { type CommandContext, callerOf, type GlobalOptions } from '../command-context.ts';
import { callJson, decode } from '../http/api.ts';
import type { HttpCaller } from '../http/http-caller.ts';
import { permissionsIn, permissionToJson } from './permissions.ts';

const PATH = '/v1/auth';

type Collection = 'users' | 'roles' | 'tokens';
export type Action = 'grant' | 'revoke';

export async function authApiOf(options: GlobalOptions, context: CommandContext): Promise<AuthApi> {
  return new AuthApi(await callerOf(options, context));
}

export class AuthApi {
  readonly #caller: HttpCaller;

  constructor(caller: HttpCaller) {
    this.#caller = caller;
  }

  async whoami(): Promise<Identity> {
    const json = await this.#get('whoami', { authEnabled: booleanIn });
    if (!json.authEnabled) return { ...json, authEnabled: false };
    return { ...decode(() => checked(json, CALLER)), authEnabled: true };
  }

  async users(): Promise<readonly User[]> {
    const { users } = await this.#get('users', { users: listOf(USER) });
    return users.map(({ name, roles }) => ({ name, roles }));
  }

  async roles(): Promise<readonly Role[]> {
    const { roles } = await this.#get('roles', { roles: listOf(ROLE) });
    return decode(() =>
      roles.map((role) => ({ name: role.name, permissions: permissionsIn(role) })),
    );
  }

  async tokens(user: string | undefined): Promise<readonly ListedToken[]> {
    const query = user === undefined ? '' : `?user=${encodeURIComponent(user)}`;
    return (await this.#get(`tokens${query}`, { tokens: listOf(TOKEN) })).tokens;
  }

  /** Rebuilds the policy. A token's id, which is a prefix of its hash, stands in for the hash. */
  async policy(): Promise<Policy> {
    const [users, roles, listed] = await Promise.all([
      this.users(),
      this.roles(),
      this.tokens(undefined),
    ]);
    const tokens = listed.map(({ id: hash, user, description, createdAt, expiresAt }) => {
      const times = { createdAt: Date.parse(createdAt), expiresAt: Date.parse(expiresAt) };
      return { hash, user, description, ...times };
    });
    return { revision: 0, users, roles, tokens };
  }

  /** Also deletes the user's own role. */
  deleteUser(name: string, policy: Policy): Promise<ChangeResult> {
    if (!hasOwnRole(policy, name)) return this.delete('users', name);
    return this.#change(`users/${encodeURIComponent(name)}?ownRole=true`);
  }

  revokeFromUser(grants: UserGrants): Promise<ChangeResult> {
    const { name, roles, permissions } = grants;
    if (permissions.length === 0) return this.changeUser('revoke', grants);
    if (roles.length === 0) return this.changeRole('revoke', grants);
    const body = { roles, permissions: permissions.map(permissionToJson) };
    return this.#change(`users/${encodeURIComponent(name)}/revoke`, body);
  }

  changeUser(action: Action, { name, roles }: User): Promise<ChangeResult> {
    return this.#change(`users/${encodeURIComponent(name)}/${action}`, { roles });
  }

  changeRole(action: Action, { name, permissions }: Role): Promise<ChangeResult> {
    const body = { permissions: permissions.map(permissionToJson) };
    return this.#change(`roles/${encodeURIComponent(name)}/${action}`, body);
  }

  /** Not retried after an unknown outcome, which could leave a token that nobody has seen. */
  createToken(request: {
    readonly user: string;
    readonly description: string | undefined;
    readonly ttlSeconds: number | undefined;
  }): Promise<NewToken> {
    const [path, body] = [`${PATH}/tokens`, JSON.stringify(request)];
    return callJson(this.#caller, { method: 'POST', path, body, shape: NEW_TOKEN });
  }

  delete(collection: Collection, name: string): Promise<ChangeResult> {
    return this.#change(`${collection}/${encodeURIComponent(name)}`);
  }

  unprotect(): Promise<Unprotected> {
    const request = { path: `${PATH}/protection`, isIdempotent: true, shape: UNPROTECTED };
    return callJson(this.#caller, { ...request, method: 'DELETE' });
  }

  #get<S extends Shape>(path: string, shape: S): Promise<JsonOf<S>> {
    return callJson(this.#caller, { method: 'GET', path: `${PATH}/${path}`, shape });
  }

  /** Posts the body, or deletes the path if there is none. */
  #change(path: string, body?: object): Promise<ChangeResult> {
    const request = { path: `${PATH}/${path}`, isIdempotent: true, shape: CHANGE };
    if (body === undefined) return callJson(this.#caller, { ...request, method: 'DELETE' });
    return callJson(this.#caller, { ...request, method: 'POST', body: JSON.stringify(body) });
  }
}
