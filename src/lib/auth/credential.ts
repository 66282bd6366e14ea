// A Credential holds what a client has presented, and authorizes requests for all protocols. Every
// operation checks it against the current policy and time, so a revocation also affects open
// connections. The caller is looked up once per revision of the policy.

import { EMPTY } from '../kernel/bytes.ts';
import { type Clock, formatTime } from '../kernel/clock.ts';
import { LockedOutError } from '../kernel/cluster/protection.ts';
import { type ErrorCode, MatrixError } from '../kernel/errors.ts';
import type { Fields } from '../kernel/observer.ts';
import type { AuditLog } from './audit-log.ts';
import { type Caller, type Denial, denial, type Proof } from './caller.ts';
import { Grants } from './grants.ts';
import { type Requirement, tokenId } from './policy.ts';
import type { PolicyIndex } from './policy-index.ts';

export type Claim =
  | Proof
  | { readonly type: 'token'; readonly hash: string }
  /** The node runs without `--auth`. */
  | { readonly type: 'unchecked' }
  | (Denial & { readonly hash?: string });

/** What the credentials of one connection share. */
export interface CredentialHost {
  readonly clock: Clock;
  readonly audit: AuditLog;
  readonly address: string | undefined;
  /** The current policy, or why it must not be used. */
  policy(): PolicyIndex | string;
  lockout(): Lockout | undefined;
  /** Called when the policy turns out to revoke the connection's certificate. */
  onRevoked?(): void;
}

/** Why a node without `--auth` must not serve clients now. */
export interface Lockout {
  readonly text: string;
  /** What a route or an RPC may require and still be served. It reaches no key. */
  readonly spares: readonly Requirement[];
}

const EVERYTHING = new Grants([
  { type: 'read', prefix: EMPTY },
  { type: 'write', prefix: EMPTY },
  { type: 'admin' },
]);
const MONITOR = new Grants([{ type: 'monitor' }]);

const VERIFYING = denial('unavailable', 'The token is still being verified');
const UNKNOWN_TOKEN = denial(
  'invalid',
  'The API token is unknown or was revoked: create one with `mkv token create`',
);
const UNTRUSTED: Readonly<Record<Proof['method'], Denial>> = {
  token: denial('invalid', 'The token is no longer valid: authenticate again'),
  certificate: denial(
    'invalid',
    'The authority of the client certificate is no longer trusted: connect with a new certificate',
  ),
  'service-account': denial(
    'invalid',
    'The key that signed the service account token is no longer trusted: use a new token',
  ),
};
const EXPIRED: Readonly<Record<Caller['method'], readonly [subject: string, remedy: string]>> = {
  token: ['API token', 'create one with `mkv token create`'],
  'service-account': ['service account token', 'read the token file again for each request'],
  certificate: [
    'client certificate',
    'renew it, for example with `mkv certs admin --force` or `mkv certs user NAME --force`',
  ],
};
const CODES: Readonly<Record<Denial['reason'], ErrorCode>> = {
  missing: 'UNAUTHENTICATED',
  invalid: 'UNAUTHENTICATED',
  expired: 'UNAUTHENTICATED',
  plaintext: 'UNAUTHENTICATED',
  permission: 'PERMISSION_DENIED',
  unavailable: 'UNAVAILABLE',
};

export class Credential {
  readonly #host: CredentialHost;
  #claim: Claim;
  #verification: Promise<void> | undefined;
  /** The last result of a lookup, and the policy that it came from. */
  #caller: Caller | undefined;
  #index: PolicyIndex | undefined;
  #revocation: Denial | undefined;
  /** The actions for which the use of a superuser certificate has been logged. */
  #audited: Set<string> | undefined;

  constructor(claim: Claim | Promise<Claim>, host: CredentialHost) {
    this.#host = host;
    this.#claim = claim instanceof Promise ? VERIFYING : claim;
    if (!(claim instanceof Promise)) return;
    this.#verification = claim.then((verified) => {
      this.#claim = verified;
      this.#verification = undefined;
    });
  }

  /** Set while a signature is being verified. Until it resolves, everything is denied. */
  get verification(): Promise<void> | undefined {
    return this.#verification;
  }

  /** The user as of the last check. Undefined without `--auth`. */
  get user(): string | undefined {
    return this.#caller?.user;
  }

  /** Whether it is an admin or node certificate, valid or not. */
  get isSuperuser(): boolean {
    return this.#claim.type === 'proof' && this.#claim.builtIn === 'superuser';
  }

  /** Whether the caller has any permission, and so may use shared memory. No side effects. */
  get hasPermissions(): boolean {
    if (this.#claim.type === 'unchecked') return this.#isOpen;
    const caller = this.#current(this.#claim);
    return caller.type === 'caller' && caller.grants.permissions.length > 0;
  }

  /**
   * The keyspaces that the caller's permissions name, even if it has expired. The array stays the
   * same until the policy changes. Has no side effects.
   */
  get keyspaces(): readonly string[] | undefined {
    const claim = this.#claim;
    if (claim.type === 'unchecked' || claim.type === 'denial') return undefined;
    const caller = this.#lookUp(claim);
    return caller.type === 'caller' ? caller.grants.keyspaces : undefined;
  }

  /** Whether `authorize` would succeed now. It has no side effects. */
  allows(requirement: Requirement): boolean {
    if (this.#claim.type === 'unchecked')
      return this.#host.lockout()?.spares.includes(requirement) ?? true;
    if (requirement === 'none') return !this.#isExposed;
    const caller = this.#current(this.#claim);
    return caller.type === 'caller' && caller.grants.satisfies(requirement);
  }

  /** Whether the caller may read the key. Unlike `authorize`, it has no side effects. */
  mayRead(key: Uint8Array): boolean {
    if (this.#claim.type === 'unchecked') return this.#isOpen;
    const caller = this.#current(this.#claim);
    return caller.type === 'caller' && caller.grants.coversKey('read', key);
  }

  /** Whether the caller may use the keyspace. Unlike `authorize`, it has no side effects. */
  mayUseKeyspace(name: string): boolean {
    if (this.#claim.type === 'unchecked') return this.#isOpen;
    const caller = this.#current(this.#claim);
    return caller.type === 'caller' && (caller.isSuperuser || caller.grants.coversKeyspace(name));
  }

  /**
   * Logs a denial and throws UNAUTHENTICATED, PERMISSION_DENIED or UNAVAILABLE unless the caller
   * meets the requirement. `action` names a route or an operation, and is never user input.
   */
  authorize(requirement: Requirement, action: string): void {
    if (requirement === 'none' && !this.#isExposed) return;
    if (this.#claim.type === 'unchecked' && this.allows(requirement)) return;
    const caller = this.authenticate(action);
    if (caller === undefined || caller.grants.satisfies(requirement)) return;
    const types = requirement.split('-or-');
    const flag = types.includes('read') || types.includes('write') ? ' PREFIX' : '';
    throw this.forbid(action, {
      lack: `lacks the permission ${types.join(' or ')}`,
      flags: types.map((type) => `--${type}${flag}`).join(' '),
    });
  }

  /** Like `authorize`, for code that checks the grants itself. Undefined without `--auth`. */
  authenticate(action: string): Caller | undefined {
    if (this.#claim.type === 'unchecked') {
      this.rejectIfLockedOut(action);
      return undefined;
    }
    const caller = this.#current(this.#claim);
    if (caller.type === 'denial') throw this.#deny(action, caller);
    if (caller.isSuperuser) this.#auditSuperuser(action);
    return caller;
  }

  /** Throws UNAVAILABLE, so that the client tries another node. */
  rejectIfLockedOut(action: string): void {
    const lockout = this.#host.lockout();
    if (lockout === undefined) return;
    throw new LockedOutError(this.#deny(action, denial('unavailable', lockout.text)).text);
  }

  /** Logs and returns PERMISSION_DENIED. `flags` are for the `mkv` command that would grant it. */
  forbid(
    action: string,
    { lack, flags }: { readonly lack: string; readonly flags: string },
  ): MatrixError {
    const isFixed = this.#claim.type === 'proof' && isBuiltIn(this.#claim);
    const user = this.#caller?.user;
    const text = isFixed
      ? `Certificate ${user} ${lack}: use the credentials of a user`
      : `User ${user} ${lack}: an administrator can grant it with \`mkv user add ${user} ${flags}\``;
    return this.#deny(action, denial('permission', text));
  }

  /** Writes the audit record of an administrative change, whether it has succeeded or not. */
  auditChange(fields: Fields): void {
    this.#host.audit.record({ ...this.#identity(), ...fields }, 'Administrative request');
  }

  get #isOpen(): boolean {
    return this.#host.lockout() === undefined;
  }

  get #isExposed(): boolean {
    return this.#claim.type === 'denial' && this.#claim.reason === 'plaintext';
  }

  #current(claim: Exclude<Claim, { type: 'unchecked' }>): Caller | Denial {
    if (claim.type === 'denial') return claim;
    const caller = this.#lookUp(claim);
    if (caller.type === 'denial') return caller;
    if (this.#host.clock.wallNow() >= caller.expiresAt) return expired(caller);
    return claim.type === 'proof' && !claim.isTrusted() ? UNTRUSTED[claim.method] : caller;
  }

  #lookUp(claim: Extract<Claim, { type: 'proof' | 'token' }>): Caller | Denial {
    if (claim.type === 'proof' && isBuiltIn(claim)) {
      this.#caller ??= builtInCaller(claim);
      return this.#caller;
    }
    const index = this.#host.policy();
    if (typeof index === 'string') return denial('unavailable', index);
    if (index !== this.#index) {
      this.#index = index;
      this.#caller = claim.type === 'token' ? ownerOf(claim.hash, index) : userOf(claim, index);
      this.#revocation = claim.type === 'proof' ? revocationOf(claim, index) : undefined;
      if (this.#revocation !== undefined) this.#host.onRevoked?.();
    }
    return this.#revocation ?? this.#caller ?? UNKNOWN_TOKEN;
  }

  /** Logs once per connection and action, because a line for each key would flood the log. */
  #auditSuperuser(action: string): void {
    this.#audited ??= new Set();
    if (this.#audited.has(action)) return;
    this.#audited.add(action);
    const fields = { ...this.#identity(), action, result: 'ALLOWED' };
    this.#host.audit.record(fields, 'Superuser certificate was used');
  }

  #deny(action: string, denied: Denial): MatrixError {
    const code = CODES[denied.reason];
    this.#host.audit.denied({ ...this.#identity(), action, result: code }, denied);
    return new MatrixError(code, denied.text);
  }

  #identity(): Fields {
    const claim = this.#claim;
    const { address } = this.#host;
    if (claim.type === 'proof') return { user: claim.user, method: claim.method, address };
    const hash = claim.type === 'unchecked' ? undefined : claim.hash;
    if (hash === undefined) return { method: 'none', address };
    return { user: this.#caller?.user, method: 'token', tokenId: tokenId({ hash }), address };
  }
}

export function expired({ method, expiresAt }: Pick<Caller, 'method' | 'expiresAt'>): Denial {
  const [subject, remedy] = EXPIRED[method];
  return denial('expired', `The ${subject} expired at ${formatTime(expiresAt)}: ${remedy}`);
}

function isBuiltIn({ builtIn, keyspace }: Proof): boolean {
  return builtIn !== undefined || keyspace !== undefined;
}

function builtInCaller({ user, method, expiresAt, builtIn, keyspace: name }: Proof): Caller {
  const caller = { type: 'caller', user, method, expiresAt, roles: [] } as const;
  if (name !== undefined) return { ...caller, grants: new Grants([{ type: 'keyspace', name }]) };
  if (builtIn === 'monitor') return { ...caller, grants: MONITOR };
  return { ...caller, grants: EVERYTHING, isSuperuser: true };
}

function userOf({ user, method, expiresAt }: Proof, index: PolicyIndex): Caller {
  return { type: 'caller', user, method, expiresAt, ...index.accessOf(user) };
}

/** A name without permissions is denied for that reason, which a new certificate would not mend. */
function revocationOf({ user, issuedAt }: Proof, index: PolicyIndex): Denial | undefined {
  if (issuedAt === undefined || index.accessOf(user).grants.permissions.length === 0)
    return undefined;
  const cutoff = index.cutoffOf(user);
  if (issuedAt >= cutoff) return undefined;
  return denial(
    'invalid',
    `The client certificate dates from before ${formatTime(cutoff)}, so it may belong to a former user ${user}: issue a new one with \`mkv certs user ${user} --force\``,
  );
}

function ownerOf(hash: string, index: PolicyIndex): Caller | undefined {
  const token = index.token(hash);
  if (token === undefined) return undefined;
  const { user, expiresAt } = token;
  return { type: 'caller', user, method: 'token', expiresAt, ...index.accessOf(user) };
}
