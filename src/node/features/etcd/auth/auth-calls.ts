// etcd's Auth service. A change is a command of the keyspace, and a read uses its current users.

import { TOKEN_PREFIX } from '../../../../lib/auth/policy.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { hasCode } from '../../../../lib/kernel/errors.ts';
import { Permission_Type } from '../../../../lib/wire/gen/etcd/auth_pb.ts';
import type {
  AuthenticateRequest,
  AuthenticateResponseInit,
  AuthRoleGetResponseInit,
  AuthRoleListResponseInit,
  AuthStatusResponseInit,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserGetResponseInit,
  AuthUserListResponseInit,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { AuthChanges, type AuthChangesOptions, type Headed } from '../client/auth-changes.ts';
import { requirePermit } from '../client/auth-copies.ts';
import type { KeyspaceContext, KeyspaceRouter } from '../client/keyspace-router.ts';
import type { UnaryEtcdCall } from '../etcd-call.ts';
import { EtcdError, etcdError, ignoreNotFound } from '../etcd-error.ts';
import { type AuthState, ROOT } from '../state/auth/auth-state.ts';
import { notRoot } from '../state/auth/authorize.ts';
import { type Change, requireRole, requireUser, sortedNames } from '../state/auth/change-auth.ts';
import { checkHash, PASSWORD_BYTES_MAX, Passwords } from './passwords.ts';
import { issueToken } from './tokens.ts';

export interface AuthCallsOptions extends AuthChangesOptions {
  readonly clock: Clock;
}

const ALL_KEYS = { permType: Permission_Type.READWRITE, key: EMPTY, rangeEnd: Uint8Array.of(0) };
const BASE64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/;

export class AuthCalls {
  readonly #router: KeyspaceRouter;
  readonly #changes: AuthChanges;
  readonly #passwords: Passwords;

  constructor(options: AuthCallsOptions) {
    this.#router = options.router;
    this.#changes = new AuthChanges(options);
    this.#passwords = new Passwords(options.clock);
  }

  change(change: Change, call: KeyspaceContext): Promise<Headed> {
    return this.#changes.apply(change, call);
  }

  async addUser(request: AuthUserAddRequest, call: KeyspaceContext): Promise<Headed> {
    const { name, options = { noPassword: false } } = request;
    const password = options.noPassword ? EMPTY : await this.#hash(request.password, call);
    return this.change({ case: 'addUser', value: { name, password, roles: [], options } }, call);
  }

  async setPassword(
    { name, password: plain, hashedPassword }: AuthUserChangePasswordRequest,
    call: KeyspaceContext,
  ): Promise<Headed> {
    const password = plain === '' ? decodeHash(hashedPassword) : await this.#hash(plain, call);
    if (password === undefined) {
      // etcd checks the caller and the user first, and ignores the hash of one without a password.
      const user = requireUser((await readAsRoot(this.#router, call)).auth, name);
      if (user.options?.noPassword !== true) throw etcdError('noPasswordUser');
    }
    const value = { name, password: password ?? EMPTY, roles: [], options: undefined };
    return this.change({ case: 'setPassword', value }, call);
  }

  async user(name: string, call: KeyspaceContext): Promise<AuthUserGetResponseInit> {
    const { header, auth } = await readAsRoot(this.#router, call, (user) => user === name);
    return { header, roles: requireUser(auth, name).roles };
  }

  async role(name: string, call: KeyspaceContext): Promise<AuthRoleGetResponseInit> {
    const hasRole = (user: string, auth: AuthState): boolean => auth.hasRole(user, name);
    const { header, auth } = await readAsRoot(this.#router, call, hasRole);
    const { keyPermission } = requireRole(auth, name);
    return { header, perm: name === ROOT ? [ALL_KEYS] : keyPermission };
  }

  async users(call: KeyspaceContext): Promise<AuthUserListResponseInit> {
    const { header, auth } = await readAsRoot(this.#router, call);
    return { header, users: sortedNames(auth.users.keys()) };
  }

  async roles(call: KeyspaceContext): Promise<AuthRoleListResponseInit> {
    const { header, auth } = await readAsRoot(this.#router, call);
    return { header, roles: sortedNames(auth.roles.keys()) };
  }

  /** Works without a login. A keyspace without users reports whether the cluster has `--auth`. */
  async status(call: UnaryEtcdCall): Promise<AuthStatusResponseInit> {
    const { header, auth } = await read(this.#router, call);
    // With `--auth`, the credential of a tenant may have been revoked since it was admitted.
    const permit = call.identity?.permitIn(auth);
    if (permit === 'invalidToken') throw etcdError(permit);
    const enabled = auth.users.size > 0 ? auth.isEnabled : call.checkToken !== undefined;
    return { header, enabled, authRevision: auth.record.revision + 1 };
  }

  /** With `--auth`, the password may be a token of the cluster, which is returned as the token. */
  async authenticate(
    { name, password }: AuthenticateRequest,
    call: UnaryEtcdCall,
  ): Promise<AuthenticateResponseInit> {
    const { checkToken, rejectExposed } = call;
    rejectExposed?.(password);
    if (checkToken === undefined) return await this.#logIn({ name, password }, call);
    try {
      if (!password.startsWith(TOKEN_PREFIX) && password.length <= PASSWORD_BYTES_MAX)
        return await this.#logIn({ name, password }, call);
      await checkToken(password);
      return { header: {}, token: password };
    } catch (error) {
      // A stranger must not learn whether the keyspace exists, or has users.
      const isWrong = hasCode(error, 'UNAUTHENTICATED');
      throw isWrong || error instanceof EtcdError ? etcdError('authFailed') : error;
    }
  }

  async #logIn(
    { name, password }: AuthenticateRequest,
    call: KeyspaceContext,
  ): Promise<AuthenticateResponseInit> {
    // The next call may create `default`, or else explains that the keyspace is missing.
    const auth = await this.#router.auth.lookUp(call.keyspace).catch(ignoreNotFound);
    if (auth?.isEnabled !== true) throw etcdError('authNotEnabled');
    const user = auth.isReleased ? undefined : auth.users.get(name);
    if (user?.options?.noPassword === true) throw etcdError('noPasswordUser');
    if (user === undefined || !(await this.#passwords.matches(password, user.password, call)))
      throw etcdError('authFailed');
    // If the password has changed meanwhile, the token is not valid.
    const { issuedAt } = this.#router.auth.logins;
    return { header: {}, token: issueToken({ keyspace: call.keyspace, issuedAt }, user, auth) };
  }

  /** Checks for the role `root` first, so that other users cannot cause expensive hashing. */
  async #hash(password: string, call: KeyspaceContext): Promise<Uint8Array> {
    await readAsRoot(this.#router, call);
    return await this.#passwords.hash(password, call);
  }
}

/** Rejects with an EtcdError unless the caller has the role `root`, or `isAllowed` is true. */
export async function readAsRoot(
  router: KeyspaceRouter,
  call: KeyspaceContext,
  isAllowed?: (user: string, auth: AuthState) => boolean,
): Promise<Headed & { readonly auth: AuthState }> {
  const { header, auth } = await read(router, call);
  const user = call.identity === undefined ? '' : requirePermit(call.identity, auth).user;
  if (user === '' || isAllowed?.(user, auth) === true) return { header, auth };
  throw notRoot(auth, user);
}

async function read(
  router: KeyspaceRouter,
  call: KeyspaceContext,
): Promise<Headed & { readonly auth: AuthState }> {
  const { header, authTag } = await router.status({ ...call, identity: undefined });
  return { header, auth: await router.auth.at(call.keyspace, authTag) };
}

/** Decodes a password hash from a client. Returns undefined if it is malformed or too long. */
function decodeHash(base64: string): Uint8Array | undefined {
  if (base64.length > 1024 || !BASE64.test(base64)) return undefined;
  return checkHash(Buffer.from(base64, 'base64'));
}
