// The routes under /v1/auth.

import type { Policy, Role, User } from '../../lib/auth/policy.ts';
import { hasOwnRole, type UserGrants } from '../../lib/auth/user-changes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { type JsonObject, objectsIn, stringIn, stringsIn } from '../../lib/kernel/json-reader.ts';
import { type CommandContext, callerOf, type GlobalOptions } from '../command-context.ts';
import { callJson, decode } from '../http/api.ts';
import type { ApiRequest } from '../http/http-attempt.ts';
import type { HttpCaller } from '../http/http-caller.ts';
import { permissionsIn, permissionToJson } from './permissions.ts';

type Collection = 'users' | 'roles' | 'tokens';
export type Action = 'grant' | 'revoke';

export async function authApiOf(options: GlobalOptions, context: CommandContext): Promise<AuthApi> {
  return new AuthApi(await callerOf(options, context));
}

/** Every change resolves with the node's response, which has `revision` and `pendingNodes`. */
export class AuthApi {
  readonly #caller: HttpCaller;

  constructor(caller: HttpCaller) {
    this.#caller = caller;
  }

  whoami(): Promise<JsonObject> {
    return this.#call({ method: 'GET', path: 'whoami' });
  }

  async users(): Promise<readonly User[]> {
    const users = await this.#list('users');
    return decode(() =>
      users.map((user) => ({ name: stringIn(user, 'name'), roles: stringsIn(user, 'roles') })),
    );
  }

  async roles(): Promise<readonly Role[]> {
    const roles = await this.#list('roles');
    return decode(() =>
      roles.map((role) => ({ name: stringIn(role, 'name'), permissions: permissionsIn(role) })),
    );
  }

  tokens(user: string | undefined): Promise<readonly JsonObject[]> {
    return this.#list('tokens', user === undefined ? '' : `?user=${encodeURIComponent(user)}`);
  }

  /** A token's id stands in for its hash, which starts with it. */
  async policy(): Promise<Policy> {
    const [users, roles, listed] = await Promise.all([
      this.users(),
      this.roles(),
      this.tokens(undefined),
    ]);
    const tokens = decode(() =>
      listed.map((token) => ({
        hash: stringIn(token, 'id'),
        user: stringIn(token, 'user'),
        description: stringIn(token, 'description'),
        createdAt: Date.parse(stringIn(token, 'createdAt')),
        expiresAt: Date.parse(stringIn(token, 'expiresAt')),
      })),
    );
    return { revision: 0, users, roles, tokens };
  }

  /** Also deletes the user's own role. */
  deleteUser(name: string, policy: Policy): Promise<JsonObject> {
    if (!hasOwnRole(policy, name)) return this.delete('users', name);
    const path = `users/${encodeURIComponent(name)}?ownRole=true`;
    return this.#call({ method: 'DELETE', path, isIdempotent: true }).catch(async (error) => {
      if (!isUnknownField(error)) throw error;
      await this.delete('roles', name);
      return this.delete('users', name);
    });
  }

  revokeFromUser(grants: UserGrants): Promise<JsonObject> {
    const { name, roles, permissions } = grants;
    if (permissions.length === 0) return this.changeUser('revoke', grants);
    if (roles.length === 0) return this.changeRole('revoke', grants);
    const body = { roles, permissions: permissions.map(permissionToJson) };
    return this.#change(`users/${encodeURIComponent(name)}/revoke`, body).catch(async (error) => {
      if (!isUnknownField(error)) throw error;
      await this.changeRole('revoke', grants);
      return this.changeUser('revoke', grants);
    });
  }

  changeUser(action: Action, { name, roles }: User): Promise<JsonObject> {
    return this.#change(`users/${encodeURIComponent(name)}/${action}`, { roles });
  }

  changeRole(action: Action, { name, permissions }: Role): Promise<JsonObject> {
    const body = { permissions: permissions.map(permissionToJson) };
    return this.#change(`roles/${encodeURIComponent(name)}/${action}`, body);
  }

  /** Not retried after an unknown outcome, which could leave a token that nobody has seen. */
  createToken(request: {
    readonly user: string;
    readonly description: string | undefined;
    readonly ttlSeconds: number | undefined;
  }): Promise<JsonObject> {
    return this.#call({ method: 'POST', path: 'tokens', body: JSON.stringify(request) });
  }

  delete(collection: Collection, name: string): Promise<JsonObject> {
    const path = `${collection}/${encodeURIComponent(name)}`;
    return this.#call({ method: 'DELETE', path, isIdempotent: true });
  }

  async #list(collection: Collection, query = ''): Promise<readonly JsonObject[]> {
    const json = await this.#call({ method: 'GET', path: `${collection}${query}` });
    return decode(() => objectsIn(json, collection));
  }

  #change(path: string, body: JsonObject): Promise<JsonObject> {
    return this.#call({ method: 'POST', path, body: JSON.stringify(body), isIdempotent: true });
  }

  #call(request: ApiRequest): Promise<JsonObject> {
    return callJson(this.#caller, { ...request, path: `/v1/auth/${request.path}` });
  }
}

/** A node of an older release cannot change a user and its role in one request. */
function isUnknownField(error: unknown): boolean {
  return error instanceof MatrixError && error.code === 'INVALID_ARGUMENT';
}
